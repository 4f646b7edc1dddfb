// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bytes"
	"fmt"
	"html"
	"math"
)

// A panel of the chart has a bar for each system that has the figure.
type panel struct {
	title            string
	servers          int
	scenario, metric string
}

// panels are the rows of the README's table that bench/run table measures.
var panels = []panel{
	{"Reads/s, 50 clients", 1, read.name, throughput},
	{"Writes/s, 50 clients", 1, write.name, throughput},
	{"Pipelined writes/s, three servers", ensembleSize, writeDeep.name, throughput},
	{"Start with an empty directory, ms", 1, startup.name, "start to first read"},
	{"Memory for a million znodes, MiB", 1, million.name, "memory"},
}

var charted = []struct{ system, label string }{{"paddock", "paddock"}, {"apache", "Apache"}, {"etcd", "etcd"}}

// The chart has its own background, since the page around it need not follow the system's colours.
const chartStyle = `<style>
svg { font: 13px system-ui, sans-serif }
.back { fill: #fff } text { fill: #1f2328 } .title { font-weight: 600 } rect { fill: #8c959f } .paddock { fill: #0969da }
@media (prefers-color-scheme: dark) { .back { fill: #0d1117 } text { fill: #e6edf3 } rect { fill: #6e7681 } .paddock { fill: #4493f8 } }
</style>
`

// chart draws the headline figures as SVG. The bars of a panel begin at zero and share a scale.
func (r *results) chart() []byte {
	const columns, margin, width, height, labelWidth, barWidth, line = 3, 12, 260, 96, 64, 108, 19
	var b bytes.Buffer
	fmt.Fprintf(&b, `<svg xmlns="http://www.w3.org/2000/svg" width="%d" height="%d" viewBox="0 0 %[1]d %[2]d" role="img">`+"\n",
		columns*width+margin, (len(panels)+columns-1)/columns*height+margin)
	b.WriteString("<title>paddock beside Apache ZooKeeper and etcd</title>\n" + chartStyle + `<rect class="back" width="100%" height="100%" rx="6"/>` + "\n")
	for i, p := range panels {
		x, y := margin+i%columns*width, margin+i/columns*height+13
		fmt.Fprintf(&b, `<text class="title" x="%d" y="%d">%s</text>`+"\n", x, y, html.EscapeString(p.title))
		row, most := r.find(p.servers, p.scenario, p.metric), 0.0
		for _, c := range charted {
			if v := row.of(c.system); v > most {
				most = v
			}
		}
		for _, c := range charted {
			v := row.of(c.system)
			if !(v > 0) {
				continue
			}
			y += line
			bar := int(math.Ceil(barWidth * v / most))
			fmt.Fprintf(&b, `<text x="%d" y="%d">%s</text><rect class="%s" x="%d" y="%d" width="%d" height="12"/><text x="%d" y="%[2]d">%[9]s</text>`+"\n",
				x, y, c.label, c.system, x+labelWidth, y-11, bar, x+labelWidth+bar+5, number(v))
		}
	}
	b.WriteString("</svg>\n")
	return b.Bytes()
}
