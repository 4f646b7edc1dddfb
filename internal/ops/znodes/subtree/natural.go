// SPDX-License-Identifier: Apache-2.0

package subtree

import (
	"cmp"
	"strings"
)

// CompareNatural orders names as people do: a number counts by its value, so 2 comes before 10.
// Sequential znodes come last, by their sequence number, because a lock's names begin with random ids.
// Only equal names compare as equal.
func CompareNatural(a, b string) int {
	if order := strings.Compare(sequenceOf(a), sequenceOf(b)); order != 0 {
		return order
	}
	return cmp.Or(compareByNumbers(a, b), strings.Compare(a, b))
}

// sequenceOf returns the ten digits that a server has appended to a name, or "". A longer number is
// most often a time in milliseconds, unless the ten digits begin with their padding.
func sequenceOf(name string) string {
	const width = 10
	digits := 0
	for digits < len(name) && isDigit(name[len(name)-1-digits]) {
		digits++
	}
	if digits < width {
		return ""
	}
	number := name[len(name)-width:]
	if digits > width && !strings.HasPrefix(number, "000") {
		return ""
	}
	return number
}

func compareByNumbers(a, b string) int {
	for a != "" && b != "" {
		if !isDigit(a[0]) || !isDigit(b[0]) {
			if a[0] != b[0] {
				return cmp.Compare(a[0], b[0])
			}
			a, b = a[1:], b[1:]
			continue
		}
		var x, y string
		x, a = cutNumber(a)
		y, b = cutNumber(b)
		if x != y {
			return cmp.Or(len(x)-len(y), strings.Compare(x, y))
		}
	}
	return len(a) - len(b)
}

// cutNumber returns the digits at the start of text without leading zeros, and what follows them.
func cutNumber(text string) (number, rest string) {
	end := 0
	for end < len(text) && isDigit(text[end]) {
		end++
	}
	return strings.TrimLeft(text[:end], "0"), text[end:]
}

func isDigit(b byte) bool { return '0' <= b && b <= '9' }
