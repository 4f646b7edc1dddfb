// SPDX-License-Identifier: Apache-2.0

package undo

import (
	"testing"

	"paddock/internal/ops/history/past"
)

// The search does not decode the transactions outside its subtree, but they still count.
func TestChangesOutsideTheSubtree(t *testing.T) {
	onAnyServer(t, func(t *testing.T) {
		s := newSite(t)
		parent, beside := s.root+"/parent", s.root+"/beside"
		s.do(create(parent, ""), create(parent+"/a", ""), create(beside, ""))
		s.do(set(beside, "first"))
		first := s.c.LastZxid()
		s.do(remove(s.do(numbered(parent)).Path), remove(parent+"/a"), remove(parent), set(beside, "last"))

		target := s.deleted(parent+"/a", past.AtZxid(first))
		if since, until := target.Range(); since != first || until != s.c.LastZxid() {
			t.Errorf("the range is %s to %s, want %s to %s", since, until, first, s.c.LastZxid())
		}
		s.apply(target, Options{})
		if next := s.do(numbered(parent)).Path; next < parent+"/n-0000000002" {
			t.Errorf("the next sequential znode is %s", next)
		}
	})
}
