// SPDX-License-Identifier: Apache-2.0

package terminal

import (
	"os"
	"strings"

	"golang.org/x/term"
)

// Screen is a whole terminal that a program draws on. Close restores what it showed before.
type Screen struct {
	keyboard, screen *os.File
	usual            *term.State
	keys             chan byte
}

// OpenScreen takes over a terminal. It returns nil if the files are not a terminal that can be drawn on.
// A goroutine reads the keyboard until the program ends.
func OpenScreen(keyboard, screen *os.File) *Screen {
	if os.Getenv("TERM") == "dumb" || !Is(screen) || enableEscapes(screen) != nil {
		return nil
	}
	usual, err := term.MakeRaw(int(keyboard.Fd()))
	if err != nil {
		return nil
	}
	s := &Screen{keyboard, screen, usual, make(chan byte)}
	screen.WriteString("\x1b[?1049h\x1b[?25l\x1b[?7l") // the alternate screen, without cursor or wrapping
	go s.readKeys()
	return s
}

func (s *Screen) readKeys() {
	const ctrlD = 0x04
	defer close(s.keys)
	for b := make([]byte, 1); ; s.keys <- b[0] {
		if _, err := s.keyboard.Read(b); err != nil || b[0] == ctrlC || b[0] == ctrlD {
			return
		}
	}
}

// Keys returns the typed bytes. Ctrl-C, Ctrl-D and a hangup close the channel.
func (s *Screen) Keys() <-chan byte { return s.keys }

// Size returns the present size, or 80 by 24 if the terminal has none.
func (s *Screen) Size() (columns, lines int) { return sizeOf(s.screen) }

// Draw replaces the content by as much of lines as fits.
func (s *Screen) Draw(lines []string) error {
	width, height := s.Size()
	var fitted []string
	for _, line := range lines[:min(len(lines), height)] {
		runes := []rune(line)
		fitted = append(fitted, string(runes[:min(len(runes), width-1)])) // erasing to the end would take the last column
	}
	_, err := s.screen.WriteString("\x1b[H" + strings.Join(fitted, "\x1b[K\r\n") + "\x1b[J")
	return err
}

// Close gives the terminal back.
func (s *Screen) Close() {
	s.screen.WriteString("\x1b[?7h\x1b[?25h\x1b[?1049l")
	term.Restore(int(s.keyboard.Fd()), s.usual)
}
