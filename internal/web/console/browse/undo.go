// SPDX-License-Identifier: Apache-2.0

package browse

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"path"
	"slices"
	"strconv"
	"strings"

	"paddock/internal/config/shellenv"
	"paddock/internal/ops/history/past"
	"paddock/internal/ops/history/undo"
	"paddock/internal/ops/znodes/subtree"
	"paddock/internal/ops/znodes/value"
	"paddock/internal/web/console/api"
	"paddock/zk"
)

type undoing struct {
	selection
	consent
	Values   bool     `json:"values"`
	Merge    bool     `json:"merge"`
	Sessions []string `json:"sessions"`
}

func (s selection) parseUndo() (past.Query, error) {
	if err := undo.CheckPath(s.Path); err != nil {
		return past.Query{}, badRequest(err)
	}
	q, err := s.parse()
	if err == nil && q.Since.IsLatest() {
		return q, api.BadRequest("since must name a past point in time")
	}
	return q, err
}

// narrow adds the sessions to q. It rejects a list that selects none, which must not be taken for all sessions.
func (b *undoing) narrow(q *past.Query) error {
	if b.Sessions == nil {
		return nil
	}
	var listed past.Who
	if listed.SetSession(strings.Join(b.Sessions, ",")) != nil {
		return api.BadRequest("sessions must list one or more ids such as 0x1000a2b")
	}
	q.Sessions = slices.DeleteFunc(listed.Sessions, func(id int64) bool { return !q.HasSession(id) })
	if len(q.Sessions) == 0 {
		return explain(fmt.Errorf("%w: session is not one of sessions", undo.ErrNothingDeleted))
	}
	return nil
}

func undoChanges(r request, b *undoing) error {
	q, err1 := b.parseUndo()
	err2 := b.narrow(&q)
	history, err3 := r.history()
	if err := cmp.Or(err1, err2, err3); err != nil {
		return err
	}
	plan, err := history.Undo(r.Context(), q, b.Values, b.Merge)
	if e, ok := errors.AsType[*undo.RepeatError](err); ok {
		return api.Errorf(http.StatusConflict, "Refused", "%v", err).WithHint("Run: " + r.undoCommand(b, q, e))
	}
	if err != nil {
		return refusal(err)
	}
	p := newReport(history.Warnings...)
	p.Notes = plan.Notes
	for _, c := range plan.Changes() {
		if c.Action == subtree.Set {
			present, planned := plan.Replaced(c.Path)
			p.addValue(c, present, planned)
		} else {
			p.add(c)
		}
	}
	r.Subject = b.Path
	return r.carryOut(p, b.consent, func() error {
		if err := plan.Apply(r.steadily()); err != nil {
			return stopped("%v", err)
		}
		return nil
	})
}

// undoCommand returns the command line for an undo that the console has refused. It has no credentials.
func (r request) undoCommand(b *undoing, q past.Query, refused *undo.RepeatError) string {
	chroot := r.client.Chroot()
	words := []string{"paddock", "undo", path.Join(chroot, q.Path), "--since", q.Since.String()}
	if !q.Until.IsLatest() {
		words = append(words, "--until", q.Until.String())
	}
	if sessions := cmp.Or(b.Session, strings.Join(b.Sessions, ",")); sessions != "" {
		words = append(words, "--session", sessions)
	}
	if b.Values {
		words = append(words, "--values")
	}
	servers := strings.TrimSuffix(r.Ensemble.Login.Servers, chroot)
	words = append(words, "-i", "--from", r.Ensemble.From, "--server", servers)
	if refused.MaxRequest > 0 {
		words = append(words, "--max-request", strconv.Itoa(refused.MaxRequest))
	} else {
		words = append(words, "--no-versions")
	}
	for i, word := range words {
		words[i] = shellenv.Quote(word)
	}
	return strings.Join(words, " ")
}

type restoring struct {
	consent
	Path string `json:"path"`
	At   string `json:"at"`
}

// restoreValue gives one znode the bytes that it had at a moment, whatever has happened to it since.
func restoreValue(r request, b *restoring) error {
	m, err1 := moment("at", b.At)
	history, err2 := r.history()
	if err := cmp.Or(badRequest(undo.CheckPath(b.Path)), err1, err2); err != nil {
		return err
	}
	if m.IsLatest() {
		return api.BadRequest(`the parameter "at" must be a point in time in the past`)
	}
	old, err := history.Value(r.Context(), b.Path, m)
	if err != nil {
		return err
	}
	if err := r.client.Sync(r.Context(), b.Path); err != nil { // a follower may lag
		return err
	}
	present, stat, err := r.client.Get(r.Context(), b.Path)
	if errors.Is(err, zk.ErrNoNode) {
		return api.Errorf(http.StatusNotFound, "NoNode", "%s does not exist now", b.Path).WithHint("Undo its deletion first.")
	} else if err != nil {
		return err
	}
	p := newReport(history.Warnings...)
	if !value.Same(present, old) {
		seen := subtree.Versions{Czxid: stat.Czxid, Data: stat.Version}
		p.addValue(subtree.Change{Action: subtree.Set, Path: b.Path, Seen: seen}, present, old)
		if problem := value.Breaks(b.Path, present, old); problem != "" {
			p.Warnings = append(p.Warnings, problem)
		}
	}
	return r.carryOut(p, b.consent, func() error {
		if p.Total == 0 {
			return nil
		}
		_, err := r.client.Set(r.steadily(), b.Path, old, stat.Version)
		if subtree.Overtaken(err) {
			return changed(err)
		}
		return err
	})
}
