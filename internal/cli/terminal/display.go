// SPDX-License-Identifier: Apache-2.0

package terminal

import (
	"fmt"
	"io"
	"strings"
)

// A display keeps one view on a terminal in the raw mode. It moves the cursor up by counting rows, and
// to the right by printing the row again. So the cursor is right even where the terminal has other widths.
type display struct {
	w    io.Writer
	size func() (columns, rows int)

	// These describe what is on the screen.
	frame   string // as it was written; "" if nothing is
	view    view
	columns int
	top     int  // the first row that is drawn, of a view that is higher than the screen
	above   int  // rows of the frame above the cursor
	atEnd   bool // the cursor is where the frame left it
}

func (d *display) write(text string) error {
	_, err := io.WriteString(d.w, text)
	return err
}

// draw shows as many rows around the cursor as the screen has.
func (d *display) draw(v view) {
	columns, height := d.size()
	l := layOut(v, columns)
	top := max(min(d.top, l.cursorRow, len(l.rows)-height), l.cursorRow-height+1, 0)
	rows, cursor := l.rows[top:min(top+height, len(l.rows))], l.cursorRow-top
	frame, below := join(rows), len(rows)-1-cursor
	out, atEnd := d.replacement(frame), below == 0 && l.cursorAt == len(rows[cursor].text)
	if !atEnd {
		out += up(below) + "\r" + string(rows[cursor].text[:l.cursorAt])
	}
	d.write(out)
	d.frame, d.view, d.columns, d.top, d.above, d.atEnd = frame, v, columns, top, cursor, atEnd
}

// join returns the text that draws the rows.
func join(rows []row) string {
	var b strings.Builder
	for i, r := range rows {
		b.Write(r.text)
		switch {
		case i == len(rows)-1:
		case !r.wraps:
			b.WriteString("\r\n")
		case len(rows[i+1].text) == 0:
			b.WriteString(" \r") // a terminal wraps only when the next character comes
		}
	}
	return b.String()
}

// replacement returns the text that turns the frame on the screen into another. Typing at the end only adds to it.
func (d *display) replacement(frame string) string {
	if more, ok := strings.CutPrefix(frame, d.frame); ok && d.frame != "" && d.atEnd {
		if columns, _ := d.size(); columns == d.columns {
			return more
		}
	}
	return d.erasure() + frame
}

// erasure returns the text that erases the frame, and leaves the cursor at its beginning.
func (d *display) erasure() string {
	above := d.above
	if columns, _ := d.size(); d.frame != "" && columns != d.columns { // most terminals have wrapped the rows again
		above = layOut(d.view, columns).cursorRow - d.top
	}
	// From the screen's first column and row, tmux would save a copy of the screen before it erases.
	return up(above) + "\r\x1b[C\x1b[J\r\x1b[K"
}

func up(rows int) string {
	if rows <= 0 {
		return ""
	}
	return fmt.Sprintf("\x1b[%dA", rows)
}

// forget notes that the cursor is at the beginning of an empty row.
func (d *display) forget() { *d = display{w: d.w, size: d.size} }

// finish draws all rows of a line for the last time, and goes to the next row.
func (d *display) finish(prompt, text string) {
	columns, _ := d.size()
	d.write(d.replacement(join(layOut(view{prompt, line{text, -1}}, columns).rows)) + "\r\n")
	d.forget()
}

// print replaces the frame by whole lines of text.
func (d *display) print(text string) error {
	defer d.forget()
	return d.write(d.erasure() + strings.ReplaceAll(text, "\n", "\r\n"))
}

// clear erases the screen.
func (d *display) clear() {
	d.write("\x1b[H\x1b[2J")
	d.forget()
}

// freshRow keeps output that lacks its last newline. The spaces wrap unless the cursor is in the first column.
func (d *display) freshRow() {
	columns, _ := d.size()
	d.write(strings.Repeat(" ", columns) + "\r")
}
