// SPDX-License-Identifier: Apache-2.0

package terminal

import (
	"unicode"
	"unicode/utf8"

	"github.com/rivo/uniseg"
)

// A line is text with a cursor. A character is what a reader takes for one, such as a letter with
// its accents: a grapheme cluster of Unicode. All positions are offsets of bytes, between characters.
type line struct {
	text   string
	cursor int
}

// replace puts text in the place of a range, and the cursor after it.
func (l *line) replace(from, to int, text string) {
	l.text, l.cursor = l.text[:from]+text+l.text[to:], from+len(text)
	if l.cursor > 0 && l.cursor < len(l.text) { // what follows may have joined the last character
		l.cursor = l.after(l.before(l.cursor))
	}
}

func (l *line) insert(text string) { l.replace(l.cursor, l.cursor, text) }

// after returns the end of the character that begins at the position.
func (l *line) after(at int) int {
	char, _, _, _ := uniseg.FirstGraphemeClusterInString(l.text[at:], -1)
	return at + len(char)
}

// before returns the beginning of the character before the position.
func (l *line) before(at int) int { return l.lastStart(at, func(rune, rune) bool { return true }) }

// lastStart returns the beginning of the last character before the position that match accepts, or 0.
// match gets the first rune of the character, and of the one before it.
func (l *line) lastStart(at int, match func(previous, r rune) bool) (found int) {
	previous := ' '
	for i := 0; i < at; i = l.after(i) {
		r, _ := utf8.DecodeRuneInString(l.text[i:])
		if match(previous, r) {
			found = i
		}
		previous = r
	}
	return found
}

// wordStart returns the beginning of the word before the cursor.
func (l *line) wordStart(inWord func(rune) bool) int {
	return l.lastStart(l.cursor, func(previous, r rune) bool { return inWord(r) && !inWord(previous) })
}

// wordEnd returns the end of the word after the cursor.
func (l *line) wordEnd() int {
	at := l.cursor
	for begun := false; at < len(l.text); at = l.after(at) {
		r, _ := utf8.DecodeRuneInString(l.text[at:])
		if begun && !alphanumeric(r) {
			break
		}
		begun = alphanumeric(r)
	}
	return at
}

func alphanumeric(r rune) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) }
func notSpace(r rune) bool     { return !unicode.IsSpace(r) }

// transpose drags the character before the cursor over the next one. At the end it swaps the last two.
func (l *line) transpose() {
	middle := l.cursor
	if middle == len(l.text) {
		middle = l.before(middle)
	}
	if from, to := l.before(middle), l.after(middle); middle > 0 {
		l.replace(from, to, l.text[middle:to]+l.text[from:middle])
	}
}

// transposeWords drags the word before the cursor over the next one. At the end it swaps the last two.
func (l *line) transposeWords() {
	second := (&line{l.text, l.wordEnd()}).wordStart(alphanumeric)
	first := (&line{l.text, second}).wordStart(alphanumeric)
	firstEnd, secondEnd := (&line{l.text, first}).wordEnd(), (&line{l.text, second}).wordEnd()
	if firstEnd <= second {
		l.replace(first, secondEnd, l.text[second:secondEnd]+l.text[firstEnd:second]+l.text[first:firstEnd])
	}
}

// dropLast returns text without its last character.
func dropLast(text string) string {
	l := line{text: text}
	return text[:l.before(len(text))]
}
