// SPDX-License-Identifier: Apache-2.0

package subtree

import (
	"errors"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"paddock/internal/data/tree"
	"paddock/internal/sys/textfile"
)

// Exclusions name subtrees that a command does not read, write, report or prune. The zero value names none.
type Exclusions struct {
	patterns [][]string // each has a glob for each name of a path, relative to the subtree's root
	dots     bool       // also exclude the names that begin with a dot, as a directory does
}

// NewExclusions checks and returns patterns (docs/reference/conventions.md#exclusions).
func NewExclusions(patterns []string) (x Exclusions, _ error) {
	for _, pattern := range patterns {
		globs, err := parsePattern(pattern)
		if err != nil {
			return x, fmt.Errorf("cannot exclude %q: %w", pattern, err)
		}
		x.patterns = append(x.patterns, globs)
	}
	return x, nil
}

var anySet, namedSet = regexp.MustCompile(`\[[^]]*\]`), regexp.MustCompile(`\[:\w+:\]`)

// parsePattern refuses the syntax of other tools. It would match nothing, and pruning would then delete what the user
// meant to spare.
func parsePattern(pattern string) (globs []string, _ error) {
	clean := path.Clean(pattern)
	switch {
	case path.IsAbs(clean), clean == ".", tree.Contains("..", clean):
		return nil, errors.New("a pattern is a path below the subtree's root, such as secrets or */password")
	case strings.Contains(clean, `\`):
		return nil, errors.New("separate names with /, and write [*] for a literal *")
	case strings.HasPrefix(clean, "!"), strings.Contains(clean, "[!"):
		return nil, errors.New("a pattern cannot be negated, and [^a] negates a set")
	case strings.HasPrefix(clean, "#"), strings.Contains(clean, " #"), strings.Contains(clean, "\t#"):
		return nil, errors.New("a comment needs a line of its own, and [#] is a literal #")
	case namedSet.MatchString(clean):
		return nil, errors.New("a set lists its characters, as in [0-9]")
	case strings.ContainsAny(anySet.ReplaceAllString(clean, ""), `{},|"'`):
		return nil, errors.New("a pattern has no alternatives or quotes, and [{] or [,] is that literal character")
	case strings.TrimSpace(clean) != clean, strings.ContainsFunc(clean, unicode.IsControl):
		return nil, errors.New("a pattern has no control characters, and no blank at either end")
	}
	globs = strings.Split(clean, "/")
	for _, glob := range globs {
		if _, err := path.Match(glob, ""); err != nil {
			return nil, err
		}
	}
	return globs, textfile.CheckUTF8(clean)
}

// with returns the union of x and other.
func (x Exclusions) with(other Exclusions) Exclusions {
	x.patterns, x.dots = slices.Clone(x.patterns), x.dots || other.dots
	for _, globs := range other.patterns {
		if !slices.ContainsFunc(x.patterns, func(have []string) bool { return slices.Equal(have, globs) }) {
			x.patterns = append(x.patterns, globs)
		}
	}
	return x
}

// texts returns the patterns as NewExclusions takes them.
func (x Exclusions) texts() (patterns []string) {
	for _, globs := range x.patterns {
		patterns = append(patterns, strings.Join(globs, "/"))
	}
	return patterns
}

// Has reports whether at, a path in the subtree at root, is excluded or below an excluded znode.
func (x Exclusions) Has(root, at string) bool {
	isHidden := x.dots && strings.Contains(at[len(strings.TrimSuffix(root, "/")):], "/.")
	return isHidden || x.matches(root, at)
}

// matches is like Has, for the patterns alone.
func (x Exclusions) matches(root, at string) bool {
	if len(x.patterns) == 0 || at == root {
		return false
	}
	names := strings.Split(relative(root, at), "/")
	return slices.ContainsFunc(x.patterns, func(globs []string) bool { return matchesStart(globs, names) })
}

// namesAncestor reports whether a pattern names at on the way to what it excludes, as queue/* names queue.
// A bare * counts only before a last *, or else */password would keep every child of the root.
func (x Exclusions) namesAncestor(root, at string) bool {
	const end = "/" // no name equals it, and no wildcard matches it
	names := append(strings.Split(relative(root, at), "/"), end)
	for _, globs := range x.patterns {
		for i, glob := range globs[:len(globs)-1] {
			isNamed := strings.Trim(glob, "*") != "" || slices.Equal(globs[i:], []string{"*", "*"})
			if isNamed && matchesStart(append(globs[:i+1:i+1], end), names) {
				return true
			}
		}
	}
	return false
}

// reaches reports whether a pattern can match the relative path of these names, or a path above or below it.
func (x Exclusions) reaches(names []string) bool {
	return slices.ContainsFunc(x.patterns, func(globs []string) bool {
		return matchesStart(globs[:min(len(globs), len(names))], names) ||
			slices.Contains(globs, "**") && matchesStart(globs[:slices.Index(globs, "**")], names)
	})
}

// matchesStart reports whether globs match the first names. Before another glob, ** stands for any number of names.
func matchesStart(globs, names []string) bool {
	var retryGlobs, retryNames []string // what follows the last **, and where it was last tried
	for len(globs) > 0 {
		if len(names) == 0 {
			return false
		}
		switch isMatch, _ := path.Match(globs[0], names[0]); {
		case globs[0] == "**" && len(globs) > 1:
			globs = globs[1:]
			retryGlobs, retryNames = globs, names
		case isMatch:
			globs, names = globs[1:], names[1:]
		case retryGlobs == nil:
			return false
		default:
			retryNames = retryNames[1:]
			globs, names = retryGlobs, retryNames
		}
	}
	return true
}

// below returns a value for Reading.Skip.
func (x Exclusions) below(root string) func(string) bool {
	if len(x.patterns) == 0 && !x.dots {
		return nil
	}
	return func(at string) bool { return x.Has(root, at) }
}

// relative returns at, a path in the subtree at root, as package io/fs names files.
func relative(root, at string) string {
	if at == root {
		return "."
	}
	return at[len(Join(root, "")):]
}

// Exclude adds to the exclusions that d has recorded. A comparison then ignores those znodes in d and at its target.
func (d *Dump) Exclude(x Exclusions) error {
	if d.zkui && len(x.patterns) > 0 {
		return errors.New("cannot exclude with a zkui file, which has no root for the patterns: use a JSON export")
	}
	d.exclude = d.exclude.with(x)
	return nil
}
