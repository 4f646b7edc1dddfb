// SPDX-License-Identifier: Apache-2.0

// Package typo finds the name that a person has probably meant. No caller uses a guess in place of the name.
package typo

import "strings"

// Nearest returns the command or flag among names that word most likely stands for, or "".
// Case, hyphens and underscores do not count. The first of equally near names wins.
func Nearest(word string, names []string) string {
	return best(names, func(name string) int { return difference(letters(word), letters(name)) })
}

// Misspelled is a stricter Nearest for settings, where a match can stop a server from starting.
// It accepts no abbreviation, and at most two typos, which must be less than a quarter of the word.
func Misspelled(word string, names []string) string {
	return best(names, func(name string) int {
		typos := distance(strings.ToLower(word), strings.ToLower(name))
		if typos > 2 || typos*4 >= len(word) {
			return unlike
		}
		return typos
	})
}

// best returns the first name with the least difference, or "" if all are unlike.
func best(names []string, differenceOf func(name string) int) string {
	nearest, least := "", unlike
	for _, name := range names {
		if d := differenceOf(name); d < least {
			nearest, least = name, d
		}
	}
	return nearest
}

var separators = strings.NewReplacer("-", "", "_", "")

func letters(word string) string { return strings.ToLower(separators.Replace(word)) }

// The differences of a word from a name, the smallest first.
const (
	same = iota
	oneTypo
	abbreviated
	twoTypos
	lengthened
	unlike
)

// difference allows a short word fewer typos, because it is close to everything.
func difference(word, name string) int {
	typos := distance(word, name)
	switch {
	case typos == 0:
		return same
	case len(word) < 2 || len(name) < 2:
		return unlike
	case typos == 1, typos == 2 && isSwapped(word, name):
		return oneTypo
	case len(word) >= 3 && strings.HasPrefix(name, word):
		return abbreviated
	case len(word) >= 6 && typos == 2:
		return twoTypos
	case len(name) >= 3 && strings.HasPrefix(word, name):
		return lengthened
	}
	return unlike
}

// isSwapped reports whether word is name with two neighbouring letters exchanged.
func isSwapped(word, name string) bool {
	for i := 1; i < len(word); i++ {
		if word[:i-1]+word[i:i+1]+word[i-1:i]+word[i+1:] == name {
			return true
		}
	}
	return false
}

// distance counts the insertions, deletions and replacements that turn a into b.
func distance(a, b string) int {
	row := make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}
	for i := range len(a) {
		diag := row[0]
		row[0] = i + 1
		for j := range len(b) {
			cost := diag
			if a[i] != b[j] {
				cost++
			}
			diag = row[j+1]
			row[j+1] = min(cost, row[j]+1, diag+1)
		}
	}
	return row[len(b)]
}
