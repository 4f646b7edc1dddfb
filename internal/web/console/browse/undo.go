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
	"time"

	"paddock/internal/ops/history/past"
	"paddock/internal/ops/history/undo"
	"paddock/internal/ops/history/visible"
	"paddock/internal/ops/znodes/subtree"
	"paddock/internal/ops/znodes/value"
	"paddock/internal/sys/display"
	"paddock/internal/web/console/api"
	"paddock/proto"
	"paddock/zk"
)

type undoing struct {
	selection
	consent
	Values   bool     `json:"values"`
	Merge    bool     `json:"merge"`
	Sessions []string `json:"sessions"`
}

type transactionUndoing struct {
	consent
	Path      string `json:"path"`
	Zxid      string `json:"zxid"`
	Earlier   *bool  `json:"earlier"`
	Overwrite bool   `json:"overwrite"`
}

func (s selection) parseUndo(r request) (past.Query, error) {
	if err := undo.CheckPath(s.Path); err != nil {
		return past.Query{}, badRequest(err)
	}
	q, err := s.parse(r)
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
	q, err1 := b.parseUndo(r)
	err2 := b.narrow(&q)
	history, err3 := r.history()
	if err := cmp.Or(err1, err2, err3); err != nil {
		return err
	}
	kinds := undo.Kinds{Values: b.Values}
	plan, err := history.Undo(r.Context(), q, kinds, b.Merge)
	if err != nil {
		return r.undoRefusal(err, q, kinds)
	}
	r.Subject = b.Path
	return r.revert(plan, history.Warnings, b.consent)
}

// undoTransaction reverts all of one transaction, whichever part of it the caller has seen.
func undoTransaction(r request, b *transactionUndoing) error {
	z, err1 := past.ParseZxid(b.Zxid)
	history, err2 := r.history()
	if err := cmp.Or(undo.CheckPath(b.Path), err1); err != nil {
		return badRequest(err)
	}
	if err2 != nil {
		return err2
	}
	var plan *undo.Plan
	q, kinds, err := history.Transaction(r.Context(), b.Path, z, b.Earlier)
	ambiguous := errors.Is(err, visible.ErrAmbiguous)
	if err == nil || ambiguous { // only a plan shows that the caller may see the transaction
		plan, err = history.UndoAll(r.Context(), q, kinds, b.Overwrite)
	}
	if errors.Is(err, undo.ErrNothingDeleted) { // its text would reveal the path of a hidden transaction
		return api.Errorf(http.StatusNotFound, "NothingDeleted", "transaction %s has no change that you may read "+
			"and undo", z).WithHint("Only their owners can recreate ephemeral znodes.")
	}
	if err != nil {
		return r.undoRefusal(err, q, kinds)
	}
	if ambiguous {
		return api.Errorf(http.StatusConflict, "Ambiguous", "%v", visible.ErrAmbiguous).
			WithHint("Set earlier to true if that was a recursive deletion, " +
				"and to false to leave those znodes deleted.")
	}
	if from, to := plan.Moments(); from.Zxid != to.Zxid {
		plan.Notes = append(plan.Notes, fmt.Sprintf("this includes the earlier transactions of the same recursive "+
			"deletion, which took %s", to.Time.Sub(from.Time).Round(time.Millisecond)))
	}
	r.Subject = q.Path
	return r.revert(plan, history.Warnings, b.consent)
}

func (r request) undoRefusal(err error, q past.Query, kinds undo.Kinds) error {
	if e, ok := errors.AsType[*undo.RepeatError](err); ok {
		return api.Errorf(http.StatusConflict, "Refused", "%v", err).WithHint("Run: " + r.undoCommand(q, kinds, e))
	}
	return refusal(err)
}

// revert carries out the plan of an undo.
func (r request) revert(plan *undo.Plan, warnings []string, asked consent) error {
	p := newReport(asked, warnings...)
	p.Notes, p.concerns = plan.Notes, plan.Concerns
	for _, c := range plan.Changes() {
		if c.Action == subtree.Set {
			present, planned := plan.Replaced(c.Path)
			p.addValue(c, present, planned)
		} else {
			p.add(c, nil, nil)
		}
	}
	return r.carryOut(p, func() error {
		if err := plan.Apply(r.steadily()); err != nil {
			return stopped("%v", err).WithHint(api.ErrorOf(r.ExplainNoAuth(r.client, err)).Hint)
		}
		return nil
	})
}

// undoCommand returns the command line for an undo that the console has refused. It has no credentials.
func (r request) undoCommand(q past.Query, kinds undo.Kinds, refused *undo.RepeatError) string {
	chroot := r.client.Chroot()
	words := []string{"paddock", "undo", path.Join(chroot, q.Path), "--since", q.Since.String()}
	if !q.Until.IsLatest() {
		words = append(words, "--until", q.Until.String())
	}
	var sessions []string
	for _, id := range q.Sessions {
		sessions = append(sessions, proto.SessionID(id).String())
	}
	if sessions != nil {
		words = append(words, "--session", strings.Join(sessions, ","))
	}
	if kinds.Values {
		words = append(words, "--values")
	}
	if kinds.Creates {
		words = append(words, "--creates")
	}
	servers := strings.TrimSuffix(r.Ensemble.Login.Servers, chroot)
	words = append(words, "-i", "--from", r.Ensemble.From, "--server", servers)
	if refused.MaxRequest > 0 {
		words = append(words, "--max-request", strconv.Itoa(refused.MaxRequest))
	} else {
		words = append(words, "--no-versions")
	}
	for i, word := range words {
		words[i] = display.ShellQuote(word)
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
	m, err1 := moment(r.Call, "at", b.At)
	history, err2 := r.history()
	if err := cmp.Or(badRequest(undo.CheckPath(b.Path)), err1, err2); err != nil {
		return err
	}
	if m.IsLatest() {
		return api.BadRequest(`the parameter "at" must be a point in time in the past`)
	}
	plan, err := history.RestoreValue(r.Context(), b.Path, m)
	if err != nil {
		return refusal(err)
	}
	if left := plan.Left(); len(left) > 0 {
		return valueRefusal(left[0])
	}
	p := newReport(b.consent, history.Warnings...)
	for _, c := range plan.Changes() {
		present, old := plan.Replaced(c.Path)
		p.addValue(c, present, old)
		if problem := value.Breaks(b.Path, present, old); problem != "" {
			p.Warnings = append(p.Warnings, problem)
		}
	}
	return r.carryOut(p, func() error { return r.write(&plan.Plan, "") })
}

func valueRefusal(l undo.Left) error {
	switch l.Reason {
	case undo.DeletedLater:
		return api.Errorf(http.StatusNotFound, "NoNode", "%s does not exist now", l.Path).
			WithHint("Undo its deletion first.")
	case undo.Exposed:
		return api.Errorf(http.StatusConflict, "Refused",
			"anyone could read the old value, which was protected: first close the ACL of %s", l.ToClose)
	}
	return &zk.Error{Op: "getData", Path: l.Path, Code: zk.ErrNoAuth}
}
