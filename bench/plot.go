// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bytes"
	"errors"
	"fmt"
	"html"
	"math"
	"os"
	"strings"
)

// The layout of the plot, in pixels.
const (
	plotLeft, plotTop     = 70, 64 // of the first panel's axes
	plotWidth, plotHeight = 300, 220
	plotStride            = 396 // from one panel to the next
)

var plotted = []int{ensembleSize, largeEnsemble}

// writePlot plots throughput against the share of reads, as SVG. The panels share a scale that begins at zero.
func (r *results) writePlot(file string) error {
	most := 0.0
	for _, servers := range plotted {
		for _, system := range r.systems {
			for _, p := range r.curve(servers, system) {
				most = max(most, p.perSecond)
			}
		}
	}
	if most == 0 {
		return errors.New("-chart: no read mix of the set production was measured")
	}
	var b bytes.Buffer
	fmt.Fprintf(&b, `<svg xmlns="http://www.w3.org/2000/svg" width="%d" height="%d" viewBox="0 0 %[1]d %[2]d" role="img">`+"\n",
		len(plotted)*plotStride, plotTop+plotHeight+50)
	b.WriteString("<title>Throughput by share of reads, with 250 clients and 1 KiB values</title>\n" + chartStyle)
	b.WriteString(`<rect class="back" width="100%" height="100%" rx="6"/>` + "\n")
	for i, system := range r.systems {
		label, stroke := lineStyle(system)
		x := plotLeft + i*145
		fmt.Fprintf(&b, `<path d="M%d 18h30" stroke-width="2" %s/><text x="%d" y="22">%s</text>`+"\n", x, stroke, x+36, html.EscapeString(label))
	}
	for i, servers := range plotted {
		fmt.Fprintf(&b, `<g transform="translate(%d %d)">`+"\n", plotLeft+i*plotStride, plotTop)
		r.plotPanel(&b, servers, most)
		b.WriteString("</g>\n")
	}
	b.WriteString("</svg>\n")
	return os.WriteFile(file, b.Bytes(), 0o644)
}

func (r *results) plotPanel(b *bytes.Buffer, servers int, most float64) {
	step := gridStep(most)
	top := math.Ceil(most/step) * step
	x := func(percent int) int { return percent * plotWidth / 100 }
	y := func(v float64) int { return int(math.Round(plotHeight * (1 - v/top))) }
	fmt.Fprintf(b, `<text class="title" y="-14">%s, operations per second</text>`+"\n", serverTitles[servers])
	for v := 0.0; v <= top; v += step {
		fmt.Fprintf(b, `<path d="M0 %dh%d" stroke="#8c959f" opacity="0.3"/><text x="-8" y="%d" text-anchor="end">%s</text>`+"\n",
			y(v), plotWidth, y(v)+4, grouped(int(v)))
	}
	for _, percent := range readPercents {
		fmt.Fprintf(b, `<text x="%d" y="%d" text-anchor="middle">%d</text>`+"\n", x(percent), plotHeight+18, percent)
	}
	fmt.Fprintf(b, `<text x="%d" y="%d" text-anchor="middle">reads, %%</text>`+"\n", x(50), plotHeight+38)
	for _, system := range r.systems {
		_, stroke := lineStyle(system)
		var points []string
		for _, p := range r.curve(servers, system) {
			points = append(points, fmt.Sprint(x(p.readPercent), ",", y(p.perSecond)))
			fmt.Fprintf(b, `<circle cx="%d" cy="%d" r="1.5" stroke-width="3" style="stroke-dasharray: none" %s/>`+"\n", x(p.readPercent), y(p.perSecond), stroke)
		}
		fmt.Fprintf(b, `<polyline points="%s" fill="none" stroke-width="2" %s/>`+"\n", strings.Join(points, " "), stroke)
	}
}

type plotPoint struct {
	readPercent int
	perSecond   float64
}

// curve returns the points that were measured.
func (r *results) curve(servers int, system string) (points []plotPoint) {
	for _, percent := range readPercents {
		if v := r.find(servers, readMix(percent).name, throughput).of(system); v > 0 {
			points = append(points, plotPoint{percent, v})
		}
	}
	return points
}

// gridStep returns the smallest round number that reaches most in six steps.
func gridStep(most float64) float64 {
	for power := 1.0; ; power *= 10 {
		for _, step := range []float64{power, 2 * power, 5 * power} {
			if 6*step >= most {
				return step
			}
		}
	}
}

// lineStyle returns a system's name in the legend, and SVG attributes that suit light and dark backgrounds.
func lineStyle(system string) (label, stroke string) {
	switch system {
	case "paddock":
		return system, `stroke="#2f81f7"`
	case "apache":
		return "Apache, Netty", `stroke="#db6d28" stroke-dasharray="8 3"`
	case "nio":
		return "Apache, NIO", `stroke="#bf4b8a" stroke-dasharray="4 3"`
	case "etcd":
		return system, `stroke="#2da44e" stroke-dasharray="8 3 2 3"`
	case "echo":
		return "baseline", `stroke="#8c959f" stroke-dasharray="2 3"`
	}
	return system, `stroke="#a371f7"`
}
