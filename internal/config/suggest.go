// SPDX-License-Identifier: Apache-2.0

package config

import (
	"strings"

	"paddock/internal/sys/typo"
)

// suggest returns the known key that an operator most likely meant, or "".
func suggest(key string) string {
	key, _ = strings.CutPrefix(key, "zookeeper.")
	if r := find(key); r != nil {
		return key
	}
	if len(key) > 100 {
		return "" // no key is so long, and the distance below is quadratic
	}
	var keys []string
	word := strings.TrimRight(key, "0123456789")
	for _, r := range allRows() {
		if family, ok := strings.CutSuffix(r.key, "N"); ok && r.pattern() && word != key && sameLetters(family, word) {
			return family + key[len(word):]
		}
		if r.pattern() {
			continue
		}
		if strings.EqualFold(r.key, key) || sameLetters(r.key, key) {
			return r.key
		}
		keys = append(keys, r.key)
	}
	return typo.Misspelled(key, keys)
}

// Supports reports whether a key is known and has an effect.
func Supports(key string) bool {
	r := find(key)
	return r != nil && (r.fate == honoured || r.fate == ensemble) || isProviderKey(key)
}

// KeyLike returns the supported key that has the letters of a name such as TICK_TIME, or "".
func KeyLike(name string) string {
	for _, r := range allRows() {
		if !r.pattern() && sameLetters(r.key, name) && Supports(r.key) {
			return r.key
		}
	}
	return ""
}

// option returns the JVM flag that sets a key of this row.
func (r *row) option(key string) string {
	if r.spell == prefixed {
		return "-Dzookeeper." + key
	}
	return "-D" + key
}

// sameLetters compares without regard to case, dots, dashes and underscores.
func sameLetters(a, b string) bool {
	strip := strings.NewReplacer(".", "", "-", "", "_", "")
	return strings.EqualFold(strip.Replace(a), strip.Replace(b))
}
