// SPDX-License-Identifier: Apache-2.0

package value

import (
	"encoding/json"
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"

	"paddock/internal/ops/znodes/subtree"
)

// guessCharset returns GBK for text that is valid only in that. Much Latin-1 is too, so Open adds a note.
func guessCharset(data []byte) string {
	if utf8.Valid(data) {
		return UTF8
	}
	text := decode(data, GBK)
	if !strings.ContainsRune(text, utf8.RuneError) && subtree.IsText([]byte(text)) {
		return GBK
	}
	return UTF8
}

func (v *Value) guessFormat() string {
	if v.Charset == UTF8 && !subtree.IsText(v.plain) {
		return Hex
	}
	switch text := strings.TrimSpace(strings.TrimPrefix(decode(v.plain, v.Charset), bom)); {
	case (strings.HasPrefix(text, "{") || strings.HasPrefix(text, "[")) && json.Valid([]byte(text)):
		return JSON
	case strings.HasPrefix(text, "<") && strings.HasSuffix(text, ">"):
		return XML
	case consistsOf(text, propertyLine):
		return Properties
	case consistsOf(text, yamlLine):
		return YAML
	}
	return Text
}

var (
	propertyLine = regexp.MustCompile(`^[\pL\d_.\[\]/-]+[ \t]*=`)
	yamlLine     = regexp.MustCompile(`^(?:---|-|[\pL\d_./"'-]+:)(?:\s|$)`)
)

// consistsOf reports whether text has several lines, and each is an entry, a comment or indented.
func consistsOf(text string, entry *regexp.Regexp) bool {
	entries := 0
	for line := range strings.Lines(text) {
		switch {
		case strings.ContainsAny(line[:1], "#! \t\n"):
		case entry.MatchString(line):
			entries++
		default:
			return false
		}
	}
	return entries > 0 && strings.Contains(text, "\n")
}

// MayMisencode reports whether text adds a character to v that Latin-1 would store as other bytes than GBK.
func (v *Value) MayMisencode(text string) bool {
	if v.Charset != GBK || v.Format == Hex {
		return false
	}
	old := v.Text()
	for r := rune(utf8.RuneSelf); r <= unicode.MaxLatin1; r++ {
		if strings.ContainsRune(text, r) && !strings.ContainsRune(old, r) {
			return true
		}
	}
	return false
}
