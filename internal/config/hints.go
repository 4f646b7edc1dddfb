// SPDX-License-Identifier: Apache-2.0

package config

import (
	"regexp"
	"strconv"
	"strings"
)

// Ends of messages that name what a value was most likely meant to be.
const (
	hintComment   = " (a comment must stand on a line of its own)"
	hintQuotes    = " (quotes are a part of the value; leave them out)"
	hintVariable  = " (nothing replaces a variable here)"
	hintBackslash = " (a backslash escapes the next character; write / or two of them)"
)

var (
	unexpanded = regexp.MustCompile(`\$\{?[A-Za-z_]|%[A-Za-z_]\w*%`)
	noSlash    = regexp.MustCompile(`^[A-Za-z]:[^/\\]`) // C:\zk as the format reads it
)

// hintInline names the mistakes of syntax that the format invites.
func hintInline(s string) string {
	switch {
	case strings.ContainsAny(s, "#!"):
		return hintComment
	case strings.ContainsAny(s, `"'`):
		return hintQuotes
	case unexpanded.MatchString(s):
		return hintVariable
	}
	return ""
}

// hintPath says why a path is hardly the one that was meant.
func hintPath(s string) string {
	switch {
	case strings.Contains(s, " #"):
		return hintComment
	case strings.ContainsAny(s, `"`) || s[0] == '\'':
		return hintQuotes
	case s[0] == '~' || unexpanded.MatchString(s):
		return hintVariable
	case noSlash.MatchString(s) || strings.ContainsFunc(s, func(r rune) bool { return r < ' ' }):
		return hintBackslash
	}
	return ""
}

// noteWords names what is no four-letter word.
func noteWords(s string) string {
	for _, word := range splitList(s) {
		quoted := strconv.Quote(printable(word))
		switch {
		case word == "*":
		case strings.ContainsAny(word, `"'`):
			return "names " + quoted + ", which is no four-letter word" + hintQuotes
		case len(word) != 4:
			return "names " + quoted + ", which is no four-letter word; separate them with commas"
		case word != strings.ToLower(word):
			return "names " + quoted + ", which is no four-letter word; they are in lower case"
		}
	}
	return ""
}
