// SPDX-License-Identifier: Apache-2.0

package undo

import (
	"testing"

	"paddock/internal/ops/history/past"
	"paddock/internal/test/testnet"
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

// Without its list of paths, the end of a session stands for the ephemeral znodes that the search has seen.
func TestReleasedLockIsNotDeletedAgain(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s := newPrivateSite(t, map[string]string{"closeSessionTxn.enabled": "false"})
		a, lock, holder := s.root+"/a", s.root+"/lock", s.anonymous()
		s.do(create(a, ""))
		since := s.now()
		holder.do(ephemeral(lock), remove(lock))
		s.do(remove(a))
		s.must(holder.c.Close())
		if _, until := s.deleted(a, since).Range(); until != s.c.LastZxid() {
			t.Errorf("the range ends at %s, want %s", until, s.c.LastZxid())
		}
	})
}
