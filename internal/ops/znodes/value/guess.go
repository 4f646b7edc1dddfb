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

// defaultFormat returns the format in which v is shown unless the view names one.
func (v *Value) defaultFormat() string {
	if v.Charset == UTF8 && !subtree.IsText(v.plain) {
		return Hex
	}
	text := withoutMark(v.plain, v.Charset)
	format := formatOf(text)
	if format == JSON && !json.Valid([]byte(text)) { // it may be HOCON or Python, whose every save would get a warning
		return Text
	}
	if format == XML && !strings.HasSuffix(strings.TrimSpace(text), ">") { // it may be prose, such as "<none> yet"
		return Text
	}
	return format
}

var (
	// A template such as {{name}} or {0} begins with a brace too, but has no key after it.
	likeObject = regexp.MustCompile(`^\{\s*(?:["'“‘}]|[\pL\w]+"?\s*[:：]|$)`)
	// An address such as [::1]:80, and the section of an INI file, begin with a bracket too.
	likeArray = regexp.MustCompile(`^\[\s*(?:[{\["'“]|(?:-?\d[\d.eE+-]*|true|false|null)\s*[,，]|` +
		`(?:-?\d+(?:\.\d+)?(?:[eE][+-]?\d+)?|true|false|null)?\s*\]$)`)
	likeXML      = regexp.MustCompile(`^<[\pL_?!]`)
	propertyLine = regexp.MustCompile(`^[\pL\d_.\[\]/-]+[ \t]*=`)
	yamlLine     = regexp.MustCompile(`^(?:---|\.\.\.|%YAML|-|[^=:]+:)(?:\s|$)`)
)

// formatOf returns the format that a text is meant to have, even with a mistake in it.
func formatOf(text string) string {
	switch text = strings.TrimSpace(text); {
	case likeObject.MatchString(text), likeArray.MatchString(text):
		return JSON
	case likeXML.MatchString(text):
		return XML
	case consistsOf(text, propertyLine):
		return Properties
	case consistsOf(text, yamlLine):
		return YAML
	}
	return Text
}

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
