// SPDX-License-Identifier: Apache-2.0

package terminal

import (
	"cmp"
	"strings"
)

// textAt returns the line of that age, with the edits that it has had since the last Enter.
func (s *state) textAt(age int) string {
	if age == s.age {
		return s.text
	}
	if text, ok := s.drafts[age]; ok {
		return text
	}
	return s.history[len(s.history)-age]
}

// recall goes to the line of that age, if there is one.
func (s *state) recall(age int) {
	if age < 0 || age > len(s.history) || age == s.age {
		return
	}
	text := s.textAt(age)
	s.drafts[s.age] = s.text
	s.line, s.age, s.undo, s.now = line{text, len(text)}, age, nil, leaping
}

// lastArgument inserts the last word of the latest line. If the key is repeated, it takes older lines.
func (s *state) lastArgument() {
	a := &s.argument
	if s.last != borrowing {
		a.age, a.from = 0, s.cursor
	}
	if s.now = borrowing; a.age == len(s.history) {
		return
	}
	a.age++
	if words := strings.Fields(s.history[len(s.history)-a.age]); len(words) > 0 {
		s.replace(a.from, s.cursor, words[len(words)-1])
	}
}

// search is the state of Ctrl-R.
type search struct {
	text   string
	found  bool
	origin int  // the age of the line at which the search began
	line   line // that line, for Ctrl-G
}

// searchKey continues a search. It reports false if the key has ended the search, and has its usual effect.
func (s *state) searchKey(k key) bool {
	switch f := s.search; k.name {
	case "", "paste":
		f.text += k.text
		s.find(s.age, 1)
	case "backspace":
		f.text = dropLast(f.text)
		s.find(f.origin, 1)
	case "ctrl-r":
		s.findNext(1)
	case "ctrl-s":
		s.findNext(-1)
	case "ctrl-g":
		s.recall(f.origin)
		s.line, s.search = f.line, nil
	default:
		s.searched, s.search = cmp.Or(f.text, s.searched), nil
		return false
	}
	return true
}

// findNext goes to the next line with the text of the search. Without a text it repeats the last search.
func (s *state) findNext(step int) {
	s.search.text = cmp.Or(s.search.text, s.searched)
	s.find(s.age+step, step)
}

// find goes to the first line with the text of the search, from an age on.
func (s *state) find(age, step int) {
	for ; age >= 0 && age <= len(s.history); age += step {
		if at := strings.LastIndex(s.textAt(age), s.search.text); at >= 0 {
			s.recall(age)
			s.cursor, s.search.found = s.before(min(at+1, len(s.text))), true
			if s.search.text == "" {
				s.cursor = len(s.text)
			}
			return
		}
	}
	s.search.found = false
}

// view returns what the screen should show.
func (s *state) view() view {
	switch f := s.search; {
	case f == nil:
		return view{s.prompt, s.line}
	case f.found:
		return view{"(search: " + visible(f.text) + ") ", s.line}
	default:
		return view{"(not found: " + visible(f.text) + ") ", s.line}
	}
}
