// SPDX-License-Identifier: Apache-2.0

package terminal

import (
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"
)

const (
	ctrlC     = 0x03
	ctrlR     = 0x12
	ctrlZ     = 0x1a
	backspace = 0x7f
	shorten   = 0x1f // Backspace in a search. The library passes this key on.
)

// device is the terminal as the library sees it.
type device struct{ e *Editor }

func (d device) Write(b []byte) (int, error) { return d.e.screen.Write(b) }

// Read reads one byte, and translates the keys that the library does not pass to onKey.
func (d device) Read(b []byte) (int, error) {
	e := d.e
	if len(b) == 0 {
		return 0, fmt.Errorf("the terminal sent an escape sequence without an end")
	}
	if n, err := e.keyboard.Read(b[:1]); n == 0 {
		return 0, err
	}
	e.resize()
	switch key := b[0]; {
	case e.search == nil:
	case key == backspace || key == '\b':
		b[0] = shorten
	case key < ' ' && key != ctrlR:
		e.endSearch()
	}
	if b[0] == ctrlZ {
		return 0, e.suspend()
	}
	if b[0] == ctrlC { // the library would take it for the end of input
		e.discarded = true
		return copy(b, "\x05^C\r"), nil // End, a mark, Enter
	}
	return 1, nil
}

// onKey gets the keys that do not edit. If it handles one, it returns the new line and cursor.
func (e *Editor) onKey(line string, cursor int, key rune) (string, int, bool) {
	switch {
	case key == ctrlR || e.search != nil:
		line = e.searchKey(line, key)
		return line, len(line), true
	case key == '\t':
		ending := e.completion(line[:cursor])
		return line[:cursor] + ending + line[cursor:], cursor + len(ending), true
	case utf8.RuneCountInString(line) == maxLine:
		e.truncated = true
	}
	return "", 0, false
}

// A Completer gets the text before the cursor. It returns the word at the end of that text,
// and the ways in which the word can continue.
type Completer func(text string) (word string, endings []string)

// maxListed is how many completions Tab lists.
const maxListed = 100

// completion returns what all completions of text begin with. If that is nothing, it lists them.
func (e *Editor) completion(text string) string {
	e.mu.Lock()
	complete := e.complete
	e.mu.Unlock()
	word, endings := complete(text)
	if len(endings) == 0 {
		return ""
	}
	common := endings[0]
	var list []string
	for _, ending := range endings {
		for !strings.HasPrefix(ending, common) {
			common = dropLast(common)
		}
		list = append(list, strings.TrimSpace(word+ending))
	}
	if more := len(list) - maxListed; more > 0 {
		list = append(list[:maxListed], fmt.Sprintf("(%d more)", more))
	}
	if common == "" {
		fmt.Fprintln(e, strings.Join(list, "  "))
	}
	return common
}

func dropLast(text string) string {
	_, n := utf8.DecodeLastRuneInString(text)
	return text[:len(text)-n]
}

// search is the state of Ctrl-R.
type search struct {
	text string
	age  int // of the line that matched last; 0 is the latest line
}

// searchKey continues a search, and returns the line to show.
func (e *Editor) searchKey(line string, key rune) string {
	s, skip := e.search, 0
	switch {
	case s == nil:
		e.search = &search{}
		e.redraw("(search: ) ")
		return line
	case key == ctrlR:
		skip = 1
	case key == shorten:
		s.text, s.age = dropLast(s.text), 0
	case unicode.IsPrint(key):
		s.text += string(key)
	}
	for age := s.age + skip; age < e.history.Len(); age++ {
		if strings.Contains(e.history.At(age), s.text) {
			s.age = age
			e.redraw("(search: " + s.text + ") ")
			return e.history.At(age)
		}
	}
	e.redraw("(not found: " + s.text + ") ")
	return line
}

func (e *Editor) endSearch() {
	e.search = nil
	e.mu.Lock()
	defer e.mu.Unlock()
	e.redraw(e.prompt)
}
