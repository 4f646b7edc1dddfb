// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"paddock/internal/cli/output"
	"paddock/internal/cli/terminal"
	"paddock/internal/ops/history/past"
	"paddock/internal/ops/history/undo"
	"paddock/proto"
	"paddock/zk"
)

// cancelTime is how long a user has to cancel after a warning. Only tests change it.
var cancelTime = 10 * time.Second

// A review shows on standard error whom an undo or a rollback affects, and lets the user stop it.
// It asks only with --interactive, because scripts also run in terminals.
type review struct {
	*writeFlags
	client  *zk.Client
	authors past.Authors
	prompt  *terminal.Prompter
	risky   bool     // the write affects sessions that the user has not chosen
	warned  []string // a second plan does not repeat the warnings of the first
}

// A targetReader reads the znodes to write from the files. No sessions means all.
type targetReader func(sessions []proto.SessionID) (*undo.Target, error)

// target reads the znodes to write, for the sessions that the user chooses.
func (r *review) target(ctx context.Context, read targetReader) (*undo.Target, error) {
	target, err := read(r.sessions)
	if errors.Is(err, undo.ErrNothingDeleted) {
		r.warnOfSessions(undo.RestartAdvice, target.LostEphemerals())
	}
	if err != nil {
		return nil, err
	}
	sessions := target.Sessions()
	undo.SortByDepth(sessions)
	r.risky = len(sessions) > 1 && r.sessions == nil
	switch {
	case r.risky:
		r.warnOfSessions(fmt.Sprintf("the changes come from %d sessions. Reverting an application's own changes "+
			"can make it repeat finished commands and lose data. Choose with --session or -i", len(sessions)), sessions)
	case r.interactive && len(sessions) > 0:
		fmt.Fprintln(os.Stderr, "The changes come from:")
		output.UndoSessions(os.Stderr, sessions, r.authors)
	}
	if !r.risky || !r.interactive {
		return target, nil
	}
	chosen, err := r.choose(ctx, sessions)
	if err != nil {
		return nil, nothingWritten(err)
	}
	if chosen == nil {
		return target, nil
	}
	return read(chosen)
}

// choose asks which of the sessions to revert. It returns nil for all.
func (r *review) choose(ctx context.Context, sessions []undo.Session) ([]proto.SessionID, error) {
	answer, err := r.prompt.Ask(ctx, "Revert which sessions? [ID,... or all]")
	if err != nil || strings.EqualFold(answer, "all") {
		return nil, err
	}
	ids, err := undo.ParseSessions(answer)
	if err != nil {
		return nil, fmt.Errorf(`%w; enter session IDs separated by commas, or "all"`, err)
	}
	for _, id := range ids {
		if !slices.ContainsFunc(sessions, func(s undo.Session) bool { return s.ID == id }) {
			return nil, fmt.Errorf("session %s made none of these changes", id)
		}
	}
	return ids, nil
}

// approvedPlan returns a plan for target once the user has agreed, or has had time to cancel.
func (r *review) approvedPlan(ctx context.Context, target *undo.Target) (*undo.Plan, error) {
	plan, err := r.plan(ctx, target)
	if err != nil || r.dryRun {
		return plan, err
	}
	if !r.interactive && (!r.risky || !terminal.Is(os.Stderr)) {
		return plan, nil
	}
	seen := map[string]bool{}
	changes := newChanges(plan, seen)
	for {
		warnings := len(r.warned)
		fmt.Fprintf(os.Stderr, "Planned for %s: %s\n", r.conn.Servers, output.UndoSummary(plan))
		output.FirstLines(os.Stderr, changes)
		if r.interactive {
			err = confirm(ctx, r.prompt)
		} else {
			err = waitForCancel(ctx)
		}
		if err != nil {
			return nil, err
		}
		// Any write or ended session during the pause has made the plan stale.
		plan, err = r.plan(ctx, target)
		if err != nil || !r.interactive {
			return plan, err
		}
		changes = newChanges(plan, seen)
		switch {
		case len(changes) > 0:
			fmt.Fprintln(os.Stderr, "The subtree has changed; the additional writes are listed below.")
		case len(r.warned) > warnings:
			fmt.Fprintln(os.Stderr, "The subtree has changed; see the new warning above.")
		default:
			return plan, nil
		}
	}
}

// newChanges describes the changes of a plan that are not in seen, and adds them to it.
func newChanges(plan *undo.Plan, seen map[string]bool) (lines []string) {
	for _, c := range plan.Changes() {
		if line := output.UndoChange(plan, c); !seen[line] {
			seen[line] = true
			lines = append(lines, line)
		}
	}
	return lines
}

func (r *review) plan(ctx context.Context, target *undo.Target) (*undo.Plan, error) {
	plan, err := undo.NewPlan(ctx, r.client, target, r.options)
	if err != nil {
		return nil, err
	}
	for _, text := range slices.Concat(plan.Warnings(), plan.Notes) {
		r.warn(text, nil)
	}
	running := plan.Running()
	r.risky = r.risky || len(running) > 0
	r.warnOfSessions(undo.RestartAdvice, target.LostEphemerals())
	r.warnOfSessions("a running application can destroy its own data when it sees older znodes. "+
		"Stop the applications that own ephemeral znodes in this subtree first", running)
	return plan, nil
}

func (r *review) warnOfSessions(text string, sessions []undo.Session) {
	if len(sessions) > 0 {
		r.warn(text+":", sessions)
	}
}

func (r *review) warn(text string, sessions []undo.Session) {
	if !slices.Contains(r.warned, text) {
		r.warned = append(r.warned, text)
		printWarning(text)
		output.UndoSessions(os.Stderr, sessions, r.authors)
	}
}

func confirm(ctx context.Context, prompt *terminal.Prompter) error {
	answer, err := prompt.Ask(ctx, "Continue? [y/N]")
	if strings.EqualFold(answer, "y") || strings.EqualFold(answer, "yes") {
		return nil
	}
	return nothingWritten(cmp.Or(err, errors.New("the answer was not y or yes")))
}

func waitForCancel(ctx context.Context) error {
	fmt.Fprintf(os.Stderr, "Continuing in %.0f seconds. Press Ctrl-C to cancel, "+
		"and rerun with -i to be asked first.\n", cancelTime.Seconds())
	select {
	case <-time.After(cancelTime):
		return nil
	case <-ctx.Done():
		return nothingWritten(context.Cause(ctx))
	}
}

func nothingWritten(reason error) error { return fmt.Errorf("nothing was written: %v", reason) }
