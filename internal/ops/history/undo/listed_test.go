// SPDX-License-Identifier: Apache-2.0

package undo

import (
	"errors"
	"slices"
	"testing"

	"paddock/internal/test/testnet"
	"paddock/zk"
)

func TestUndoOfAListedZnode(t *testing.T) {
	for _, perms := range []int32{zk.PermRead, zk.PermRead | zk.PermCreate, zk.PermAll &^ zk.PermAdmin} {
		testnet.Bubble(t, func(t *testing.T) {
			s := newPrivateSite(t, map[string]string{"acl.subtrees": "/shop"})
			shared := append(own(zk.PermAll), zk.ACL{Perms: perms, Scheme: "world", ID: "anyone"})
			s.do(zk.CreateOp("/shop", nil, shared, 0), create("/shop/open", ""), set("/shop/open", "v"),
				zk.CreateOp("/shop/open/own", nil, own(zk.PermAll), 0), create("/shop/open/own/x", ""))
			before, since := s.read("/shop"), s.now()
			s.must(s.c.DeleteAll(s.ctx, "/shop"))

			p, err := NewPlan(s.ctx, s.knowing("ops:pw").session(s.connect("ops:pw")), s.deleted("/shop", since), Options{})
			s.must(err)
			s.must(p.Apply(s.ctx))
			after := s.read("/shop")
			for path, z := range before {
				if !slices.Equal(after[path].ACL, z.ACL) {
					t.Errorf("permissions %d: %s has %v, want %v", perms, path, after[path].ACL, z.ACL)
				}
			}
		})
	}
}

// The server refuses the missing znode too, which must not pass for one that exists.
func TestUndoBelowAListedZnodeThatRefusesTheSession(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s := newPrivateSite(t, map[string]string{"acl.subtrees": "/shop"})
		s.do(zk.CreateOp("/shop", nil, own(zk.PermAll), 0), create("/shop/a", ""))
		since := s.now()
		s.do(remove("/shop/a"))
		_, err := NewPlan(s.ctx, s.session(s.connect("ops:pw")), s.deleted("/shop", since), Options{})
		if !errors.Is(err, zk.ErrNoAuth) {
			t.Errorf("got %v, want a refusal", err)
		}
	})
}

func TestRollbackWarnsOnlyIfItOpensAZnode(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s := newPrivateSite(t, map[string]string{"acl.subtrees": "/shop"})
		s.do(create("/shop", ""), create("/shop/a", ""))
		open := s.now()
		s.do(setACL("/shop", own(zk.PermAll)))
		closed := s.now()
		s.apply(s.at("/shop", open), Options{}, warnReopened+": /shop")
		s.apply(s.at("/shop", closed), Options{})
	})
}
