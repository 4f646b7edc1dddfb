// SPDX-License-Identifier: Apache-2.0

package undo

import (
	"testing"

	"paddock/internal/ops/history/past"
	"paddock/internal/test/testnet"
	"paddock/zk"
)

func (s *site) selected(q past.Query, kinds Kinds) *Target {
	s.Helper()
	target, err := Find(s.ctx, s.files(), q, kinds)
	s.must(err)
	return target
}

func TestCreatedParentWaitsWithAnExposedChild(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s := newPrivateSite(t, map[string]string{"acl.subtrees": "/undo-0000000000/dir"})
		dir, child := s.root+"/dir", s.root+"/dir/child"
		s.do(zk.CreateOp(dir, nil, own(zk.PermAll), 0), create(child, "secret"))
		q, colleague := past.Query{Path: s.root, Since: s.now(), Who: only(s)}, s.anonymous()
		s.do(remove(child))
		colleague.do(remove(dir))
		s.do(create(dir, ""))
		for range 2 {
			s.apply(s.selected(q, Kinds{Creates: true}), Options{}, left(ChildStays, dir), left(Exposed, child))
		}
		s.expectChildren(dir)
	})
}

// A change of the parent's ACL after the child's deletion, as by an interrupted run, does not show who had closed it.
func TestReopenedParentDoesNotHoldItsChildBack(t *testing.T) {
	onAnyServer(t, func(t *testing.T) {
		s := newSite(t)
		dir, child := s.root+"/dir", s.root+"/dir/child"
		s.do(create(dir, ""), create(child, "public"))
		q, colleague := past.Query{Path: s.root, Since: s.now(), Who: only(s)}, s.anonymous()
		_, err := s.c.Multi(s.ctx, remove(child), remove(dir),
			zk.CreateOp(dir, nil, own(zk.PermAll), 0), create(child, "last"), remove(child), remove(dir))
		s.must(err)
		s.do(create(dir, ""), remove(dir))
		colleague.do(zk.CreateOp(dir, []byte{}, otherACL, 0), setACL(dir, zk.OpenACL))
		s.apply(s.selected(q, Kinds{ACLs: true, Creates: true}), Options{})
		s.expect(child, "last", 0)
	})
}

// The reverted ACL is open again, but a value that a colleague wrote while it was closed has never been public.
func TestValueWrittenWhileClosedIsNotPublished(t *testing.T) {
	onAnyServer(t, func(t *testing.T) {
		s := newSite(t)
		db, colleague := s.root+"/db", s.anonymous()
		closed := []zk.ACL{{Perms: zk.PermAll, Scheme: "ip", ID: "127.0.0.1"}, own(zk.PermAll)[0]}
		s.do(create(db, "public"))
		q := past.Query{Path: s.root, Since: s.now(), Who: only(s)}
		s.do(setACL(db, closed))
		colleague.do(set(db, "secret"))
		s.do(set(db, "last"))
		s.apply(s.selected(q, Kinds{Values: true, ACLs: true}), Options{}, left(Exposed, db), warnReopened)
		s.expect(db, "last", 2)
	})
}
