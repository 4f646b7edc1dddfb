// SPDX-License-Identifier: Apache-2.0

package output

import (
	"encoding/json"
	"fmt"
	"io"

	"paddock/internal/cli/terminal"
	"paddock/internal/ops/probe/members"
	"paddock/internal/ops/probe/words"
)

// EnsembleStatus is like Status. In JSON it adds the ids, and on a terminal a summary.
func EnsembleStatus(w io.Writer, h members.Health, asJSON bool) error {
	if asJSON {
		for _, row := range h.Rows {
			if err := json.NewEncoder(w).Encode(row); err != nil {
				return err
			}
		}
		return nil
	}
	var all []words.Status
	for _, row := range h.Rows {
		all = append(all, row.Status)
	}
	err := Status(w, all, false)
	if err == nil && h.Config != nil && terminal.Width(w) > 0 {
		_, err = fmt.Fprintf(w, "\n%s\n", quorumSummary(len(h.ReadyVoters()), len(h.Config.Voters()), h.CanLose()))
	}
	return err
}

func quorumSummary(ready, voters, canLose int) string {
	text := fmt.Sprintf("%d of %d voters are ready", ready, voters)
	switch {
	case canLose < 0:
		return text + "; that is not a quorum"
	case canLose == 0:
		return text + "; the ensemble cannot lose any"
	}
	return fmt.Sprintf("%s; the ensemble can lose %d", text, canLose)
}
