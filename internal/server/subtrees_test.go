// SPDX-License-Identifier: Apache-2.0

package server_test

import (
	"crypto/sha1"
	"encoding/base64"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"paddock/internal/config"
	"paddock/internal/server/access"
	"paddock/internal/test/consistency"
	"paddock/internal/test/servertest"
	"paddock/jute"
	"paddock/proto"
	"paddock/zk"
)

// entryOf returns the ACL entry of a user whose password is pw, or of anyone.
func entryOf(user string, perms int32) zk.ACL {
	if user == "anyone" {
		return zk.ACL{Perms: perms, Scheme: "world", ID: user}
	}
	hash := sha1.Sum([]byte(user + ":pw"))
	return zk.ACL{Perms: perms, Scheme: "digest", ID: user + ":" + base64.StdEncoding.EncodeToString(hash[:])}
}

func connectAs(t *testing.T, addr, user string) *zk.Client {
	c := servertest.Connect(t, addr)
	if user != "anyone" {
		must(t, c.AddAuth(t.Context(), "digest", []byte(user+":pw")))
	}
	return c
}

func subtreeOptions(listed string) servertest.Options {
	return servertest.Options{Settings: map[string]string{"acl.subtrees": listed, keeperKey: "true",
		"DigestAuthenticationProvider.superDigest": entryOf("super", 0).ID}}
}

func setSubtrees(t *testing.T, s *servertest.Server, listed string) {
	_, _, err := s.Local().Change(map[string]*string{"acl.subtrees": &listed}, config.Origin{})
	must(t, err)
}

// closeShop creates open znodes, and then leaves /shop to ann.
func closeShop(t *testing.T, addr string) (ann *zk.Client) {
	ann = connectAs(t, addr, "ann")
	for _, path := range []string{"/shop", "/shop/a", "/shop/a/hidden"} {
		mustCreate(t, ann, path)
	}
	_, err := ann.SetACL(t.Context(), "/shop", zk.CreatorAllACL, zk.AnyVersion)
	must(t, err)
	return ann
}

func TestSubtreesInAnEnsemble(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		e := servertest.NewEnsemble(t, "pppo", subtreeOptions("/*"))
		e.Start()
		ann, ctx := closeShop(t, e.Addr(e.Leader())), t.Context()
		for id := 1; id <= 4; id++ {
			_, err := ann.SetACL(ctx, "/shop", zk.OpenACL, zk.AnyVersion)
			must(t, err)
			bob := connectAs(t, e.Addr(id), "bob")
			watcher, err := bob.AddWatch(ctx, "/shop/a", zk.Persistent)
			must(t, err)
			bob.Async(ctx, zk.SetOp("/shop", nil, zk.AnyVersion))
			earlierRead := bob.Async(ctx, zk.GetOp("/shop/a")) // waits in the queue, so it may share the last read's view
			closing := bob.Async(ctx, zk.SetACLOp("/shop", []zk.ACL{entryOf("ann", zk.PermAll)}, zk.AnyVersion))
			write, read := bob.Async(ctx, zk.SetOp("/shop/a", nil, zk.AnyVersion)), bob.Async(ctx, zk.GetOp("/shop/a"))
			_, err = earlierRead.Wait()
			must(t, err)
			_, err = closing.Wait()
			must(t, err)
			for _, request := range []*zk.Future[zk.OpResult]{write, read} {
				if _, err := request.Wait(); !errors.Is(err, zk.ErrNoAuth) {
					t.Errorf("server %d, right behind the setACL: %v", id, err)
				}
			}
			_, err = ann.Multi(ctx, zk.SetOp("/shop/a", nil, zk.AnyVersion),
				zk.CreateOp("/shop/a/new", nil, zk.OpenACL, 0), zk.DeleteOp("/shop/a/new", zk.AnyVersion))
			must(t, err)
			must(t, bob.Sync(ctx, "/"))
			if events := eventsOf(watcher); len(events) > 0 {
				t.Errorf("server %d sent %v to a watch from before", id, events)
			}
			if _, _, err := bob.GetConfig(ctx); err != nil {
				t.Errorf("/* lists /zookeeper: %v", err)
			}
		}
	})
}

// responsesTo returns all frames that a new session without a login gets for its requests about path,
// without their xids and zxids. It calls change while the session has watches.
func responsesTo(t *testing.T, addr, path string, asKeeper bool, change func()) (frames []string) {
	conn, err := consistency.Open(mustDial(t, addr), proto.ConnectRequest{TimeOut: 30000})
	must(t, err)
	if asKeeper {
		_, err := conn.Call(proto.OpGetData, &proto.PathWatch{Path: proto.FeaturesPath})
		must(t, err)
	}
	watch, version, paths := &proto.PathWatch{Path: path, Watch: true}, &proto.PathVersion{Path: path}, []string{path}
	create, limit := &proto.Create{Path: path, ACL: consistency.OpenACL}, &proto.PathLimit{Path: path, Limit: 9}
	members := consistency.Multi{{Type: proto.OpGetData, Body: watch}, {Type: proto.OpGetChildren, Body: watch}}
	if asKeeper {
		members = append(members, consistency.MultiOp{Type: proto.OpExists, Body: watch})
	}
	send := func(op proto.OpCode, body jute.Record) {
		xid := conn.Send(op, body)
		must(t, conn.Flush())
		for f := (consistency.Frame{}); f.Xid != xid; {
			f, err = conn.Next()
			must(t, err)
			frames = append(frames, fmt.Sprintf("%v: %v %x", op, f.Err, f.Body))
		}
	}
	for _, op := range []proto.OpCode{proto.OpExists, proto.OpGetData, proto.OpGetChildren, proto.OpGetChildren2} {
		send(op, watch)
	}
	for _, op := range []proto.OpCode{proto.OpDelete, proto.OpCheckNotExists, proto.OpTryRemove} {
		send(op, version)
	}
	send(proto.OpGetACL, &proto.Path{Path: path})
	send(proto.OpGetAllChildrenNumber, &proto.Path{Path: path})
	send(proto.OpSetData, &proto.SetData{Path: path})
	send(proto.OpSetACL, &proto.SetACL{Path: path, ACL: consistency.OpenACL})
	send(proto.OpSetACL, &proto.SetACL{Path: path, ACL: []proto.ACL{{Scheme: "unknown"}}})
	send(proto.OpCreate, create)
	send(proto.OpCreateIfNotExists, create)
	send(proto.OpRemoveRecursive, limit)
	send(proto.OpListRecursive, limit)
	send(proto.OpMulti, consistency.Multi{{Type: proto.OpCheck, Body: version}})
	send(proto.OpMultiRead, members)
	if watches := wordOn(mustDial(t, addr), "wchs"); !strings.Contains(watches, "Total watches:0") {
		t.Errorf("a refused read of %s has set a watch: %s", path, watches)
	}
	send(proto.OpSetWatches, &proto.SetWatches{Data: paths, Exist: paths, Child: paths})
	change()
	send(proto.OpCheckWatches, &proto.PathType{Path: path, Type: proto.WatcherData})
	send(proto.OpRemoveWatches, &proto.PathType{Path: path, Type: proto.WatcherData})
	send(proto.OpRemoveWatches, &proto.PathType{Path: path, Type: proto.WatcherAny})
	return frames
}

func TestSubtreesHideWhetherAZnodeExists(t *testing.T) {
	for _, eager := range []string{"false", "true"} {
		runInBubble(t, "enableEagerACLCheck="+eager, func(t *testing.T) {
			opt := subtreeOptions("/shop")
			opt.Settings["enableEagerACLCheck"] = eager
			opt.Settings["multiRead.maxResponseBytes"] = "5" // must not reveal the size either
			e := servertest.NewEnsemble(t, "ppp", opt)
			e.Start()
			addr := e.Addr(e.Leader())
			ann := closeShop(t, addr)
			change := func() {
				_, err := ann.Set(t.Context(), "/shop/a/hidden", []byte("a secret"), zk.AnyVersion)
				must(t, err)
			}
			for _, asKeeper := range []bool{false, true} {
				want := responsesTo(t, addr, "/shop/a/hidden", asKeeper, change)
				for _, missing := range []string{"/shop/a/absent", "/shop/absent/x"} {
					if got := responsesTo(t, addr, missing, asKeeper, change); !slices.Equal(got, want) {
						t.Errorf("%s gets\n%q\nbut an existing znode\n%q", missing, got, want)
					}
				}
			}
		})
	}
}

// A delete needs a permission on the parent. So /shop guards it, although the child is listed itself.
func TestSubtreesGuardTheParentOfAListedZnode(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		e := servertest.NewEnsemble(t, "ppp", subtreeOptions("/shop,/shop/a/hidden"))
		e.Start()
		addr := e.Addr(e.Leader())
		ann := closeShop(t, addr)
		err := connectAs(t, addr, "bob").Delete(t.Context(), "/shop/a/hidden", zk.AnyVersion)
		if !errors.Is(err, zk.ErrNoAuth) {
			t.Errorf("a stranger's delete: got %v, want NoAuth", err)
		}
		must(t, ann.Delete(t.Context(), "/shop/a/hidden", zk.AnyVersion))
	})
}

func TestSubtreesChangeAtRunTime(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		s := servertest.Start(t, subtreeOptions(""))
		closeShop(t, s.Addr())
		bob := connectAs(t, s.Addr(), "bob")
		for _, listed := range []string{"", "/shop,/teams/*", ""} {
			setSubtrees(t, s, listed)
			isOn := listed != ""
			if _, _, err := bob.Get(t.Context(), "/shop/a"); errors.Is(err, zk.ErrNoAuth) != isOn {
				t.Errorf("with %q: %v", listed, err)
			}
			conf := wordOn(mustDial(t, s.Addr()), "conf")
			if strings.Contains(conf, "\nacl.subtrees="+listed+"\n") != isOn {
				t.Errorf("with %q, conf is\n%s", listed, conf)
			}
			shows := s.Local().Access().Shows(access.Caller{Connects: true}, false)
			if shows("/shop/a/hidden") == isOn {
				t.Errorf("with %q, the admin server shows the path: %t", listed, isOn)
			}
		}
	})
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
