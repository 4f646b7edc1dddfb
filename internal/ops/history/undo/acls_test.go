// SPDX-License-Identifier: Apache-2.0

package undo

import (
	"slices"
	"testing"

	"paddock/internal/ops/history/past"
	"paddock/internal/test/testnet"
	"paddock/zk"
)

func world(perms int32) []zk.ACL { return []zk.ACL{{Perms: perms, Scheme: "world", ID: "anyone"}} }

func setACL(path string, list []zk.ACL) zk.Op { return zk.SetACLOp(path, list, zk.AnyVersion) }

var (
	wrongACL = world(zk.PermAll &^ zk.PermCreate)
	otherACL = world(zk.PermAll &^ zk.PermDelete)
)

func (s *site) changedACLs(since past.Moment, authors ...*site) *Target {
	s.Helper()
	q := past.Query{Path: s.root, Since: since, Who: only(authors...)}
	target, err := Find(s.ctx, s.files(), q, Kinds{ACLs: true})
	s.must(err)
	return target
}

func (s *site) expectACL(path string, want []zk.ACL) {
	s.Helper()
	if got, _ := s.stored(path); !slices.Equal(got, want) {
		s.Errorf("%s has the ACL %v, want %v", path, got, want)
	}
}

func TestUndoOfACLs(t *testing.T) {
	onAnyServer(t, func(t *testing.T) {
		s := newSite(t)
		r, app := s.root, s.anonymous()
		want := map[string][]zk.ACL{
			"/written": zk.OpenACL, "/twice": zk.OpenACL, "/deleted": zk.OpenACL, "/copied": wrongACL,
			"/fixed": otherACL, "/between": otherACL, "/recreated": otherACL,
		}
		for name := range want {
			app.do(create(r+name, "old"))
		}
		app.do(ephemeral(r+"/lock"), create(r+"/job", ""))
		want["/lock"] = zk.OpenACL
		since := s.now()
		for name := range want {
			s.do(setACL(r+name, wrongACL))
		}
		s.do(setACL(r+"/job", wrongACL), setACL(r+"/twice", otherACL), remove(r+"/deleted"))
		app.do(set(r+"/written", "new"), remove(r+"/job"), setACL(r+"/fixed", otherACL), setACL(r+"/between", otherACL))
		app.do(remove(r+"/copied"), zk.CreateOp(r+"/copied", nil, wrongACL, 0))
		app.do(remove(r+"/recreated"), zk.CreateOp(r+"/recreated", nil, otherACL, 0))
		s.do(setACL(r+"/between", wrongACL))

		stay := []string{left(InPart, r+"/between"), left(ACLChanged, r+"/copied"), left(DeletedLater, r+"/deleted"),
			left(ACLChanged, r+"/fixed"), left(DeletedLater, r+"/job"), left(ACLChanged, r+"/recreated")}
		s.apply(s.changedACLs(since, s), Options{}, append(stay, warnReopened)...)
		delete(want, "/deleted")
		for name, list := range want {
			s.expectACL(r+name, list)
		}
		s.expect(r+"/written", "new", 1)
		s.expectChildren(r, "between", "copied", "fixed", "lock", "recreated", "twice", "written")

		s.apply(s.changedACLs(since, s), Options{}, stay...)
	})
}

func TestUndoOfAnACLAndAValue(t *testing.T) {
	onAnyServer(t, func(t *testing.T) {
		s := newSite(t)
		q := past.Query{Path: s.root, Since: s.now()}
		s.do(setACL(s.root, own(zk.PermAll)), set(s.root, "wrong"))
		target, err := Find(s.ctx, s.files(), q, Kinds{Values: true, ACLs: true})
		s.must(err)
		_, err = NewPlan(s.ctx, s.session(s.connect("")), target, Options{})
		s.expectError(err, "log in as")

		s.apply(target, Options{}, warnReopened+": "+s.root)
		s.expect(s.root, "", 2)
		s.expectACL(s.root, zk.OpenACL)
	})
}

func TestUndoOfACLsSkipsZnodesThatVanish(t *testing.T) {
	onAnyServer(t, func(t *testing.T) {
		s := newSite(t)
		r, since := s.root, s.now()
		s.do(create(r+"/a", ""))
		for _, name := range []string{"/a/job", "/b", "/c"} {
			s.do(create(r+name, ""), setACL(r+name, wrongACL))
		}
		target := s.changedACLs(since)
		s.do(remove(r+"/a/job"), remove(r+"/a"))
		p := s.plan(target, Options{})
		s.do(remove(r + "/b"))
		s.must(p.Apply(s.ctx))
		s.expectChildren(r, "c")
		s.expectACL(r+"/c", zk.OpenACL)
	})
}

func TestRollbackWarnsOfEphemeralACLs(t *testing.T) {
	onAnyServer(t, func(t *testing.T) {
		s := newSite(t)
		r := s.root
		s.do(ephemeral(r+"/a"), setACL(r+"/a", otherACL), ephemeral(r+"/b"))
		before := s.now()
		s.do(setACL(r+"/b", wrongACL), ephemeral(r+"/c"), setACL(r+"/c", wrongACL), ephemeral(r+"/d"))
		s.apply(s.at(r, before), Options{}, warnEphemeralACL+": "+r+"/b and 1 more")
	})
}

func TestUndoOfSystemACLs(t *testing.T) {
	for name, kinds := range map[string]Kinds{"alone": {ACLs: true}, "with values": {ACLs: true, Values: true}} {
		t.Run(name, func(t *testing.T) {
			testnet.Bubble(t, func(t *testing.T) {
				s := newPrivateSite(t, map[string]string{"skipACL": "yes"})
				s.do(create("/zookeeper/kept", "old"), create("/zookeeper/gone", ""))
				then := s.now()
				q := past.Query{Path: "/", Since: then}
				want := map[string][]zk.ACL{"/": zk.OpenACL, "/zookeeper": zk.OpenACL, "/zookeeper/kept": zk.OpenACL,
					"/zookeeper/quota": zk.OpenACL, "/zookeeper/config": world(zk.PermRead)}
				for path := range want {
					s.do(setACL(path, wrongACL))
				}
				s.do(set("/zookeeper/kept", "new"), remove("/zookeeper/gone"))
				s.apply(s.at("/", then), Options{}, warnSystemACL, warnReopened)

				target, err := Find(s.ctx, s.files(), q, kinds)
				s.must(err)
				s.apply(target, Options{}, warnReopened)
				for path, list := range want {
					s.expectACL(path, list)
				}
				s.expect("/zookeeper/kept", "new", 1)
				s.expectChildren("/zookeeper", "config", "kept", "quota")
			})
		})
	}
}

func TestUndoOfACLsNeedsNoReadPermission(t *testing.T) {
	onAnyServer(t, func(t *testing.T) {
		s := newSite(t)
		since := s.now()
		s.do(setACL(s.root, world(zk.PermAdmin)))
		s.apply(s.changedACLs(since), Options{}, warnReopened)
		s.expectACL(s.root, zk.OpenACL)
	})
}
