// SPDX-License-Identifier: Apache-2.0

package browse

import (
	"net/http"
	"slices"
	"strings"

	"paddock/internal/ops/znodes/value"
	"paddock/internal/ops/znodes/znode"
	"paddock/internal/security/acl"
	"paddock/internal/web/console/api"
	"paddock/zk"
)

type aclEdit struct {
	basis
	Version *int32         `json:"aclVersion"`
	ACL     []api.ACLEntry `json:"acl"`
	Force   bool           `json:"force"`
}

const lockOut = "Your credentials may not let you read this znode or change its ACL again."

func saveACL(r request, b *aclEdit) error {
	list, err := api.ParseACL(b.ACL)
	if err != nil {
		return err
	}
	before, stat, err := r.client.GetACL(r.Context(), b.Path)
	if err != nil {
		return err
	}
	if err := b.check(stat, stat.Aversion, b.Version); err != nil {
		return err
	}
	if err := r.fits(b.Path, nil, list); err != nil {
		return err
	}
	answer := saved{Diff: compareACLs(before, list)}
	if !answer.Diff.Same && !r.keepsControl(list) {
		answer.Warning = lockOut
	}
	switch {
	case b.DryRun || answer.Diff.Same:
	case answer.Warning != "" && !b.Force:
		return api.Errorf(http.StatusConflict, "LockOut", "the ACL may lock you out of %s", b.Path).WithHint("Add your credentials, or force the change.")
	default:
		if stat, err = r.client.SetACL(r.Context(), b.Path, list, stat.Aversion); err != nil {
			return err
		}
	}
	answer.Stat = znode.StatOf(stat)
	return r.JSON(answer)
}

// keepsControl reports whether the session is sure to read a znode with list, and to change that.
func (r request) keepsControl(list []zk.ACL) bool {
	rights, _ := r.Ensemble.Rights(r.Context(), r.client, r.Digests()) // after an error they are those of everybody
	perms := int32(zk.PermRead | zk.PermAdmin)
	for _, a := range list {
		if a.Scheme == acl.Auth && rights.LoggedIn() {
			perms &^= a.Perms
		}
	}
	return rights.Allow(list, perms)
}

func compareACLs(a, b []zk.ACL) value.Diff {
	lines := value.CompareLines(aclText(znode.ACLOf(a)), aclText(znode.ACLOf(b)))
	return value.Diff{Same: slices.Equal(a, b), Lines: lines}
}

func aclText(list []znode.ACL) string {
	var lines strings.Builder
	for _, entry := range list {
		lines.WriteString(entry.Scheme + ":" + entry.ID + ":" + entry.Perms + "\n")
	}
	return lines.String()
}
