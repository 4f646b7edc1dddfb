// SPDX-License-Identifier: Apache-2.0

// Package znodepath says why a path is invalid, in the words of Apache's Java client. The Go client
// and the reader of zoo.cfg share it.
package znodepath

import (
	"fmt"
	"unicode/utf16"
)

// Problem returns what is wrong with the path p, or "" if p is valid (docs/protocol/znodes.md#paths).
func Problem(p string) string {
	at := func(reason string, i int) string {
		return fmt.Sprintf("Invalid path string \"%s\" caused by %s @%d", p, reason, i)
	}
	switch {
	case p == "":
		return "Path length must be > 0"
	case p[0] != '/':
		return "Path must start with / character"
	case p == "/":
		return ""
	case p[len(p)-1] == '/':
		return "Path must not end with / character"
	}
	begin := 0 // byte offset of the slash before the current name
	unit := 0  // index in UTF-16 units, as in the Java client's messages
	for i, r := range p {
		switch {
		case r == 0:
			return at("null character not allowed", unit)
		case r == '/':
			if i > 0 && begin == i-1 {
				return at("empty node name specified", unit)
			}
			if i > 0 && isRelative(p[begin+1:i]) {
				return at("relative paths not allowed", unit-1)
			}
			begin = i
		case r < 0x20 || r >= 0x7f && r <= 0x9f || r >= 0xd800 && r <= 0xf8ff || r >= 0xfff0:
			// This includes invalid UTF-8, which decodes as U+FFFD, and characters above
			// U+FFFF, which the server sees as surrogates.
			return at("invalid character", unit)
		}
		unit += utf16.RuneLen(r)
	}
	if isRelative(p[begin+1:]) {
		return at("relative paths not allowed", unit-1)
	}
	return ""
}

func isRelative(name string) bool { return name == "." || name == ".." }
