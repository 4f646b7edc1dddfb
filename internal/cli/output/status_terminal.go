// SPDX-License-Identifier: Apache-2.0

package output

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"
	"text/tabwriter"
	"unicode/utf8"

	"paddock/internal/cli/terminal"
	"paddock/internal/ops/probe/words"
)

// Servers send a reason as one line, "CAUSE; DETAIL; DETAIL. ADVICE", with commands in double quotes.
// The layout depends on that form and not on the wording, so it works with every release.
var (
	reasonClause  = regexp.MustCompile(`(?:\([^)]*\)|"[^"]*"|;\S|[^;])+`)
	quotedCommand = regexp.MustCompile(`"((?:paddock|docker|helm|kubectl) [^"]*)"[.,;:]?`)
)

// minCauseWidth is the narrowest readable column. With less room, a cause continues under the address.
const minCauseWidth = 24

// statusForTerminal returns a table with each server's cause, followed by the details and the advice.
func statusForTerminal(all []words.Status, width int) string {
	var table, notes strings.Builder
	header, rows := alignedStatusRows(all)
	fmt.Fprintln(&table, header)
	for i, row := range rows {
		s := all[i]
		sentence, advice, _ := strings.Cut(Printable(cmp.Or(s.Reason, s.Warning)), ". ")
		var note string
		for j, clause := range reasonClause.FindAllString(sentence, -1) {
			if j == 0 {
				row = appendCause(row, clause, width)
			} else {
				note += statusParagraph("  - ", clause, width)
			}
		}
		note += statusParagraph("  ", advice, width)
		if s.Reason != "" && s.Warning != "" {
			note += statusParagraph("  ", "Warning: "+Printable(s.Warning), width)
		}
		fmt.Fprintln(&table, strings.TrimSpace(row))
		if note != "" {
			fmt.Fprintf(&notes, "\n%s:\n%s", Printable(s.Addr), note)
		}
	}
	return table.String() + notes.String()
}

// alignedStatusRows returns the header, and each server's row, padded up to the column of the cause.
func alignedStatusRows(all []words.Status) (header string, rows []string) {
	var text strings.Builder
	table := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "ADDRESS\tSTATE\tMODE\tZXID\tID\tPRODUCT\tVERSION\t")
	for _, s := range all {
		fmt.Fprintln(table, statusRow(s, cmp.Or(s.ID, "-"), cmp.Or(s.Product, "-"), cmp.Or(s.Version, "-"), ""))
	}
	table.Flush()
	lines := strings.Split(text.String(), "\n")
	return strings.TrimSpace(lines[0]), lines[1 : len(all)+1]
}

func appendCause(row, cause string, width int) string {
	if width-utf8.RuneCountInString(row) < minCauseWidth {
		return strings.TrimSpace(row) + "\n" + statusParagraph("  ", cause, width)
	}
	return hangingIndent(row, cause, width)
}

// statusParagraph wraps text, and puts each command on its own line without punctuation, ready to be copied.
func statusParagraph(prefix, text string, width int) string {
	var out strings.Builder
	commands := quotedCommand.FindAllStringSubmatch(text, -1)
	for i, prose := range quotedCommand.Split(text, -1) {
		prose = strings.TrimSpace(prose)
		if prose != "" {
			fmt.Fprintln(&out, hangingIndent(prefix, prose, width))
		}
		prefix = strings.Repeat(" ", len(prefix))
		if i < len(commands) {
			fmt.Fprintf(&out, "%s  %s\n", prefix, commands[i][1])
		}
	}
	return out.String()
}

// hangingIndent wraps text in the columns to the right of prefix.
func hangingIndent(prefix, text string, width int) string {
	indent := utf8.RuneCountInString(prefix)
	wrapped := terminal.Wrap(text, width-indent)
	return prefix + strings.ReplaceAll(wrapped, "\n", "\n"+strings.Repeat(" ", indent))
}
