// SPDX-License-Identifier: Apache-2.0

package config

import (
	"path/filepath"
	"regexp"
	"strconv"
	"strings"

	"paddock/internal/consensus/quorum"
)

// Suffixes for messages. Each explains a likely mistake in a value.
const (
	hintComment   = " (a comment must stand on a line of its own)"
	hintQuotes    = " (quotes are a part of the value; leave them out)"
	hintVariable  = " (~ and variables are not expanded)"
	hintBackslash = " (a backslash escapes the next character; write / or two of them)"
)

// RequireClientAuthScheme is a key that many SASL guides set and that no version of Apache's server reads.
// HintClientAuth ends every warning about it.
const (
	RequireClientAuthScheme = "requireClientAuthScheme"
	HintClientAuth          = "; Apache ZooKeeper ignores it too, and it does NOT keep unauthenticated clients out: " +
		"for that, set sessionRequireClientSASLAuth=true"
)

var (
	unexpanded = regexp.MustCompile(`\$\{?[A-Za-z_]|%[A-Za-z_]\w*%`)
	noSlash    = regexp.MustCompile(`^[A-Za-z]:[^/\\]`) // C:\zk as the format reads it
)

// hintInline returns a hint if s has a common syntax mistake, or "".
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

// hintPath returns a hint if the path looks like a mistake, or "".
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

// hintFileOnly returns a hint if a system property seems to mean a key that no property sets, or "".
func hintFileOnly(property string) string {
	key := suggest(property)
	if r := find(key); r != nil && r.spell == fileOnly {
		return "; set " + printable(key) + " in the configuration file"
	}
	return ""
}

// HintMissing returns a suffix for the message that a configuration file is missing, or "".
func HintMissing(file string) string {
	sample := filepath.Join(filepath.Dir(file), "zoo_sample.cfg")
	switch {
	case isFile(file):
	case isFile(file + ".txt"): // Notepad adds it, and Explorer hides it
		return "; rename " + file + ".txt to " + filepath.Base(file)
	case isFile(sample):
		return "; copy " + sample + " to " + filepath.Base(file)
	}
	return ""
}

// noteWords returns a warning about the first entry that is not a four-letter word, or "".
func noteWords(s string) string {
	for _, word := range quorum.SplitList(s) {
		quoted := strconv.Quote(printable(word))
		switch {
		case word == "*":
		case strings.ContainsAny(word, `"'`):
			return "names " + quoted + ", which is not a four-letter word" + hintQuotes
		case len(word) != 4:
			return "names " + quoted + ", which is not a four-letter word; separate them with commas"
		case word != strings.ToLower(word):
			return "names " + quoted + ", which is not a four-letter word; they are in lower case"
		}
	}
	return ""
}
