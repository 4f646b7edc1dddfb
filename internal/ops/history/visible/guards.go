// SPDX-License-Identifier: Apache-2.0

package visible

import (
	"iter"
	"slices"
	"strings"

	"paddock/internal/data/change"
	"paddock/internal/ops/history/past"
	"paddock/zk"
)

// guards are the ACLs that a change lay behind at its time. Lists and streams judge any session by them, without a tree.
type guards []guard

// A guard is the ACL of a change's znode or of an ancestor, if not everybody could read that znode.
type guard struct {
	path     string
	list     []zk.ACL
	replaced bool // the change is the setACL that has replaced this list
}

// applyChange applies c to acls, and returns the guards of c.
func applyChange(acls *past.ACLs, c change.Change) (all guards) {
	if list, restricted := acls.Restricted(c.Path); restricted && c.Op == change.SetACL {
		all = append(all, guard{c.Path, list, true})
	}
	if c.Op == change.Delete { // it is judged by the last ACL of its znode
		defer acls.Apply(c)
	} else {
		acls.Apply(c)
	}
	for at := range upwards(c.Path) {
		if list, restricted := acls.Restricted(at); restricted {
			all = append(all, guard{at, list, false})
		}
	}
	return all
}

// A sight says what a session learns of a change.
type sight int

const (
	hidden   sight = iota
	opened         // only that it may read the znode from now on; a list would also tell who has set the ACL
	readable       // all of it
)

// couldRead judges a change by the ACLs of its time: those of its znode, of the znodes between it and root,
// and of the listed znode above root.
func (r *Reader) couldRead(root string, all guards) sight {
	top := r.top(root)
	refusing := func(replaced bool) bool {
		return slices.ContainsFunc(all, func(g guard) bool {
			applies := len(g.path) >= len(root) || g.path == top
			return g.replaced == replaced && applies && !r.allows(g.list)
		})
	}
	switch {
	case refusing(false):
		return hidden
	case refusing(true):
		return opened
	}
	return readable
}

// upwards returns path and its ancestors. Unlike line, it allocates nothing.
func upwards(path string) iter.Seq[string] {
	return func(yield func(string) bool) {
		for yield(path) && len(path) > 1 {
			path = path[:max(1, strings.LastIndexByte(path, '/'))]
		}
	}
}
