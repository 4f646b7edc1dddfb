// SPDX-License-Identifier: Apache-2.0

package terminal

import (
	"regexp"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/rivo/uniseg"
)

const (
	continuation = "> " // begins the row after a newline, which so differs from a wrap
	tabWidth     = 8
)

// A view is a prompt, which may have colours, and the line after it.
type view struct {
	prompt string
	line
}

// A row is one row of the screen.
type row struct {
	text  []byte
	width int // at most; exactly, unless doubt is set
	doubt bool
	wraps bool // the terminal itself goes on to the next row, so it copies and reflows the two as one
}

// A layout is a view, broken into rows.
type layout struct {
	columns   int
	rows      []row
	cursorRow int
	cursorAt  int // the offset in the text of that row
}

// colours matches the text up to and including a sequence that sets a colour, or the rest.
var colours = regexp.MustCompile(`(?s)(.*?)(\x1b\[[0-9;]*m|$)`)

func layOut(v view, columns int) *layout {
	l := &layout{columns: columns, rows: make([]row, 1)}
	for _, part := range colours.FindAllStringSubmatch(v.prompt, -1) {
		l.addText(part[1])
		l.last().text = append(l.last().text, part[2]...)
	}
	for at := 0; at < len(v.text); {
		end := v.after(at)
		char := v.text[at:end]
		switch {
		case len(char) == 1 && char >= " " && char <= "~": // saves most of the time for a long paste
			l.fit(1)
			l.mark(at == v.cursor)
			l.add(char, 1, false)
		case char == "\n":
			l.mark(at == v.cursor)
			l.rows = append(l.rows, row{})
			l.addText(continuation)
		case char == "\t":
			l.fit(1)
			l.mark(at == v.cursor)
			l.addText(strings.Repeat(" ", tabWidth-l.last().width%tabWidth))
		default:
			shown := visibleChar(char)
			if shown == char {
				width, _ := widthOf(char)
				l.fit(width)
			}
			l.mark(at == v.cursor)
			l.addText(shown)
		}
		at = end
	}
	l.mark(v.cursor == len(v.text))
	return l
}

func (l *layout) last() *row { return &l.rows[len(l.rows)-1] }

// mark puts the cursor after the text so far, if here is true.
func (l *layout) mark(here bool) {
	if here {
		l.fit(1)
		l.cursorRow, l.cursorAt = len(l.rows)-1, len(l.last().text)
	}
}

// fit begins a new row unless the last one has room.
func (l *layout) fit(width int) {
	if r := l.last(); r.width > 0 && r.width+width > l.columns {
		r.wraps = !r.doubt
		l.rows = append(l.rows, row{})
	}
}

// addText adds characters that a terminal can show.
func (l *layout) addText(text string) {
	for text != "" {
		var char string
		char, text, _, _ = uniseg.FirstGraphemeClusterInString(text, -1)
		width, doubt := widthOf(char)
		l.fit(width)
		l.add(char, width, doubt)
	}
}

func (l *layout) add(char string, width int, doubt bool) {
	r := l.last()
	if doubt && r.width == 0 && len(l.rows) > 1 { // the terminal may find room in the row above
		l.rows[len(l.rows)-2].wraps = false
	}
	r.text, r.width, r.doubt = append(r.text, char...), r.width+width, r.doubt || doubt
}

// widthOf returns the columns of a character. Some terminals draw a sequence such as a family of emoji as
// one picture, and others draw its parts. The result is then the greater width, and doubt is true.
func widthOf(char string) (width int, doubt bool) {
	whole, parts := uniseg.StringWidth(char), 0
	if utf8.RuneCountInString(char) == 1 {
		return whole, false
	}
	for _, r := range char {
		parts += uniseg.StringWidth(string(r))
		if unicode.Is(unicode.Sk, r) && r > 0xffff { // a skin tone can be a picture of its own
			parts += 2
		}
	}
	return max(whole, parts), whole != parts
}

// visibleChar returns an escape for a character that a terminal would obey or hide, and otherwise the character.
func visibleChar(char string) string {
	first, _ := utf8.DecodeRuneInString(char)
	if utf8.ValidString(char) && !unicode.In(first, unicode.Cc, unicode.Cf, unicode.M) && uniseg.StringWidth(char) > 0 {
		return char
	}
	quoted := strconv.QuoteToASCII(char)
	return quoted[1 : len(quoted)-1]
}

// visible applies visibleChar to each character.
func visible(text string) string {
	var b strings.Builder
	for chars := uniseg.NewGraphemes(text); chars.Next(); {
		b.WriteString(visibleChar(chars.Str()))
	}
	return b.String()
}
