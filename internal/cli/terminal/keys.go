// SPDX-License-Identifier: Apache-2.0

package terminal

import (
	"strings"
	"unicode"
)

// An outcome is what a key asks of the terminal.
type outcome int

const (
	edited    outcome = iota // only the line may have changed
	accepted                 // Enter
	discarded                // Ctrl-C
	ended                    // Ctrl-D
	listed                   // Tab: print state.list
	cleared                  // Ctrl-L
	suspended                // Ctrl-Z
)

// keptCuts is how many cuts Alt-Y reaches, as in bash.
const keptCuts = 10

// state is what keys change. It knows nothing of terminals.
type state struct {
	prompt     string
	complete   Completer
	unfinished func(text string) bool
	history    []string // oldest first
	killed     []string // for Ctrl-Y, latest first
	searched   string   // the text of the last search that was not given up

	edit
}

// edit is the part of the state that begins again with each line.
type edit struct {
	line
	age       int            // of the line in the history; 0 is the new line, and 1 the latest
	drafts    map[int]string // by age: the lines as Up and Down left them
	undo      []line
	unyanked  line                    // as it was before Ctrl-Y
	search    *search                 // nil unless Ctrl-R has begun one
	list      []string                // of completions
	argument  struct{ age, from int } // the line whose last word Alt-. inserted, and where
	last, now deed                    // of the key before, and of this one
}

// A deed is something that the next key can continue.
type deed int

const (
	other     deed = iota
	typing         // one undo takes back the whole run
	killing        // Ctrl-Y brings back the whole run
	quoting        // Ctrl-V: the next key is text
	yanking        // Ctrl-Y: Alt-Y takes an earlier cut instead
	prefixing      // Ctrl-X: Ctrl-U is undo
	borrowing      // Alt-.: the next one takes an older line
	leaping        // to another line or an earlier state, which is no edit to undo
)

func (s *state) begin() { s.edit = edit{drafts: map[int]string{}} }

// bindings has the keys that edit. They are those of bash.
var bindings = map[string]func(*state){}

func init() {
	for names, do := range map[string]func(*state){
		"left ctrl-b":       func(s *state) { s.cursor = s.before(s.cursor) },
		"right ctrl-f":      func(s *state) { s.cursor = s.after(s.cursor) },
		"home ctrl-a":       func(s *state) { s.cursor = 0 },
		"end ctrl-e":        func(s *state) { s.cursor = len(s.text) },
		"ctrl-left alt-b":   func(s *state) { s.cursor = s.wordStart(alphanumeric) },
		"ctrl-right alt-f":  func(s *state) { s.cursor = s.wordEnd() },
		"backspace":         func(s *state) { s.replace(s.before(s.cursor), s.cursor, "") },
		"delete ctrl-d":     func(s *state) { s.replace(s.cursor, s.after(s.cursor), "") },
		"ctrl-u":            func(s *state) { s.kill(0, s.cursor) },
		"ctrl-k":            func(s *state) { s.kill(s.cursor, len(s.text)) },
		"ctrl-w":            func(s *state) { s.kill(s.wordStart(notSpace), s.cursor) },
		"alt-backspace":     func(s *state) { s.kill(s.wordStart(alphanumeric), s.cursor) },
		"ctrl-delete alt-d": func(s *state) { s.kill(s.cursor, s.wordEnd()) },
		"ctrl-y":            (*state).yank,
		"alt-y":             (*state).yankEarlier,
		"alt-t":             func(s *state) { s.transposeWords() },
		"ctrl-x":            func(s *state) { s.now = prefixing },
		"ctrl-t":            (*state).transpose,
		"alt-u":             func(s *state) { s.changeWord(strings.ToUpper) },
		"alt-l":             func(s *state) { s.changeWord(strings.ToLower) },
		"alt-c":             func(s *state) { s.changeWord(capitalize) },
		"ctrl-v":            func(s *state) { s.now = quoting },
		"ctrl-_":            (*state).takeBack,
		"up ctrl-p":         func(s *state) { s.recall(s.age + 1) },
		"down ctrl-n":       func(s *state) { s.recall(s.age - 1) },
		"alt-<":             func(s *state) { s.recall(len(s.history)) },
		"alt->":             func(s *state) { s.recall(0) },
		"alt-. alt-_":       (*state).lastArgument,
		"ctrl-r ctrl-s":     func(s *state) { s.search = &search{origin: s.age, line: s.line, found: true} },
	} {
		for name := range strings.FieldsSeq(names) {
			bindings[name] = do
		}
	}
}

// press handles a key.
func (s *state) press(k key) outcome {
	s.last, s.now = s.now, other
	if s.search != nil && s.searchKey(k) {
		return edited
	}
	if s.last == quoting {
		k = literal(k)
	} else if s.last == prefixing && k.name == "ctrl-u" {
		k.name = "ctrl-_"
	}
	before := s.line
	result := s.dispatch(k)
	if s.text != before.text && s.now != leaping && (s.now != typing || s.last != typing) {
		s.undo = append(s.undo, before)
	}
	return result
}

func (s *state) dispatch(k key) outcome {
	switch {
	case k.name == "enter":
		return s.enter()
	case k.name == "tab":
		return s.tab()
	case k.name == "ctrl-c":
		return discarded
	case k.name == "ctrl-d" && s.text == "":
		return ended
	case k.name == "ctrl-l":
		return cleared
	case k.name == "ctrl-z":
		return suspended
	case bindings[k.name] != nil:
		bindings[k.name](s)
	case k.name == "":
		s.now = typing
		s.insert(k.text)
	case k.name == "paste":
		s.insert(k.text)
	}
	return edited
}

// literal returns the character that a control key sends.
func literal(k key) key {
	if letter, ok := strings.CutPrefix(k.name, "ctrl-"); ok && len(letter) == 1 {
		return key{text: string(rune(letter[0] & 0x1f))}
	}
	if text, ok := map[string]string{"tab": "\t", "enter": "\n", "esc": "\x1b", "backspace": "\x7f"}[k.name]; ok {
		return key{text: text}
	}
	return k
}

func (s *state) enter() outcome {
	if s.cursor = len(s.text); s.unfinished(s.text) {
		s.insert("\n")
		return edited
	}
	entry := strings.TrimRight(s.text, "\n") // a paste often ends with a newline
	if strings.TrimSpace(entry) != "" {
		s.history = append(s.history, entry)
	}
	return accepted
}

func (s *state) kill(from, to int) {
	if from == to {
		return
	}
	if s.last != killing {
		s.killed = append([]string{""}, s.killed[:min(len(s.killed), keptCuts-1)]...)
	}
	if from < s.cursor {
		s.killed[0] = s.text[from:to] + s.killed[0]
	} else {
		s.killed[0] += s.text[from:to]
	}
	s.replace(from, to, "")
	s.now = killing
}

func (s *state) yank() {
	if len(s.killed) > 0 {
		s.unyanked, s.now = s.line, yanking
		s.insert(s.killed[0])
	}
}

func (s *state) yankEarlier() {
	if s.last == yanking {
		s.line, s.killed = s.unyanked, append(s.killed[1:], s.killed[0])
		s.yank()
	}
}

func (s *state) changeWord(change func(string) string) {
	end := s.wordEnd()
	s.replace(s.cursor, end, change(s.text[s.cursor:end]))
}

func capitalize(word string) string {
	begun := false
	return strings.Map(func(r rune) rune {
		if begun {
			return unicode.ToLower(r)
		}
		begun = alphanumeric(r)
		return unicode.ToTitle(r)
	}, word)
}

func (s *state) takeBack() {
	if n := len(s.undo) - 1; n >= 0 {
		s.line, s.undo, s.now = s.undo[n], s.undo[:n], leaping
	}
}
