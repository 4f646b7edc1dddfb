// SPDX-License-Identifier: Apache-2.0

package undo

import (
	"context"
	"errors"
	"slices"
	"testing"

	"paddock/internal/ops/history/past"
	"paddock/internal/ops/progress"
	"paddock/internal/security/acl"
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

func TestRestoringWithdrawnAccessNeedsConsent(t *testing.T) {
	bob := zk.ACL{Perms: zk.PermRead, Scheme: "digest", ID: "bob:" + acl.DigestHashes([]byte("bob:pw"))[0]}
	withBob := append(own(zk.PermAll), bob)
	for name, tt := range map[string]struct {
		listed           string
		then, now, child []zk.ACL
		want             bool
	}{
		"closed since":          {"", zk.OpenACL, own(zk.PermAll), zk.OpenACL, true},
		"and listed":            {"/shop", zk.OpenACL, own(zk.PermAll), zk.OpenACL, false},
		"a closed child":        {"", zk.OpenACL, own(zk.PermAll), own(zk.PermAll), false},
		"a revoked login":       {"", withBob, own(zk.PermAll), withBob, true},
		"no digest remains":     {"", withBob, []zk.ACL{{Perms: zk.PermAll, Scheme: "ip", ID: "127.0.0.1"}}, withBob, true},
		"the hashes are hidden": {"", withBob, append(own(zk.PermAll&^zk.PermAdmin), bob), []zk.ACL{bob}, false},
		"no change":             {"", own(zk.PermAll), own(zk.PermAll), zk.OpenACL, false},
	} {
		testnet.Bubble(t, func(t *testing.T) {
			s := newPrivateSite(t, map[string]string{"acl.subtrees": tt.listed}).knowing(ann...)
			s.do(zk.CreateOp("/shop", nil, tt.then, 0), zk.CreateOp("/shop/db", nil, tt.child, 0))
			since := s.now()
			s.do(remove("/shop/db"), setACL("/shop", tt.now))
			if p := s.plan(s.deleted("/shop/db", since), Options{}); (p.Concerns != nil) != tt.want {
				t.Errorf("%s: the concerns are %v", name, p.Concerns)
			}
		})
	}
}

// The mistake has replaced the reader bob by cat, in the ACL of the znode or in that of its listed parent.
func TestOnlyCommonReadersHaveAccessWhileValuesReturn(t *testing.T) {
	reader := func(name string) []zk.ACL {
		id := name + ":" + acl.DigestHashes([]byte(name + ":pw"))[0]
		return append(own(zk.PermAll), zk.ACL{Perms: zk.PermRead, Scheme: "digest", ID: id})
	}
	for _, at := range []string{"/shop", "/shop/db"} {
		testnet.Bubble(t, func(t *testing.T) {
			s := newPrivateSite(t, map[string]string{"acl.subtrees": "/shop"}).knowing(ann...)
			s.do(create("/shop", ""), create("/shop/db", "bob's"), setACL(at, reader("bob")))
			want, _ := s.stored(at)
			since := s.now()
			s.do(setACL(at, reader("cat")), set("/shop/db", "cat's"))
			find := func() *Target {
				q := past.Query{Path: "/shop", Since: since, Who: only(s)}
				target, err := Find(s.ctx, s.files(), q, Kinds{Values: true, ACLs: true})
				s.must(err)
				return target
			}

			operator := *s // another session, so that its writes are not selected
			operator.c = s.connect(ann[0])
			ctx, stop := context.WithCancel(s.ctx)
			defer stop()
			operator.plan(find(), Options{}).Plan.Apply(ctx, stopAtFirstWrite{progress.None, stop})
			s.expect("/shop/db", "cat's", 1)
			for _, login := range []string{"bob:pw", "cat:pw"} {
				if _, _, err := s.connect(login).Get(s.ctx, "/shop/db"); !errors.Is(err, zk.ErrNoAuth) {
					t.Errorf("%s: %s reads between the writes: %v", at, login, err)
				}
			}
			operator.apply(find(), Options{})
			s.expect("/shop/db", "bob's", 2)
			s.expectACL(at, want)
		})
	}
}

func TestUndoOfAddressesNeedsNoLogin(t *testing.T) {
	for _, interrupted := range []bool{false, true} {
		testnet.Bubble(t, func(t *testing.T) {
			s := newPrivateSite(t, nil).anonymous()
			reader := func(address string) []zk.ACL {
				owner := zk.ACL{Perms: zk.PermAll, Scheme: "ip", ID: "127.0.0.1"}
				return []zk.ACL{owner, {Perms: zk.PermRead, Scheme: "ip", ID: address}}
			}
			s.do(zk.CreateOp("/w", []byte("v1"), reader("192.0.2.1"), 0))
			q := past.Query{Path: "/w", Since: s.now(), Who: only(s)}
			s.do(setACL("/w", reader("192.0.2.2")), set("/w", "v2"))

			operator, kinds := s.anonymous(), Kinds{Values: true, ACLs: true}
			if interrupted {
				ctx, stop := context.WithCancel(s.ctx)
				defer stop()
				operator.plan(s.selected(q, kinds), Options{}).Plan.Apply(ctx, stopAtFirstWrite{progress.None, stop})
				s.expect("/w", "v2", 1)
				list, _ := s.stored("/w")
				if slices.ContainsFunc(list, func(e zk.ACL) bool { return e.ID != "127.0.0.1" && e.Perms != 0 }) {
					t.Errorf("between the writes, the ACL is %v", list)
				}
			}
			operator.apply(s.selected(q, kinds), Options{})
			s.expect("/w", "v1", 2)
			s.expectACL("/w", reader("192.0.2.1"))
		})
	}
}

// Only /shop protected the open /shop/db. It was opened after /shop/db had got a closed ACL of its own.
func TestUndoLeavesAnACLWhoseGuardIsOpenNow(t *testing.T) {
	for _, deleted := range []bool{false, true} {
		testnet.Bubble(t, func(t *testing.T) {
			s := newPrivateSite(t, map[string]string{"acl.subtrees": "/shop"}).knowing(ann...)
			s.do(create("/shop", ""), setACL("/shop", own(zk.PermAll)), create("/shop/db", "secret"))
			since := s.now()
			s.do(setACL("/shop/db", own(zk.PermAll)), setACL("/shop", zk.OpenACL))
			if deleted {
				s.do(remove("/shop/db"))
			}
			find := func() *Target {
				q := past.Query{Path: "/shop/db", Since: since}
				target, err := Find(s.ctx, s.files(), q, Kinds{Values: true, ACLs: true})
				s.must(err)
				return target
			}
			p := s.plan(find(), Options{})
			want := []Left{{"/shop/db", Exposed, "/shop", "close the ACL of /shop, and undo again"}}
			if !slices.Equal(p.Left(), want) || p.Summary().Total() > 0 {
				t.Errorf("deleted %t: the plan has %v, and leaves %v", deleted, p.Summary(), p.Left())
			}
			s.do(setACL("/shop", own(zk.PermAll)))
			s.must(s.plan(find(), Options{}).Apply(s.ctx))
			s.expectACL("/shop/db", zk.OpenACL)
		})
	}
}

func TestRefusalShowsNoACLFromTheFiles(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s := newPrivateSite(t, nil)
		s.do(create("/shop", ""), create("/shop/db", ""), setACL("/shop", own(zk.PermAll)))
		since := s.now()
		s.do(remove("/shop/db"))
		_, err := NewPlan(s.ctx, s.session(s.connect("bob:pw")), s.deleted("/shop/db", since), Options{})
		s.expectError(err, "the ACL of /shop (unreadable)")
	})
}
