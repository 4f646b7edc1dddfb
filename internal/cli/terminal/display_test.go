// SPDX-License-Identifier: Apache-2.0

package terminal

import (
	"strings"
	"testing"
)

// viewOf takes the cursor from a | in text.
func viewOf(prompt, text string) view {
	return view{prompt, line{strings.Replace(text, "|", "", 1), strings.Index(text, "|")}}
}

func TestLayout(t *testing.T) {
	for _, tc := range []struct {
		name, text string
		want       string // in ten columns; ~ ends a row that the terminal wraps, and / any other
	}{
		{"a full row", "12345678|", "$ 12345678~|/"},
		{"wide", "你好世界|朋友", "$ 你好世界~|朋友/"},
		{"wide at the last column", "a你好世|界", "$ a你好世~|界/"},
		{"combining at the last column", "|1234567e\u0301x", "$ |1234567e\u0301~x/"},
		{"newline and tab", "{\n\t|a\n}", "$ {/>       |a/> }/"},
		{"controls", "\x1b|\xff", `$ \x1b|\xff/`},
		{"hidden characters", "\u0301\u200b|", `$ \u0301\u~200b|/`},
		{"emoji of doubtful width", family + "abc|", "$ " + family + "ab/c|/"},
		{"the same after a wrap", "1234567|❤\ufe0f", "$ 1234567/|❤\ufe0f/"},
	} {
		l := layOut(viewOf("$ ", tc.text), 10)
		got := ""
		for i, r := range l.rows {
			text := string(r.text)
			if i == l.cursorRow {
				text = text[:l.cursorAt] + "|" + text[l.cursorAt:]
			}
			got += text + map[bool]string{true: "~", false: "/"}[r.wraps]
		}
		if got != tc.want {
			t.Errorf("%s: %q, want %q", tc.name, got, tc.want)
		}
	}
	if l := layOut(viewOf("\x1b[32m$\x1b[0m ", "1234567|"), 10); len(l.rows) != 1 {
		t.Errorf("colours take room: %+v", l.rows)
	}
}

func TestDisplay(t *testing.T) {
	var out strings.Builder
	columns := 6
	d := display{w: &out, size: func() (int, int) { return columns, 2 }}
	draw := func(text string) func() { return func() { d.draw(viewOf("$ ", text)) } }
	const erase = "\r\x1b[C\x1b[J\r\x1b[K"
	for _, step := range []struct {
		name string
		do   func()
		want string
	}{
		{"first", draw("你|"), erase + "$ 你"},
		{"typing only adds", draw("你好|"), "好 \r"},
		{"the cursor in the row above", draw("你|好a"), up(1) + erase + "$ 你好a" + up(1) + "\r$ 你"},
		{"higher than the screen", draw("a\nb\nc|"), erase + "> b\r\n> c"},
		{"scrolled back", draw("|a\nb\nc"), up(1) + erase + "$ a\r\n> b" + up(1) + "\r$ "},
		{"an event", func() { d.print("event\n") }, erase + "event\r\n"},
		{"after the event", draw("abc|"), erase + "$ abc"},
		{"narrower", func() { columns = 4; draw("abcd|")() }, up(1) + erase + "$ abcd"},
		{"the end shows all rows", func() { d.finish("$ ", "a\nb\nc") }, up(1) + erase + "$ a\r\n> b\r\n> c\r\n"},
	} {
		out.Reset()
		if step.do(); out.String() != step.want {
			t.Errorf("%s: %q, want %q", step.name, out.String(), step.want)
		}
	}
}
