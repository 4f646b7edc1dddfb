// SPDX-License-Identifier: Apache-2.0

package terminal

import (
	"fmt"
	"strings"

	"github.com/rivo/uniseg"
)

// A Completer gets the text before the cursor. It returns the word at the end of that text,
// and the ways in which the word can continue.
type Completer func(text string) (word string, endings []string)

// maxListed is how many completions Tab lists.
const maxListed = 100

// tab inserts what all completions begin with. If that is nothing, it lists them.
func (s *state) tab() outcome {
	text := s.text[:s.cursor]
	word, endings := s.complete(text)
	if len(endings) == 0 {
		// The tab indents a value of several lines. A terminal without bracketed paste sends it as a key.
		if strings.Contains(text, "\n") && s.unfinished(text) {
			s.insert("\t")
		}
		return edited
	}
	common := endings[0]
	var list []string
	for _, ending := range endings {
		for !strings.HasPrefix(ending, common) {
			common = dropLast(common)
		}
		list = append(list, visible(strings.TrimSpace(word+ending)))
	}
	if common != "" {
		s.insert(common)
		return edited
	}
	if more := len(list) - maxListed; more > 0 {
		list = append(list[:maxListed], fmt.Sprintf("(%d more)", more))
	}
	s.list = list
	return listed
}

// wrapList joins names into lines, so that the terminal does not wrap inside a name.
func wrapList(names []string, columns int) string {
	var lines []string
	for _, name := range names {
		last := len(lines) - 1
		if last >= 0 && uniseg.StringWidth(lines[last]+"  "+name) <= columns {
			lines[last] += "  " + name
		} else {
			lines = append(lines, name)
		}
	}
	return strings.Join(lines, "\n") + "\n"
}
