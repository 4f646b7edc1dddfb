// SPDX-License-Identifier: Apache-2.0

package top

import (
	"cmp"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"paddock/internal/observe/usage"
)

// The name comes last, so that a long one moves no column.
const (
	figures      = "%6s %6s %6s %5s %5s %5s %5s %5s  "
	figuresWidth = 52
)

// roughAbove is the relative error above which a rate is marked.
const roughAbove = 0.05

// fit returns a title and as many rows as a screen has room for.
func (f frame) fit(order usage.Order, rows, width, height int) []string {
	if f.Servers == nil {
		return []string{"Asking the servers. Press q to quit."}
	}
	title := f.Time.Format(time.TimeOnly) + " by " + order.Name + " |"
	for _, o := range usage.Orders {
		if o.Name != order.Name {
			title += " [" + o.Name[:1] + "]" + o.Name[1:]
		}
	}
	for ; ; rows-- {
		f = f.top(order, rows)
		if lines := f.lines(width); len(lines) < height || rows <= 1 {
			return append([]string{title + " [q]uit"}, lines...)
		}
	}
}

// lines formats the tables. Unless width is 0, paths are shortened to fit.
func (f frame) lines(width int) []string {
	lines := []string{heading("SERVER")}
	var notes []string
	for _, s := range f.Servers {
		lines = append(lines, line(s.Row, s.Name+" "+s.Mode))
		if note := cmp.Or(s.Failure, s.Note); note != "" {
			notes = append(notes, printable(s.Name+": "+note))
		}
	}
	lines = append(append(lines, notes...), "", heading("OPERATION"))
	for _, r := range f.Operations {
		lines = append(lines, line(r, r.Name))
	}
	lines = append(lines, "", heading("PATH"))
	for _, r := range f.Paths {
		lines = append(lines, line(r, elide(r.Name, width-1-figuresWidth)))
	}
	lines = append(lines, "", heading("CLIENT"))
	for _, r := range f.Clients {
		name := r.Name
		if full := name + " " + r.Session; width == 0 || figuresWidth+len(full) < width {
			name = full
		}
		if full := name + " on " + r.Server; len(f.Servers) > 1 && (width == 0 || figuresWidth+len(full) < width) {
			name = full
		}
		lines = append(lines, line(r, name))
	}
	return lines
}

func heading(name string) string {
	return fmt.Sprintf(figures, "REQ/S", "AVG-MS", "MAX-MS", "IN/S", "OUT/S", "EVT/S", "WATCH", "EPHEM") + name
}

func line(r usage.Row, name string) string {
	rate := short(r.Requests)
	if r.Error > roughAbove*r.Requests {
		rate = "~" + rate
	}
	if r.Requests == 0 {
		r.MeanMs, r.MaxMs = usage.Unknown, usage.Unknown
	}
	return fmt.Sprintf(figures, rate, short(r.MeanMs), short(r.MaxMs), short(r.In), short(r.Out), short(r.Events),
		short(r.Watches), short(r.Ephemerals)) + printable(strings.TrimSpace(name))
}

// short formats a figure in at most five characters.
func short(v usage.Value) string {
	if !v.Known() {
		return "-"
	}
	x, units := math.Round(float64(v)*1000)/1000, []string{"", "k", "M", "G", "T"}
	for x >= 999.5 && len(units) > 1 {
		x, units = x/1000, units[1:]
	}
	return strconv.FormatFloat(x, 'g', 3, 64) + units[0]
}

// elide cuts the middle out of a path that is longer than width, unless too little would be left.
func elide(path string, width int) string {
	r := []rune(path)
	if width < 10 || len(r) <= width {
		return path
	}
	return string(r[:width/2]) + "…" + string(r[len(r)-(width-1)/2:])
}

// printable quotes text that could control a terminal. Any client can choose a path.
func printable(text string) string {
	if !utf8.ValidString(text) || strings.ContainsFunc(text, func(r rune) bool { return !unicode.IsPrint(r) }) {
		return strconv.Quote(text)
	}
	return text
}
