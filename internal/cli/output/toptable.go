// SPDX-License-Identifier: Apache-2.0

package output

import (
	"cmp"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"paddock/internal/observe/usage"
	"paddock/internal/ops/probe/top"
	"paddock/internal/sys/display"
)

// The name comes last, so that a long one moves no column.
const (
	topColumns      = "%6s %6s %6s %5s %5s %5s %5s %5s  "
	topColumnsWidth = 52
)

// roughAbove is the relative error above which a rate is marked.
const roughAbove = 0.05

// fit returns a title and as many rows as a screen has room for.
func (o Top) fit(f top.Frame, width, height int) []string {
	if f.Servers == nil {
		return []string{"Asking the servers. Press q to quit."}
	}
	title := f.Time.Format(time.TimeOnly) + " by " + o.Order.Name + " |"
	for _, other := range usage.Orders {
		if other.Name != o.Order.Name {
			title += " [" + other.Name[:1] + "]" + other.Name[1:]
		}
	}
	for rows := o.Rows; ; rows-- {
		f = f.Top(o.Order, rows)
		if lines := topTables(f, width); len(lines) < height || rows <= 1 {
			return append([]string{title + " [q]uit"}, lines...)
		}
	}
}

// topTables formats the tables. Unless width is 0, paths are shortened to fit.
func topTables(f top.Frame, width int) []string {
	lines := []string{topHeading("SERVER")}
	var notes []string
	for _, s := range f.Servers {
		lines = append(lines, topLine(s.Row, s.Name+" "+s.Mode))
		if note := cmp.Or(s.Failure, s.Note); note != "" {
			notes = append(notes, display.EscapeLine(s.Name+": "+note))
		}
	}
	lines = append(lines, notes...)
	lines = append(lines, memoryTable(f.Memory)...)
	lines = append(lines, "", topHeading("OPERATION"))
	for _, r := range f.Operations {
		lines = append(lines, topLine(r, r.Name))
	}
	lines = append(lines, "", topHeading("PATH"))
	for _, r := range f.Paths {
		lines = append(lines, topLine(r, elidePath(r.Name, width-1-topColumnsWidth)))
	}
	lines = append(lines, "", topHeading("CLIENT"))
	for _, r := range f.Clients {
		name := r.Name
		if full := name + " " + r.Session; width == 0 || topColumnsWidth+len(full) < width {
			name = full
		}
		if full := name + " on " + r.Server; len(f.Servers) > 1 && (width == 0 || topColumnsWidth+len(full) < width) {
			name = full
		}
		lines = append(lines, topLine(r, name))
	}
	return append(lines, ruleTable(f)...)
}

// ruleTable is empty if no server has a rule.
func ruleTable(f top.Frame) (lines []string) {
	const columns = "%6s %6s %7s %5s %5s %5s  %s"
	if len(f.Rules) > 0 {
		lines = []string{"", fmt.Sprintf(columns, "REQ/S", "WRT/S", "BYTES/S", "HELD", "CONNS", "REF/S", "RULE")}
	}
	for _, r := range f.Rules {
		name := strings.TrimSpace(r.Name + " " + r.Figures)
		if len(f.Servers) > 1 {
			name += " on " + r.Server
		}
		lines = append(lines, fmt.Sprintf(columns, figure(r.Requests), figure(r.Writes), figure(r.Bytes), figure(r.Held),
			figure(r.Connections), figure(r.Refused), display.EscapeLine(name)))
	}
	return lines
}

// memoryTable is empty if no server has reported its memory.
func memoryTable(holders []usage.Holder) (lines []string) {
	const columns = "%6s %6s  %s"
	if len(holders) > 0 {
		lines = []string{"", fmt.Sprintf(columns, "BYTES", "LIMIT%", "MEMORY")}
	}
	for _, h := range holders {
		percent := usage.Value(math.Floor(float64(h.Percent)))
		name := display.EscapeLine(h.String())
		if len(h.Refusing) > 0 {
			name += ": growth is refused for " + display.EscapeLine(strings.Join(h.Refusing, ", "))
		}
		if h.Grown > 0 {
			name += ": grown by " + figure(usage.Value(h.Grown))
		}
		if h.GrownAt != "" && h.GrownAt != h.Name {
			name += " in " + display.EscapeLine(h.GrownAt)
		}
		lines = append(lines, fmt.Sprintf(columns, figure(usage.Value(h.Bytes)), figure(percent), name))
	}
	return lines
}

func topHeading(name string) string {
	return fmt.Sprintf(topColumns, "REQ/S", "AVG-MS", "MAX-MS", "IN/S", "OUT/S", "EVT/S", "WATCH", "EPHEM") + name
}

func topLine(r usage.Row, name string) string {
	rate := figure(r.Requests)
	if r.Error > roughAbove*r.Requests {
		rate = "~" + rate
	}
	if r.Requests == 0 {
		r.MeanMs, r.MaxMs = usage.Unknown, usage.Unknown
	}
	return fmt.Sprintf(topColumns, rate, figure(r.MeanMs), figure(r.MaxMs), figure(r.In), figure(r.Out), figure(r.Events),
		figure(r.Watches), figure(r.Ephemerals)) + display.EscapeLine(strings.TrimSpace(name))
}

// figure formats a figure in at most five characters.
func figure(v usage.Value) string {
	if !v.Known() {
		return "-"
	}
	x, units := math.Round(float64(v)*1000)/1000, []string{"", "k", "M", "G", "T"}
	for x >= 999.5 && len(units) > 1 {
		x, units = x/1000, units[1:]
	}
	return strconv.FormatFloat(x, 'g', 3, 64) + units[0]
}

// elidePath cuts the middle out of a path that is longer than width, unless too little would be left.
func elidePath(path string, width int) string {
	r := []rune(path)
	if width < 10 || len(r) <= width {
		return path
	}
	return string(r[:width/2]) + "…" + string(r[len(r)-(width-1)/2:])
}
