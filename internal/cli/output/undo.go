// SPDX-License-Identifier: Apache-2.0

package output

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"strings"

	"paddock/internal/ops/history/past"
	"paddock/internal/ops/history/undo"
	"paddock/internal/ops/znodes/subtree"
	"paddock/internal/security/acl"
)

// maxLeft limits the list of left paths in the text of a real run.
const maxLeft = 50

// An UndoReport is what UndoPlan needs besides the plan.
type UndoReport struct {
	Authors              past.Authors
	Server               string
	TakeBack             string // a command, or ""
	DryRun, JSON, Screen bool
}

// UndoPlan prints the summary of undo or restore --path. Before it come each change of a dry run, and the paths that
// are left.
func UndoPlan(w io.Writer, t *undo.Target, p *undo.Plan, r UndoReport) error {
	authors, dryRun, asJSON := r.Authors, r.DryRun, r.JSON
	out := bufio.NewWriter(w) // it keeps the first error
	line := func(fields map[string]any, text string) {
		if asJSON {
			json.NewEncoder(jsonWriter{out}).Encode(fields)
		} else {
			fmt.Fprintln(out, text)
		}
	}
	if dryRun {
		for _, ch := range p.Changes() {
			line(map[string]any{"action": ch.Action, "path": ch.Path, "version": ch.Version},
				fmt.Sprintf("%s %s (version %d)", ch.Action, ch.Path, ch.Version))
		}
	}
	left, leftJSON := p.Left(), []leftPath{}
	for i, l := range left {
		switch {
		case asJSON:
			leftJSON = append(leftJSON, leftPath{l.Path, l.Reason, l.Why()})
		case dryRun || i < maxLeft:
			fmt.Fprintln(out, UndoLeft(l))
		case i == maxLeft:
			fmt.Fprintf(out, "left %d more (--dry-run and --json list all)\n", len(left)-maxLeft)
		}
	}
	s := p.Summary()
	from, to := p.Moments()
	text := UndoSummary(p, r.Screen)
	if dryRun {
		text += " (dry run)"
	}
	line(map[string]any{"created": s.Created, "set": s.Set, "aclsSet": s.ACLsSet, "deleted": s.Deleted, "raised": s.Raised,
		"transactions": p.Transactions(), "warnings": append([]string{}, p.Warnings()...), "dryRun": dryRun,
		"server": r.Server, "takeBack": r.TakeBack, "from": from.Zxid.String(), "to": to.Zxid.String(),
		"left":           leftJSON,
		"gaps":           append([]string{}, p.Gaps()...),
		"notes":          append([]string{}, p.Notes...),
		"sessions":       undoSessionsJSON(t.Sessions(), authors),
		"running":        undoSessionsJSON(p.Running(), authors),
		"lostEphemerals": undoSessionsJSON(t.LostEphemerals(), authors),
	}, text)
	return out.Flush()
}

type leftPath struct {
	Path    string      `json:"path"`
	Reason  undo.Reason `json:"reason"`
	Message string      `json:"message"`
}

// UndoLeft describes a path that a plan leaves.
func UndoLeft(l undo.Left) string { return fmt.Sprintf("left %s: %s", l.Path, l.Why()) }

// UndoSummary counts the changes of a plan. Scripts get every count, and a screen only those above zero.
func UndoSummary(p *undo.Plan, screen bool) string {
	s, raised := p.Summary(), "raised"
	if screen {
		raised = "versions raised"
	}
	var text string
	for _, count := range []struct {
		n    int
		what string
	}{{s.Created, "created"}, {s.Set, "set"}, {s.ACLsSet, "ACLs set"}, {s.Deleted, "deleted"}, {s.Raised, raised}} {
		if count.n > 0 || !screen {
			text += fmt.Sprintf("%d %s, ", count.n, count.what)
		}
	}
	if text == "" {
		return "0 changes"
	}
	text += fmt.Sprintf("in %d transaction", p.Transactions())
	if p.Transactions() != 1 {
		text += "s"
	}
	return text
}

// UndoChange describes a change for review. It hides password hashes.
func UndoChange(p *undo.Plan, c subtree.Change) string {
	line := string(c.Action) + " " + c.Path
	if c.Action != subtree.SetACL {
		return line
	}
	var entries []string
	for _, e := range acl.Redact(p.PlannedACL(c.Path)) {
		entries = append(entries, acl.EntryText(e))
	}
	return fmt.Sprintf("%s %q", line, strings.Join(entries, ",")) // an ID may contain control characters
}

// UndoScope prints the first new ACLs, the target and the moments of a dry run.
func UndoScope(w io.Writer, p *undo.Plan, server string) {
	var acls []string
	for _, c := range p.Changes() {
		if c.Action == subtree.SetACL {
			acls = append(acls, UndoChange(p, c))
		}
	}
	FirstLines(w, acls)
	from, to := p.Moments()
	if fmt.Fprintf(w, "Nothing was written to %s. The znodes come from %s", server, from); to != from {
		fmt.Fprintf(w, " to %s", to)
	}
	fmt.Fprintln(w, ".")
}

// FirstLines prints as much of a list as fits above a question.
func FirstLines(w io.Writer, lines []string) {
	const limit = 10
	for _, line := range lines[:min(len(lines), limit)] {
		fmt.Fprintln(w, " ", line)
	}
	if len(lines) > limit {
		fmt.Fprintf(w, "  and %d more\n", len(lines)-limit)
	}
}
