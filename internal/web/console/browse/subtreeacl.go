// SPDX-License-Identifier: Apache-2.0

package browse

import (
	"cmp"
	"fmt"
	"net/http"

	"paddock/internal/ops/znodes/subtree"
	"paddock/internal/web/console/api"
)

type subtreeACL struct {
	consent
	Path    string         `json:"path"`
	ACL     []api.ACLEntry `json:"acl"`
	Czxid   string         `json:"cZxid"`
	Version *int32         `json:"aclVersion"`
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
	if b.Czxid != "" || b.Version != nil {
		_, stat, err := r.client.GetACL(r.Context(), b.Path)
		if err != nil {
			return err
		}
		read := basis{Path: b.Path, Czxid: b.Czxid}
		if err := read.check(stat, stat.Aversion, b.Version); err != nil {
			return err
		}
	}
	r.Subject = b.Path
	p := newReport(b.consent)
	var reopened subtree.Some
	asPreviewed := b.Fingerprint != "" && !b.AcceptChanges
	plan, err := subtree.NewSetACLs(r.Context(), r.Site(r.client), b.Path, list, asPreviewed, func(n *subtree.Node) {
		if row := p.add(changeOf(subtree.SetACL, n), nil, list); row != nil {
			row.Diff = new(compareACLs(n.ACL, list))
		}
		if subtree.Reopens(n.ACL, list) {
			reopened.Add(n.Path)
		}
	})
	if err != nil {
		return refusal(err)
	}
	defer plan.Close()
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
	return r.carryOut(p, func() error { return r.write(plan, "Review the ACL again to see the remaining znodes.") })
}
