// SPDX-License-Identifier: Apache-2.0

package undo

import (
	"cmp"
	"maps"
	"path"
	"slices"
	"strings"

	"paddock/internal/data/tree"
	"paddock/zk"
)

// Restrict drops the records at or below the root that allow refuses, and all below them. It
// reports whether it has dropped any, and returns ErrNothingDeleted if it has dropped all.
func (t *Target) Restrict(allow func(path string, acl []zk.ACL) bool) (dropped bool, err error) {
	refused := map[string]bool{}
	for _, r := range t.records { // parents come first
		// An old value may be a secret, though its znode is open now.
		states := []*znode{r.value.first, r.value.before, r.deleted, r.then}
		if r.deleted == nil || r.replaced {
			states = append(states, r.known)
		}
		refuses := func(z *znode) bool { return z != nil && !allow(r.path, z.acl) }
		if tree.Contains(t.root, r.path) && (refused[path.Dir(r.path)] || slices.ContainsFunc(states, refuses)) {
			refused[r.path] = true
		}
	}
	needed := map[string]bool{}
	for _, r := range slices.Backward(t.records) {
		if !refused[r.path] && (needed[r.path] || r.isSelected(t.kinds.at(r.path))) {
			needed[r.path], needed[path.Dir(r.path)] = true, true
		}
	}
	t.records = slices.DeleteFunc(t.records, func(r *record) bool { return !needed[r.path] })
	hidden := func(key sessionPath, n *tally) bool {
		return slices.ContainsFunc(n.access, func(a access) bool {
			for z := a.parent; z != nil && tree.Contains(t.root, z.path); z = z.parent {
				if !allow(z.path, z.acl) {
					return true
				}
			}
			return !allow(key.path, a.acl)
		})
	}
	maps.DeleteFunc(t.changes, func(key sessionPath, n *tally) bool { return !needed[key.path] || hidden(key, n) })
	maps.DeleteFunc(t.lost, hidden)
	maps.DeleteFunc(t.stillLost, func(key sessionPath, _ bool) bool { return t.lost[key] == nil })
	t.notes = t.publicNotes // they are about changes outside the selection, which allow has not seen
	if len(t.records) == 0 {
		err = ErrNothingDeleted
	}
	return len(refused) > 0, err
}

// Below makes t fit a session with a chroot, which must contain its root.
func (t *Target) Below(chroot string) { t.chroot = chroot }

func relative(chroot, at string) string { return cmp.Or(strings.TrimPrefix(at, chroot), "/") }
