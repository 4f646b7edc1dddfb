// SPDX-License-Identifier: Apache-2.0

package visible_test

import (
	"context"
	"errors"
	"maps"
	"slices"
	"testing"
	"time"

	"paddock/internal/ops/history/past"
	"paddock/internal/ops/history/undo"
	"paddock/internal/ops/history/visible"
	"paddock/internal/ops/probe/words"
	"paddock/internal/ops/znodes/dial"
	"paddock/internal/ops/znodes/subtree"
	"paddock/internal/security/acl"
	"paddock/internal/test/testnet"
	"paddock/proto"
	"paddock/zk"
	"paddock/zktest"
)

func TestPastBelowAListedZnode(t *testing.T) {
	open, closed := zk.OpenACL, zk.CreatorAllACL
	for name, tc := range map[string]struct {
		atCreate, atWrite, atEnd []zk.ACL // of /shop; nil sets none
		deleted                  bool
		shown                    bool
	}{
		"open":                          {atCreate: open, shown: true},
		"open, then deleted":            {atCreate: open, deleted: true, shown: true},
		"closed":                        {atCreate: closed},
		"closed, then deleted":          {atCreate: closed, deleted: true},
		"closed, then opened":           {atCreate: closed, atEnd: open},
		"closed for a while":            {atCreate: open, atWrite: closed, atEnd: open, deleted: true},
		"closed later":                  {atCreate: open, atEnd: closed},
		"closed later and then deleted": {atCreate: open, atEnd: closed, deleted: true},
	} {
		t.Run(name, func(t *testing.T) {
			testnet.Bubble(t, func(t *testing.T) {
				server := zktest.Start(t, zktest.WithTempDir(), zktest.WithSetting("acl.subtrees", "/*"))
				ann, ctx := server.Connect(), t.Context()
				must(t, ann.AddAuth(ctx, "digest", []byte("ann:secret")))
				setACL := func(list []zk.ACL) {
					if list != nil {
						_, err := ann.SetACL(ctx, "/shop", list, zk.AnyVersion)
						must(t, err)
					}
				}
				since := create(t, ann, "/mark", "")
				_, err := ann.Create(ctx, "/shop", nil, tc.atCreate, 0)
				must(t, err)
				setACL(tc.atWrite)
				written := create(t, ann, "/shop/a", "secret")
				must(t, ann.Delete(ctx, "/shop/a", zk.AnyVersion))
				setACL(tc.atEnd)
				if tc.deleted {
					must(t, ann.Delete(ctx, "/shop", zk.AnyVersion))
				}
				story := pastStory{server.DataDir(), since, written, ann.LastZxid(), "/shop", []string{"/*"}}

				for way, shown := range story.waysToSee(t, server.Connect(), subtree.Rights{}) {
					if shown != tc.shown {
						t.Errorf("%s shows a stranger the past: %t", way, shown)
					}
				}
				ways := story.waysToSee(t, ann, subtree.KnownRights([]string{"ann:secret"}))
				if slices.Contains(slices.Collect(maps.Values(ways)), false) {
					t.Errorf("the application sees its past only in %v", ways)
				}
			})
		})
	}
}

func TestPastOfASharedSubtree(t *testing.T) {
	for sharing, shown := range map[string]bool{"first": true, "by setACL": false, "by recreation": false} {
		t.Run(sharing, func(t *testing.T) {
			testnet.Bubble(t, func(t *testing.T) {
				const top = "/shop/public"
				subtrees := []string{"/*", top}
				server := zktest.Start(t, zktest.WithTempDir(), zktest.WithSetting("acl.subtrees", "/*,"+top))
				ann, ctx := server.Connect(), t.Context()
				must(t, ann.AddAuth(ctx, "digest", []byte("ann:secret")))
				_, err := ann.Create(ctx, "/shop", nil, zk.CreatorAllACL, 0)
				must(t, err)
				since := create(t, ann, top, "")
				written := create(t, ann, top+"/a", "secret")
				must(t, ann.Delete(ctx, top+"/a", zk.AnyVersion))
				switch sharing {
				case "by setACL":
					_, err = ann.SetACL(ctx, top, slices.Concat(zk.CreatorAllACL, zk.ReadACL), zk.AnyVersion)
					must(t, err)
				case "by recreation":
					must(t, ann.Delete(ctx, top, zk.AnyVersion))
					create(t, ann, top, "")
				}
				story := pastStory{server.DataDir(), since, written, ann.LastZxid(), top, subtrees}

				for way, seen := range story.waysToSee(t, server.Connect(), subtree.Rights{}) {
					if seen != shown {
						t.Errorf("%s shows a stranger the past: %t", way, seen)
					}
				}
				ways := story.waysToSee(t, ann, subtree.KnownRights([]string{"ann:secret"}))
				if slices.Contains(slices.Collect(maps.Values(ways)), false) {
					t.Errorf("the application sees its past only in %v", ways)
				}
			})
		})
	}
}

// An undo also recreates the deleted parents of its root, with their values.
func TestUndoOfAParentBelowAListedZnode(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		server := zktest.Start(t, zktest.WithTempDir())
		ann, ctx := server.Connect(), t.Context()
		must(t, ann.AddAuth(ctx, "digest", []byte("ann:secret")))
		_, err := ann.Create(ctx, "/shop", nil, zk.CreatorAllACL, 0)
		must(t, err)
		create(t, ann, "/shop/a", "secret")
		since := create(t, ann, "/shop/a/public", "")
		must(t, ann.DeleteAll(ctx, "/shop/a"))
		_, err = ann.SetACL(ctx, "/shop", []zk.ACL{{Perms: zk.PermAll, Scheme: "ip", ID: "127.0.0.1"}}, zk.AnyVersion)
		must(t, err)
		files, err := past.Locate(server.DataDir())
		must(t, err)
		r := new(visible.Archive).Reader(files, siteOf(t, server.Connect(), subtree.Rights{}))
		r.Subtrees = acl.NewSubtrees([]string{"/*", "/shop/a/public"})
		_, err = r.Undo(ctx, past.Query{Path: "/shop/a/public", Since: past.AtZxid(since)}, undo.Kinds{}, false)
		if !errors.Is(err, zk.ErrNoAuth) {
			t.Errorf("got %v, want a refusal", err)
		}
	})
}

// A pastStory is the files in which the child a of the listed znode top was written and deleted.
type pastStory struct {
	dir                 string
	since, written, end proto.Zxid
	top                 string
	subtrees            []string
}

// waysToSee reports for each way whether it tells the session anything about the znodes below s.top.
func (s pastStory) waysToSee(t *testing.T, c *zk.Client, rights subtree.Rights) map[string]bool {
	ctx, listed, then := t.Context(), acl.NewSubtrees(s.subtrees), past.AtZxid(s.written)
	open := func(context.Context) (*past.Files, error) { return past.Locate(s.dir) }
	files, err := open(ctx)
	must(t, err)
	r := new(visible.Archive).Reader(files, siteOf(t, c, rights))
	r.Subtrees = listed
	ways := map[string]bool{}
	for _, path := range []string{s.top + "/a", s.top + "/never"} {
		_, _, err = r.Znode(ctx, path, then)
		ways["the znode "+path] = !errors.Is(err, zk.ErrNoAuth)
		_, err = r.RestoreValue(ctx, path, then)
		ways["the value of "+path] = !errors.Is(err, zk.ErrNoAuth)
	}
	_, _, err = r.Change(ctx, s.top+"/a", s.written)
	ways["the change"] = err == nil

	q := past.Query{Path: s.top + "/a", Since: past.AtZxid(s.since)}
	sessions, _, _ := r.UndoSessions(ctx, q, false)
	ways["undo"] = len(sessions) > 0
	for name, until := range map[string]past.Moment{"the list": {}, "an older page": then} {
		q.Until = until
		page, err := r.List(ctx, q, visible.Filter{}, visible.Limits{Changes: 10, Transactions: 10})
		must(t, err)
		ways[name] = len(page.Entries) > 0
	}

	scope := visible.NewScope(c, rights, nil, s.top+"/a", true).WithSubtrees(listed)
	replayed, err := visible.NewReplayer(ctx, open).Read(ctx, scope, s.since, s.end)
	must(t, err)
	ways["a replay"] = len(zxidsOf(t, scope, replayed)) > 0
	follower := visible.Follow(ctx, files, s.since)
	must(t, follower.Advance(s.since))
	must(t, follower.Prepare())
	must(t, follower.Advance(s.end))
	remembered, _ := follower.Recent(scope, s.since)
	ways["the recent changes"] = len(zxidsOf(t, scope, remembered)) > 0
	return ways
}

func siteOf(t *testing.T, c *zk.Client, rights subtree.Rights) *subtree.Site {
	site := subtree.NewSite(c, new(dial.Login), words.Client{Timeout: time.Minute, Dial: testnet.NetDial(t)})
	site.Rights = rights
	return site
}
