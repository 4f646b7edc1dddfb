// SPDX-License-Identifier: Apache-2.0

package terminal

import (
	"io"
	"os"
	"regexp"
	"strings"
	"unicode/utf8"
)

// Width returns the number of columns of w, or 0 if w is not a terminal.
func Width(w io.Writer) int {
	if !Is(w) {
		return 0
	}
	columns, _ := sizeOf(w.(*os.File))
	return columns
}

// spacedWord matches a word and the spaces before it. Quoted text is one word, because users copy it.
var spacedWord = regexp.MustCompile(" *(?:`[^`]*`|\"[^\"]*\"|[^ ])+")

// Wrap breaks text at spaces into lines of at most width characters. A longer word stays whole.
// If width is not positive, Wrap returns text unchanged.
func Wrap(text string, width int) string {
	if width <= 0 {
		return text
	}
	var lines []string
	for paragraph := range strings.SplitSeq(text, "\n") {
		line := ""
		for _, word := range spacedWord.FindAllString(paragraph, -1) {
			if line != "" && utf8.RuneCountInString(line+word) > width {
				lines = append(lines, line)
				line = strings.TrimLeft(word, " ")
			} else {
				line += word
			}
		}
		lines = append(lines, line)
	}
	return strings.Join(lines, "\n")
}
