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

func guessCharset(data []byte) string {
	isTextIn := func(charset string) bool {
		text := decode(data, charset)
		return !strings.ContainsRune(text, utf8.RuneError) && subtree.IsText([]byte(text))
	}
	switch {
	case utf8.Valid(data):
		return UTF8
	case looksWestern(data) && isTextIn(Latin1):
		return Latin1
	case isTextIn(GBK):
		return GBK
	}
	return UTF8
}

// looksWestern tells Latin-1 from GBK, in which most Western words are valid too. Western text has its
// bytes above 127 alone or in pairs, within words of ASCII. Chinese has them in runs, and its punctuation
// and its 3,755 common characters begin with 0xa1 to 0xd7, where Latin-1 has no small letters.
func looksWestern(data []byte) bool {
	inWord := func(i int) bool {
		return i >= 0 && i < len(data) && (unicode.IsLetter(rune(data[i])) || unicode.IsDigit(rune(data[i])))
	}
	western, other := 0, 0
	for start := 0; start < len(data); {
		end := start
		for end < len(data) && data[end] >= utf8.RuneSelf {
			end++
		}
		size := end - start
		fewLetters := size == 1 || size == 2 && data[start] > 0xd7
		if fewLetters && (inWord(start-1) || inWord(end)) {
			western++
		} else {
			other += size / 2
		}
		start = end + 1
	}
	return western > other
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
