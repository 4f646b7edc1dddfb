// SPDX-License-Identifier: Apache-2.0

package terminal

import (
	"bytes"
	"io"
	"os"
	"strings"
	"time"
	"unicode/utf8"
)

const (
	esc      = 0x1b
	ctrlC    = 0x03
	pasteEnd = "\x1b[201~"

	// escapeWait is how long the rest of a key may take. An Esc that nothing follows is a key itself.
	escapeWait = 100 * time.Millisecond
)

// A key is one thing that a person did. It has a name, text, or both.
type key struct {
	name string // as in bindings; "paste"; or "" for a plain character
	text string // what it inserts if the name has no binding
}

// source is a keyboard.
type source interface {
	io.Reader
	// ready reports whether a byte arrives within the given time.
	ready(time.Duration) bool
}

// tty is the source for a real terminal.
type tty struct{ *os.File }

// input decodes keys. Outside a paste it reads single bytes, so the keys after Enter stay for the next reader.
type input struct {
	source      source
	unread      []byte // what turned out not to belong to the last key
	afterReturn bool   // the last key was a carriage return
	unmarked    bool   // what is waiting came while the terminal did not mark pastes
}

func (in *input) waiting(d time.Duration) bool { return len(in.unread) > 0 || in.source.ready(d) }

func (in *input) byte() (byte, error) {
	var b [1]byte
	if copy(b[:], in.unread) == 1 {
		in.unread = in.unread[1:]
		return b[0], nil
	}
	_, err := io.ReadFull(in.source, b[:])
	return b[0], err
}

func (in *input) putBack(b ...byte) { in.unread = append(b, in.unread...) }

// key waits for the next key.
func (in *input) key() (key, error) {
	if in.unmarked {
		return in.backlog()
	}
	b, err := in.byte()
	if err == nil && b == '\n' && in.afterReturn { // CR LF is one Enter
		b, err = in.byte()
	}
	in.afterReturn = b == '\r'
	switch {
	case err != nil:
		return key{}, err
	case b == esc:
		return in.escape()
	case b == '\r' || b == '\n':
		return key{name: "enter"}, nil
	case b == 0x7f || b == '\b':
		return key{name: "backspace"}, nil
	case b == '\t':
		return key{name: "tab"}, nil
	case b < ' ':
		return key{name: "ctrl-" + strings.ToLower(string(rune(b+'@')))}, nil
	}
	char := []byte{b}
	for !utf8.FullRune(char) {
		if b, err = in.byte(); err != nil {
			return key{}, err
		}
		if utf8.RuneStart(b) { // the character is cut short, and b is the next key
			in.putBack(b)
			break
		}
		char = append(char, b)
	}
	return key{text: string(char)}, nil
}

// escape reads what follows Esc. If the two have no meaning together, each is a key of its own.
func (in *input) escape() (key, error) {
	alone := key{name: "esc"}
	if !in.waiting(escapeWait) {
		return alone, nil
	}
	b, err := in.byte()
	switch name := "alt-" + string(rune(b)); {
	case err != nil:
		return key{}, err
	case b == '[' || b == 'O':
		return in.sequence(b)
	case b == 0x7f || b == '\b':
		return key{name: "alt-backspace"}, nil
	case bindings[name] != nil:
		return key{name: name}, nil
	}
	in.putBack(b)
	return alone, nil
}

// sequence reads a control sequence of ECMA-48: parameters, and a final byte.
func (in *input) sequence(introducer byte) (key, error) {
	var params []byte
	for in.waiting(escapeWait) || len(params) > 0 {
		b, err := in.byte()
		switch {
		case err != nil:
			return key{}, err
		case b >= ' ' && b < '@', b == '[' && len(params) == 0: // Linux's console sends F1 as Esc [ [ A
			params = append(params, b)
			continue
		case b == '~' && string(params) == "200":
			return in.paste()
		case b >= '@' && b <= '~':
			return key{name: sequenceName(string(params), b)}, nil
		}
		params = append(params, b)
		break
	}
	in.putBack(append([]byte{introducer}, params...)...)
	return key{name: "esc"}, nil
}

// sequenceNames has the final bytes of the keys of xterm and rxvt, and the numbers of those that end with "~".
var sequenceNames = map[string]string{
	"A": "up", "B": "down", "C": "right", "D": "left", "H": "home", "F": "end", "M": "enter", "c": "ctrl-right", "d": "ctrl-left",
	"1~": "home", "7~": "home", "4~": "end", "8~": "end", "3~": "delete",
}

func sequenceName(params string, final byte) string {
	number, modifier, _ := strings.Cut(params, ";")
	if final != '~' && number != "[" {
		number = ""
	}
	name, known := sequenceNames[number+string(final)]
	if !known {
		return "unknown"
	}
	if withCtrl := "ctrl-" + name; modifier > "2" && bindings[withCtrl] != nil { // 2 is Shift; Alt acts as Ctrl does
		return withCtrl
	}
	return name
}

// paste reads up to the end of a paste.
func (in *input) paste() (key, error) {
	var text []byte
	for !bytes.HasSuffix(text, []byte(pasteEnd)) {
		b, err := in.byteOfMany()
		if err != nil {
			return key{}, err
		}
		if b == ctrlC && !in.waiting(escapeWait) { // the way out if the end was lost
			return key{name: "ctrl-c"}, nil
		}
		text = append(text, b)
	}
	return pasteOf(text[:len(text)-len(pasteEnd)]), nil
}

// backlog reads what may be a paste without marks. It is one if it has a whole line of text, and otherwise keys.
func (in *input) backlog() (key, error) {
	in.unmarked = false
	var text []byte
	for in.waiting(escapeWait) { // the rest of a long paste comes only as room is made for it
		b, err := in.byteOfMany()
		if err != nil {
			return key{}, err
		}
		text = append(text, b)
	}
	if bytes.ContainsAny(bytes.TrimLeft(text, "\r\n"), "\r\n") && !bytes.Contains(text, []byte(pasteEnd)) {
		return pasteOf(text), nil
	}
	in.putBack(text...)
	return in.key()
}

// byteOfMany is like byte, but reads ahead.
func (in *input) byteOfMany() (byte, error) {
	if len(in.unread) == 0 {
		block := make([]byte, 4096)
		n, err := io.ReadAtLeast(in.source, block, 1)
		if in.unread = block[:n]; err != nil {
			return 0, err
		}
	}
	return in.byte()
}

// pasteOf returns the key for pasted text. Terminals send its newlines as carriage returns.
func pasteOf(text []byte) key {
	return key{name: "paste", text: strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(string(text))}
}
