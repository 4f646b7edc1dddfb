// SPDX-License-Identifier: Apache-2.0

package terminal

import (
	"io"
	"strings"
	"testing"
	"time"
)

// pause stands in typed text for a time in which no key arrives.
const pause = "\x00"

// script is a keyboard for tests.
type script struct {
	keys  string
	reads int
}

func (s *script) Read(b []byte) (int, error) {
	if s.keys = strings.TrimLeft(s.keys, pause); s.keys == "" {
		return 0, io.EOF
	}
	burst, _, _ := strings.Cut(s.keys, pause)
	n := copy(b, burst)
	s.reads++
	s.keys = s.keys[n:]
	return n, nil
}

func (s *script) ready(time.Duration) bool { return s.keys != "" && !strings.HasPrefix(s.keys, pause) }

func pasted(text string) string { return "\x1b[200~" + text + pasteEnd }

// typeKeys returns the state after the keys, and the outcome of the last one. It calls each after each key.
func typeKeys(keys string, each func(*state)) (s *state, last outcome) {
	s = &state{
		prompt:     "$ ",
		history:    []string{"get /配置 one", "ls /a", "set /配置 two"},
		unfinished: func(text string) bool { return strings.Count(text, "'")%2 == 1 },
		complete: func(text string) (word string, endings []string) {
			word = text[strings.LastIndexByte(text, ' ')+1:]
			for _, name := range []string{"/配置一", "/配置二", "/e\u0301", "/e\u0300"} {
				if ending, ok := strings.CutPrefix(name, word); ok {
					endings = append(endings, ending)
				}
			}
			return word, endings
		},
	}
	s.begin()
	for in := (input{source: &script{keys: keys}}); ; {
		k, err := in.key()
		if err != nil {
			return s, last
		}
		last = s.press(k)
		each(s)
	}
}

const (
	left, right, older, newer = "\x1b[D", "\x1b[C", "\x1b[A", "\x1b[B"
	back, del, home, undo     = "\x7f", "\x1b[3~", "\x01", "\x1f"
	family                    = "👨\u200d👩\u200d👧"
)

func TestKeys(t *testing.T) {
	for _, tc := range []struct {
		name, keys string
		want       string // the prompt and the line, with | for the cursor
		outcome    outcome
	}{
		{"wide", "你好世界" + back + back + "朋友", "$ 你好朋友|", edited},
		{"combining", "ae\u0301o\u0308\u0304" + left + back, "$ a|o\u0308\u0304", edited},
		{"emoji", "a" + family + "🇩🇪🇫🇷" + back + left + left + del, "$ a|🇩🇪", edited},
		{"a letter before a lone accent", "\u0301" + home + "e" + "x", "$ e\u0301x|", edited},
		{"at the ends", left + back + del + right + "a" + right + del, "$ a|", edited},
		{"Home and End", "c\x1b[Hb\x1b[Fd\x1b[1~a\x1b[4~e\x1bOH0\x1bOFf\x1b[7~-\x1b[8~", "$ -0abcdef|", edited},
		{"Ctrl-B, -F and -E", "ac\x02\x02\x06b\x05", "$ abc|", edited},
		{"words back", "ls /配置/e\u0301b/c\x1b[1;5D\x1bb\x1b[1;3D", "$ ls /|配置/e\u0301b/c", edited},
		{"words forward", "ls /e\u0301b/c" + home + "\x1b[1;5C\x1bf", "$ ls /e\u0301b|/c", edited},
		{"Shift-Left", "ab\x1b[1;2D", "$ a|b", edited},
		{"Ctrl-W", "ls /a/b  \x17", "$ ls |", edited},
		{"Alt-Backspace", "ls /a/b\x1b\x7f12XY", "$ ls /a/12XY|", edited},
		{"Alt-D and Ctrl-Delete", "a b c" + home + "\x1bd\x1b[3;5~", "$ | c", edited},
		{"Ctrl-U and Ctrl-Y", "abc" + left + "\x15\x05\x19", "$ cab|", edited},
		{"kills add up", "a b c d" + left + "\x17\x17\x0b\x19\x19", "$ a b c db c d|", edited},
		{"Ctrl-T", "a好e\u0301\x14", "$ ae\u0301好|", edited},
		{"Ctrl-T within", "abc" + home + "\x14" + right + "\x14", "$ ba|c", edited},
		{"Alt-Y", "a\x17b\x17好\x17x\x19\x1by\x1by", "$ xa|", edited},
		{"Alt-Y goes round", "a\x17b\x17\x19\x1by\x1by\x19", "$ bb|", edited},
		{"Alt-Y without Ctrl-Y", "\x19\x1bya\x17b\x1by", "$ b|", edited},
		{"Alt-T", "mv /配置 /e\u0301b \x1bt", "$ mv /e\u0301b /配置| ", edited},
		{"Alt-T within", "a b c" + home + "\x1bt" + right + "\x1bt", "$ b a| c", edited},
		{"Alt-T with one word", "\x1bt /a\x1bt", "$  /a|", edited},
		{"Ctrl-X Ctrl-U", "ab cd\x17\x18\x15\x18e", "$ ab cde|", edited},
		{"case", "ab CD éF" + home + "\x1bu\x1bl\x1bc", "$ AB cd Éf|", edited},
		{"undo", "ab cd\x17x" + undo + undo, "$ ab cd|", edited},
		{"undo all", "ab" + undo + undo, "$ |", edited},
		{"Ctrl-V", "\x16\t\x16\x03\x16\r", "$ \t\x03\n|", edited},
		{"Alt-.", "x \x1b.\x1b.", "$ x /a|", edited},
		{"Alt-. at the oldest line", "\x1b.\x1b.\x1b.\x1b.", "$ one|", edited},

		{"Esc before keys", "\x1b12XY", "$ 12XY|", edited},
		{"Esc before a wide key", "\x1b好", "$ 好|", edited},
		{"Esc alone", "a\x1b" + pause + "b\x1b" + pause + "[D", "$ ab[D|", edited},
		{"Esc before an arrow", "a\x1b" + left, "$ |a", edited},
		{"Esc before Enter", "a\x1b\r", "$ a|", accepted},
		{"Alt-[", "\x1b[" + pause + "a", "$ [a|", edited},
		{"a broken sequence", "\x1b[1\r", "$ [1|", accepted},
		{"function keys", "\x1bOP\x1b[15~\x1b[[A\x1b[5~\x1b[201~a", "$ a|", edited},
		{"half a character", "\xe4\xbda\xff", "$ \xe4\xbda\xff|", edited},

		{"Up", "new" + older + older, "$ ls /a|", edited},
		{"Down keeps edits", "new" + older + "!" + newer + newer + "er" + older, "$ set /配置 two!|", edited},
		{"the oldest line", "\x1b<" + older, "$ get /配置 one|", edited},
		{"the new line", "new\x10\x10\x0e\x1b>", "$ new|", edited},
		{"search", "\x12配置", "(search: 配置) set /|配置 two", edited},
		{"search on", "\x12配置\x12", "(search: 配置) get /|配置 one", edited},
		{"search back", "\x12配置\x12\x13", "(search: 配置) set /|配置 two", edited},
		{"search fails", "\x12ls好", "(not found: ls好) |ls /a", edited},
		{"search shortened", "\x12ls好" + back, "(search: ls) |ls /a", edited},
		{"search pasted", "\x12" + pasted("one\n"), `(not found: one\n) |`, edited},
		{"search ended by a key", "\x12one\x05!", "$ get /配置 one!|", edited},
		{"search ended by Esc", "\x12one\x1b" + pause + "b", "$ get /配置 b|one", edited},
		{"search given up", "new\x12one\x07", "$ new|", edited},
		{"search repeated", "\x12配置\x05\x12\x12", "(search: 配置) get /|配置 one", edited},
		{"search repeated forwards", "\x12配置\x12\x05\x13\x13", "(search: 配置) set /|配置 two", edited},
		{"search not repeated once given up", "\x12ls\x05\x1b>\x12one\x07\x12\x05\x12\x12", "(search: ls) |ls /a", edited},
		{"search run", "\x12one\r", "$ get /配置 one|", accepted},

		{"Tab", "get /配 x" + left + left + "\t", "$ get /配置| x", edited},
		{"Tab lists", "get /配置\t", "$ get /配置|", listed},
		{"Tab splits no character", "get /\t", "$ get /|", listed},
		{"Tab in a value", "'{\r\tx", "$ '{\n\tx|", edited},

		{"paste", "a" + pasted("b\r\tc\r\nd\x03\x1b[A\r"), "$ ab\n\tc\nd\x03\x1b[A\n|", edited},
		{"paste is one edit", "a" + pasted("b\rc") + "d" + undo + undo, "$ a|", edited},
		{"paste without an end", "\x1b[200~a\r\x03", "$ |", discarded},
		{"open quote", "'a" + left + "\r\n", "$ 'a\n|", edited},
		{"closed quote", "'a\rb'\r", "$ 'a\nb'|", accepted},
		{"Ctrl-D deletes", "a" + home + "\x04", "$ |", edited},
		{"Ctrl-D ends", "\x04", "$ |", ended},
		{"Ctrl-L", "a\x0c", "$ a|", cleared},
	} {
		s, outcome := typeKeys(tc.keys, func(*state) {})
		v := s.view()
		if got := v.prompt + v.text[:v.cursor] + "|" + v.text[v.cursor:]; got != tc.want || outcome != tc.outcome {
			t.Errorf("%s: %q and outcome %d, want %q and %d", tc.name, got, outcome, tc.want, tc.outcome)
		}
	}
}

func TestSearchIsRepeatedOnALaterLine(t *testing.T) {
	s, _ := typeKeys("\x12one\r", func(*state) {})
	s.history = append(s.history, "ls /b")
	s.begin()
	s.press(key{name: "ctrl-r"})
	s.press(key{name: "ctrl-r"})
	if v := s.view(); v.prompt+v.text != "(search: one) get /配置 one" {
		t.Error(v)
	}
}

func TestPasteIsReadInBlocks(t *testing.T) {
	text := strings.Repeat("好", 100_000)
	keys := &script{keys: pasted(text) + "a"}
	in := input{source: keys}
	paste, _ := in.key()
	if next, _ := in.key(); paste.text != text || next.text != "a" || keys.reads > 100 {
		t.Errorf("%d bytes and then %q, in %d reads", len(paste.text), next.text, keys.reads)
	}
}

func TestBacklog(t *testing.T) {
	for _, tc := range []struct {
		name, keys string
		want       key
	}{
		{"lines", "a\n\tb\r" + pause + "c", key{"paste", "a\n\tb\n"}},
		{"keys", older + "a", key{name: "up"}},
		{"only Enter", "\n\n", key{name: "enter"}},
		{"a marked paste", pasted("a\r"), key{"paste", "a\n"}},
	} {
		in := input{source: &script{keys: tc.keys}, unmarked: true}
		if got, err := in.key(); got != tc.want || err != nil {
			t.Errorf("%s: %q, %v", tc.name, got, err)
		}
	}
}

// No keys put the cursor inside a character, make a row too wide, or pass a control character to the terminal.
func FuzzKeys(f *testing.F) {
	f.Add("a好e\u0301" + family + left + "\x14\x12配\x1b.\x1b." + pasted("\t\r\x1b[2J\xff\u009b\u202e") + undo)
	f.Fuzz(func(t *testing.T, keys string) {
		typeKeys(keys[:min(len(keys), 200)], func(s *state) {
			if s.cursor > 0 && s.after(s.before(s.cursor)) != s.cursor {
				t.Fatalf("the cursor is at %d of %q", s.cursor, s.text)
			}
			for _, r := range layOut(s.view(), 1000).rows {
				if r.width > 1000 || strings.ContainsAny(string(r.text), "\a\b\t\r\n\x1b\x7f\u009b\u202e") {
					t.Fatalf("a row has %q in %d columns", r.text, r.width)
				}
			}
		})
	})
}

func TestCompletionsWrapBetweenNames(t *testing.T) {
	got := wrapList([]string{"orders", "配置", "users", "longer-than-a-line", "a"}, 12)
	if want := "orders  配置\nusers\nlonger-than-a-line\na\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
