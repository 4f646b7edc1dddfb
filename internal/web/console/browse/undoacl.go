// SPDX-License-Identifier: Apache-2.0

package browse

import (
	"cmp"
	"net/http"
	"slices"

	"paddock/internal/ops/history/past"
	"paddock/internal/ops/history/undo"
	"paddock/internal/ops/znodes/subtree"
	"paddock/internal/security/acl"
	"paddock/internal/web/console/api"
	"paddock/zk"
)

// undoACL takes back one setACL. Later changes for other identities stay.
func undoACL(r request, b *transactionUndoing) error {
	z, err1 := past.ParseZxid(b.Zxid)
	history, err2 := r.history()
	if err := cmp.Or(badRequest(cmp.Or(undo.CheckPath(b.Path), err1)), err2); err != nil {
		return err
	}
	before, after, err := history.ACLChange(r.Context(), b.Path, z)
	if err != nil {
		return err
	}
	if slices.Equal(before, after) {
		return api.BadRequest("the transaction %s has not changed the ACL of %s", z, b.Path)
	}
	if err := r.client.Sync(r.Context(), b.Path); err != nil { // a follower may lag
		return err
	}
	present, stat, err := r.client.GetACL(r.Context(), b.Path)
	if err != nil {
		return err
	}
	if stat.Czxid > z {
		return api.Errorf(http.StatusConflict, "Differs", "another client has deleted %s and created it again", b.Path)
	}
	planned, err := takeBackACL(b.Path, before, after, present)
	if err != nil {
		return err
	}
	if acl.IsPublic(planned) && !acl.IsPublic(present) {
		if guard, err := history.OpenedGuard(r.Context(), b.Path, z); err != nil {
			return err
		} else if guard != "" {
			return api.Errorf(http.StatusConflict, "Refused", "anyone could read %s, which was protected", b.Path).
				WithHint("Close the ACL of " + guard + " first.")
		}
	}
	p := newReport(b.consent, history.Warnings...)
	n := &subtree.Node{Path: b.Path, Stat: stat, ACL: present}
	diff := compareACLs(acl.Redact(present), acl.Redact(planned)) // an old ACL may have the hashes of other passwords
	if !slices.Equal(present, planned) {
		if len(diff.Lines) == 0 {
			diff.Same, diff.Note = false, "The ACLs differ only in a password."
		}
		if row := p.add(changeOf(subtree.SetACL, n), nil, nil); row != nil {
			row.Diff = &diff
		}
		if !r.keepsControl(planned) {
			p.Warnings = append(p.Warnings, lockOut)
		}
		if subtree.Reopens(present, planned) {
			p.Warnings = append(p.Warnings, subtree.WarnReopened+": "+b.Path)
		}
	}
	if p.Total == 0 {
		return r.carryOut(p, func() error { return nil })
	}
	plan, err := subtree.NewSetACL(r.Context(), r.Site(r.client), n, planned)
	if err != nil {
		return refusal(err)
	}
	return r.carryOut(p, func() error { return r.write(plan, "") })
}

// takeBackACL returns present without the change from before to after.
func takeBackACL(path string, before, after, present []zk.ACL) (planned []zk.ACL, err error) {
	if slices.ContainsFunc(present, func(a zk.ACL) bool { return a.Scheme == acl.Digest && a == acl.Redact([]zk.ACL{a})[0] }) {
		return nil, &zk.Error{Op: "setACL", Path: path, Code: zk.ErrNoAuth} // only an admin sees the hashes
	}
	if slices.Equal(present, after) {
		return before, nil
	}
	conflict := false
	for _, s := range mergeByIdentity(after, before, present, func(a zk.ACL) identity { return identity{a.Scheme, a.ID} }) {
		planned = append(planned, s.Items...)
		conflict = conflict || s.Conflict != nil
	}
	if conflict || len(planned) == 0 {
		return nil, api.Errorf(http.StatusConflict, "Differs",
			"cannot undo the change: the same entries in the ACL of %s were changed again later", path).
			WithHint("Edit the ACL on the Tree page.")
	}
	return planned, nil
}
