// SPDX-License-Identifier: Apache-2.0

package value

import (
	"regexp"
	"slices"
	"strings"
)

// A setting is a key of properties, YAML or an INI file. The scope holds the lines that enclose it.
type setting struct{ scope, key string }

// mergeSettings merges parts. The parts that could together repeat a setting become one conflict, with all that is
// between them, because moving a line could change its meaning.
func mergeSettings(parts []part) []Section[string] {
	keys, reach := findRepeats(parts)
	sections := []Section[string]{}
	for start := 0; start < len(parts); {
		end := start + 1
		for i := start; i < end; i++ {
			end = max(end, reach[i])
		}
		if end == start+1 {
			sections = append(sections, parts[start].merge())
		} else {
			sections = append(sections, joinInConflict(parts[start:end], keys[start:end]))
		}
		start = end
	}
	return sections
}

// joinInConflict gives both sides the independent changes among parts, so that no choice takes those back.
func joinInConflict(parts []part, keys [][]string) Section[string] {
	c := &Conflict[string]{Base: []string{}, Mine: []string{}, Theirs: []string{}}
	for i, p := range parts {
		merged := p.merge()
		if merged.Conflict == nil && keys[i] == nil {
			p.mine, p.theirs = merged.Items, merged.Items
		}
		c.Base = append(c.Base, p.base...)
		c.Mine = append(c.Mine, p.mine...)
		c.Theirs = append(c.Theirs, p.theirs...)
	}
	all := slices.Concat(keys...)
	slices.Sort(all)
	return Section[string]{Items: []string{}, Conflict: c, Keys: slices.Compact(all)}
}

// findRepeats looks for settings that a merge could have more often than either side. For each part, it returns
// the keys of those whose count differs between its sides, and the index after the last part that must be
// decided with it.
func findRepeats(parts []part) (keys [][]string, reach []int) {
	type tally struct {
		mine, theirs, most int
		differing          []int // indexes of parts
	}
	tallies := map[setting]*tally{}
	var merged scope // of the result, because one side may rename or split what the other side adds to
	for i, p := range parts {
		myScope, theirScope := merged.clone(), merged.clone()
		counts := map[setting][2]int{}
		for _, s := range myScope.read(p.mine) {
			counts[s] = [2]int{counts[s][0] + 1, 0}
		}
		for _, s := range theirScope.read(p.theirs) {
			counts[s] = [2]int{counts[s][0], counts[s][1] + 1}
		}
		onlyTheyChanged, onlyIChanged := slices.Equal(p.mine, p.base), slices.Equal(p.theirs, p.base)
		merged = myScope
		if onlyTheyChanged {
			merged = theirScope
		}
		for s, n := range counts {
			if tallies[s] == nil {
				tallies[s] = &tally{}
			}
			t, mine, theirs := tallies[s], n[0], n[1]
			t.mine += mine
			t.theirs += theirs
			switch {
			case onlyTheyChanged:
				t.most += theirs
			case onlyIChanged:
				t.most += mine
			default:
				t.most += max(mine, theirs)
			}
			if mine != theirs {
				t.differing = append(t.differing, i)
			}
		}
	}
	keys, reach = make([][]string, len(parts)), make([]int, len(parts))
	for s, t := range tallies {
		if t.most <= max(t.mine, t.theirs) {
			continue
		}
		last := t.differing[len(t.differing)-1]
		for _, i := range t.differing {
			keys[i] = append(keys[i], s.key)
			reach[i] = max(reach[i], last+1)
		}
	}
	return keys, reach
}

// settingKey matches the key at the start of a line of properties or YAML, but not the scheme of a URL.
// Any character beyond ASCII may be part of a letter, because TakeBack reads GBK as Latin-1.
var settingKey = regexp.MustCompile(`^((?:\w|[[:^ascii:]])[^\s=:]*)[ \t]*(?:=|:(?:[^/]|$))`)

// maxScopes bounds the work for each line. Deeper settings share a scope, which can only add conflicts.
const maxScopes = 16

// A scope follows the section of an INI file and the open blocks of YAML through a text.
type scope struct {
	section string
	blocks  []block
}

type block struct {
	indent int
	path   string // its first line, after those of the blocks around it
}

func (s *scope) clone() scope { return scope{s.section, slices.Clone(s.blocks)} }

// read returns the settings in the next lines of the text.
func (s *scope) read(lines []string) (settings []setting) {
	for _, line := range lines {
		line = strings.TrimPrefix(line, bom)
		text := strings.TrimSpace(line)
		if text == "" || text[0] == '#' {
			continue
		}
		indent := strings.Index(line, text)
		s.blocks = slices.DeleteFunc(s.blocks, func(b block) bool { return b.indent >= indent })
		path := s.section
		if len(s.blocks) > 0 {
			path = s.blocks[len(s.blocks)-1].path
		}
		match := settingKey.FindStringSubmatch(text)
		if match != nil {
			settings = append(settings, setting{path, match[1]})
		}
		opensBlock := text[0] == '-' || strings.HasSuffix(text, ":") || strings.HasSuffix(text, "{")
		switch {
		case text[0] == '[' && strings.HasSuffix(text, "]"):
			s.section = clip(text)
		case opensBlock && len(s.blocks) < maxScopes:
			s.blocks = append(s.blocks, block{indent, path + "\n" + clip(text)})
		}
	}
	return settings
}

// clip bounds the length of a scope's name.
func clip(line string) string { return line[:min(len(line), 100)] }
