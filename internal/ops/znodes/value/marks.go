// SPDX-License-Identifier: Apache-2.0

package value

import (
	"fmt"
	"regexp"
	"strings"

	"github.com/aymanbagabas/go-udiff/lcs"
)

// markContext is the number of characters that stay on each side of a long unchanged part of a line.
const markContext = 60

// A word is marked as a whole, because a changed 3306 is easier to read than a changed 0 within it.
var word = regexp.MustCompile(`(?s)[0-9A-Za-z]{1,32}|.`)

// markChanges pairs each run of removed lines with the added lines after it, and gives them their parts.
func markChanges(lines []Line) {
	runEnd := func(i int, kind string) int {
		for i < len(lines) && lines[i].Kind == kind {
			i++
		}
		return i
	}
	for i := 0; i < len(lines); {
		middle := runEnd(i, "removed")
		end := runEnd(middle, "added")
		for n := range min(middle-i, end-middle) {
			markPair(&lines[i+n], &lines[middle+n])
		}
		i = max(end, i+1)
	}
}

// markPair leaves lines alone that have little in common. Marks all over them would say nothing.
func markPair(removed, added *Line) {
	a, b := word.FindAllString(removed.Text, -1), word.FindAllString(added.Text, -1)
	var before, after []Token
	done, kept := 0, 0
	keepUpTo := func(end int) {
		same := strings.Join(a[done:end], "")
		before, after = addUnchanged(before, same), addUnchanged(after, same)
		kept += len(same)
	}
	for _, d := range lcs.DiffLines(a, b) {
		keepUpTo(d.Start)
		before = add(before, "changed", strings.Join(a[d.Start:d.End], ""))
		after = add(after, "changed", strings.Join(b[d.ReplStart:d.ReplEnd], ""))
		done = d.End
	}
	keepUpTo(len(a))
	if 3*kept >= min(len(removed.Text), len(added.Text)) {
		removed.Parts, added.Parts = before, after
	}
}

func addUnchanged(parts []Token, text string) []Token {
	runes := []rune(text)
	if len(runes) <= 4*markContext {
		return add(parts, "same", text)
	}
	return append(parts,
		Token{"same", string(runes[:markContext])},
		Token{"skipped", fmt.Sprintf("%d unchanged characters", len(runes)-2*markContext)},
		Token{"same", string(runes[len(runes)-markContext:])})
}
