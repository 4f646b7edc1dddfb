// SPDX-License-Identifier: Apache-2.0

package access

import (
	"sort"
	"strings"

	"paddock/internal/data/tree"
	"paddock/proto"
)

// Shows returns a function that reports whether c may see a path in a list of watches or of
// ephemeral znodes. asWord says that the whitelist allows a four-letter word with the same list.
// A word needs a connection, but no identity.
func (r Rule) Shows(c Caller, asWord bool) func(path string) bool {
	if r.Check(c, Operator) == nil || asWord && c.Connects {
		return func(string) bool { return true }
	}
	if !r.admits(c) {
		return func(string) bool { return false }
	}
	return func(path string) bool {
		v, ok := view(r.Tree) // one for each path, so that writes go on
		if !ok {
			return false
		}
		ancestor := nearestAncestor(v, path)
		guard, list := r.Authority.Guard(v.Path(ancestor), v.ACLAt), v.ACL(ancestor)
		v.Close()
		return guard.Allows(list, proto.PermRead, c.Client)
	}
}

// nearestAncestor returns the deepest znode above path, or else the root. A client may watch any
// text, also a megabyte of slashes, so the search halves the path.
func nearestAncestor(v tree.View, path string) tree.Ref {
	above := func(end int) tree.Ref { return v.Find(path[:max(0, strings.LastIndexByte(path[:end], '/'))]) }
	if parent := above(len(path)); parent != 0 {
		return parent
	}
	return above(sort.Search(len(path), func(end int) bool { return above(end) == 0 }) - 1)
}
