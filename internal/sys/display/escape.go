// SPDX-License-Identifier: Apache-2.0

// Package display formats text for people. It keeps text from clients and files from controlling a terminal or a log.
package display

import (
	"fmt"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"
)

// Escape escapes the characters that would control a terminal. Any client can put them into data or an ACL.
func Escape(text string) string {
	return replaceControls(text, func(char string) string { return strings.Trim(strconv.QuoteToASCII(char), `"`) })
}

var lineBreaks = strings.NewReplacer("\n", `\n`, "\t", `\t`)

// EscapeLine is like Escape for a table cell or a log line, so it also escapes newlines and tabs.
func EscapeLine(text string) string { return lineBreaks.Replace(Escape(text)) }

// EscapeJSON is like Escape for encoded JSON, whose meaning it keeps. Go's encoders leave some of those characters.
func EscapeJSON(text string) string {
	return replaceControls(text, func(char string) (escape string) {
		for _, unit := range utf16.Encode([]rune(char)) {
			escape += fmt.Sprintf(`\u%04x`, unit)
		}
		return escape
	})
}

// replaceControls replaces invalid UTF-8 and all control characters but newline and tab.
func replaceControls(text string, escape func(char string) string) string {
	var b strings.Builder
	done := 0
	for i := 0; i < len(text); {
		r, n := utf8.DecodeRuneInString(text[i:])
		isInvalid := r == utf8.RuneError && n == 1
		isControl := unicode.IsControl(r) && r != '\n' && r != '\t'
		if isInvalid || isControl || unicode.Is(unicode.Bidi_Control, r) {
			b.WriteString(text[done:i])
			b.WriteString(escape(text[i : i+n]))
			done = i + n
		}
		i += n
	}
	return b.String() + text[done:]
}
