// SPDX-License-Identifier: Apache-2.0

package value

import (
	"bytes"
	"encoding/json"
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"

	"paddock/internal/ops/znodes/subtree"
)

// isLegacyText reports whether data may be text in a character set such as GBK or Latin-1. Most Latin-1 is valid
// GBK too, so only a person can tell which.
func isLegacyText(data []byte) bool {
	isControl := func(r rune) bool {
		return r < utf8.RuneSelf && unicode.IsControl(r) && !strings.ContainsRune(whiteSpace, r)
	}
	return !utf8.Valid(data) && !bytes.ContainsFunc(data, isControl)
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
