// SPDX-License-Identifier: Apache-2.0

package browse

import (
	"cmp"
	"fmt"
	"net/http"

	"paddock/internal/ops/progress"
	"paddock/internal/ops/znodes/subtree"
	"paddock/internal/web/console/api"
	"paddock/zk"
)

type subtreeACL struct {
	consent
	Path string         `json:"path"`
	ACL  []api.ACLEntry `json:"acl"`
}

// saveSubtreeACL gives every znode of a subtree one ACL, as setAcl -R does.
func saveSubtreeACL(r request, b *subtreeACL) error {
	list, err1 := api.ParseACL(b.ACL)
	err2 := r.fits(b.Path, nil, list)
	if err := cmp.Or(err1, err2); err != nil {
		return err
	}
	if err := r.client.Sync(r.Context(), b.Path); err != nil { // a follower may lag
		return err
	}
	p := newReport()
	p.relyOn(nil, list)
	var reopened subtree.Some
	paths, err := subtree.PathsToSetACL(r.Context(), r.Site(r.client), b.Path, list, func(n *subtree.Node) {
		seen := subtree.Versions{Czxid: n.Stat.Czxid, ACL: n.Stat.Aversion}
		p.add(subtree.Change{Action: subtree.SetACL, Path: n.Path, Seen: seen})
		if p.wantsDiff() {
			p.showDiff(compareACLs(n.ACL, list))
		}
		if subtree.Reopens(n.ACL, list) {
			reopened.Add(n.Path)
		}
	})
	if err != nil {
		return refusal(err)
	}
	defer paths.Close()
	if reopened.Count > 0 {
		p.Warnings = append(p.Warnings, fmt.Sprint(subtree.WarnReopened, ": ", reopened))
	}
	if p.Total > 0 && !r.keepsControl(list) {
		if !b.DryRun && b.Fingerprint == "" { // the caller has not seen the warning
			return api.Errorf(http.StatusConflict, "LockOut", "the ACL may lock you out of %s", b.Path).
				WithHint("Add your credentials, or send the fingerprint of a preview.")
		}
		p.Warnings = append(p.Warnings, "Your credentials may not let you read these znodes or change their ACLs again.")
	}
	return r.carryOut(p, b.consent, func() error {
		var first error
		failed := func(err error) { first = cmp.Or(first, err) }
		set := subtree.SetACLs(r.steadily(), r.client, paths, list, zk.AnyVersion, progress.None, failed)
		if first != nil {
			return stopped("%d of %d ACLs were not set: %v", p.Total-set, p.Total, first).
				WithHint("Review the ACL again to see the remaining znodes.")
		}
		return nil
	})
}
