// SPDX-License-Identifier: Apache-2.0

package output

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"

	"paddock/internal/ops/probe/words"
)

// Status writes a line for each server.
func Status(w io.Writer, all []words.Status, asJSON bool) error {
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	for _, s := range all {
		if !asJSON {
			why := cmp.Or(s.Reason, s.Warning)
			if s.Reason != "" && s.Warning != "" {
				why += ". Warning: " + s.Warning
			}
			cells := []string{s.Addr, s.State, cmp.Or(s.Mode, "-"), cmp.Or(s.Zxid, "-"), why}
			for i, cell := range cells {
				cells[i] = Printable(cell)
			}
			fmt.Fprintln(table, strings.TrimSpace(strings.Join(cells, "\t")))
		} else if err := json.NewEncoder(w).Encode(s); err != nil {
			return err
		}
	}
	return table.Flush()
}

// WarnOfStandalones warns if several of the servers are standalone, which is a mistake in a connect string.
func WarnOfStandalones(w io.Writer, all []words.Status) {
	var addrs []string
	for _, s := range all {
		if s.Mode == "standalone" && !slices.Contains(addrs, s.Addr) {
			addrs = append(addrs, s.Addr)
		}
	}
	if len(addrs) > 1 {
		fmt.Fprintln(w, "paddock: warning: standalone servers share no data:", strings.Join(addrs, ", "))
	}
}

// Printable replaces the control characters in a server's text.
func Printable(text string) string { return strings.Map(printable, text) }

// HandOver writes one line. As text it is the answer of the old leader.
func HandOver(w io.Writer, h words.HandOver, asJSON bool) error {
	if asJSON {
		return json.NewEncoder(w).Encode(h)
	}
	_, err := fmt.Fprintln(w, Printable(h.Answer))
	return err
}
