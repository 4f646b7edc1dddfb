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

// Restrict drops the znodes at or below the root that allow refuses, and all below them. It
// reports whether it has dropped any, and returns ErrNothingDeleted if it has dropped all.
func (t *Target) Restrict(allow func(path string, acl []zk.ACL) bool) (dropped bool, err error) {
	paths := slices.Sorted(maps.Keys(t.znodes)) // parents come first
	for _, at := range paths {
		refuses := func(list []zk.ACL) bool { return !allow(at, list) }
		if tree.Contains(t.root, at) && (t.znodes[path.Dir(at)] == nil || slices.ContainsFunc(t.znodes[at].acls(), refuses)) {
			delete(t.znodes, at)
			dropped = true
		}
	}
	needed := map[string]bool{}
	for _, at := range slices.Backward(paths) {
		if z := t.znodes[at]; z != nil && (!z.parentOnly || needed[at]) {
			needed[path.Dir(at)] = true
		} else {
			delete(t.znodes, at)
		}
	}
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
	t.pruneChanges()
	maps.DeleteFunc(t.changes, hidden)
	maps.DeleteFunc(t.lost, hidden)
	if len(t.znodes) == 0 {
		return dropped, ErrNothingDeleted
	}
	return dropped, nil
}

// acls returns the ACLs that have guarded the data of w. An old value may be a secret, though its znode is open now.
func (w *wanted) acls() [][]zk.ACL {
	lists := [][]zk.ACL{w.acl}
	if w.edit != nil {
		lists = append(lists, w.edit.acls...)
	}
	return lists
}

// Below makes t fit a session with a chroot, which must contain its root.
func (t *Target) Below(chroot string) {
	all := t.znodes
	t.chroot, t.root, t.znodes = chroot, relative(chroot, t.root), map[string]*wanted{}
	for at, z := range all {
		if tree.Contains(chroot, at) {
			z.path = relative(chroot, at)
			t.znodes[z.path] = z
		}
	}
}

func relative(chroot, at string) string { return cmp.Or(strings.TrimPrefix(at, chroot), "/") }
