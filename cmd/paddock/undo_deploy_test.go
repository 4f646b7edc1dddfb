// SPDX-License-Identifier: Apache-2.0

//go:build unix

package main

import (
	"context"
	"fmt"
	"maps"
	"strings"
	"sync"
	"testing"
	"time"

	"paddock/internal/ops/znodes/subtree"
	"paddock/internal/test/servertest"
	"paddock/zk"
)

func loggedIn(t *testing.T, addr, user string) *zk.Client {
	c := servertest.Connect(t, addr)
	must(t, c.AddAuth(t.Context(), "digest", []byte(user+":secret")))
	return c
}

func valuesBelow(t *testing.T, c *zk.Client, root string) map[string]string {
	must(t, c.Sync(t.Context(), root))
	values := map[string]string{}
	must(t, subtree.Walk(t.Context(), c, root, subtree.Reading{Data: true, ACL: true}, func(n *subtree.Node) error {
		values[n.Path] = fmt.Sprint(string(n.Data), n.ACL)
		return n.Denied
	}))
	return values
}

// damage returns the operations with which a deployment changes, creates, renames or deletes the i-th znode.
func damage(i int) []zk.Op {
	at := fmt.Sprintf("/shop/d%d/k%d", i%10, i)
	create := func(at, data string) zk.Op { return zk.CreateOp(at, []byte(data), zk.OpenACL, 0) }
	return [][]zk.Op{
		{zk.SetOp(at, []byte("bad"), -1)},
		{zk.SetOp(at, []byte("bad"), -1), zk.SetOp(at, []byte("worse"), -1)},
		{create(at+"-new", ""), create(at+"-new/child", "")},
		{create(at+"-renamed", "good"), zk.DeleteOp(at, -1)},
		{zk.DeleteOp(at, -1)},
		{zk.DeleteOp(at, -1), create(at, "saved")},
		{create(at+"-marker", ""), zk.SetOp(at, []byte("bad"), -1), zk.DeleteOp(at+"-marker", -1)},
	}[i%7]
}

// work changes a setting, and adds and consumes items beside the deployment's znodes until ctx ends. It returns what
// it has left there.
func work(ctx context.Context, c *zk.Client, dir string) (left map[string]string, err error) {
	left = map[string]string{}
	for i := 0; ctx.Err() == nil && err == nil; i++ {
		item, data := fmt.Sprint(dir, "/item", i), []byte(fmt.Sprint(i))
		ops := []zk.Op{zk.SetOp(dir, data, -1), zk.CreateOp(item, data, zk.OpenACL, 0)}
		left[dir], left[item] = fmt.Sprint(string(data), zk.OpenACL), fmt.Sprint(string(data), zk.OpenACL)
		if i >= 3 {
			done := fmt.Sprint(dir, "/item", i-3)
			ops = append(ops, zk.DeleteOp(done, -1))
			delete(left, done)
		}
		_, err = c.Multi(context.WithoutCancel(ctx), ops...)
		time.Sleep(10 * time.Millisecond)
	}
	return left, err
}

func TestUndoOfADeploymentBesideApplications(t *testing.T) {
	t.Parallel()
	const znodes = 400
	e := servertest.NewEnsemble(t, "ppp", servertest.Options{Command: paddock("server").Args, Settings: steady(nil)})
	e.Start()
	owner := loggedIn(t, e.Addr(1), "owner")
	setup := []zk.Op{zk.CreateOp("/shop", nil, zk.OpenACL, 0)}
	for i := range znodes {
		if i < 10 {
			setup = append(setup, zk.CreateOp(fmt.Sprint("/shop/d", i), nil, zk.OpenACL, 0))
		}
		at := fmt.Sprintf("/shop/d%d/k%d", i%10, i)
		setup = append(setup, zk.CreateOp(at, fmt.Append(nil, "good", i), zk.OpenACL, 0))
	}
	_, err := owner.Multi(t.Context(), setup...)
	must(t, err)
	since, want := owner.LastZxid(), valuesBelow(t, owner, "/shop")

	ctx, stop := context.WithCancel(t.Context())
	var apps sync.WaitGroup
	var results [2]map[string]string
	var failures [2]error
	for i := range results {
		c := loggedIn(t, e.Addr(i+2), fmt.Sprint("app", i))
		apps.Go(func() { results[i], failures[i] = work(ctx, c, fmt.Sprint("/shop/d", i)) })
	}
	defer apps.Wait()
	defer stop()

	job := loggedIn(t, e.Addr(2), "deploy")
	for i := range znodes {
		if i%4 != 0 {
			_, err := job.Multi(t.Context(), damage(i)...)
			must(t, err)
			continue
		}
		for _, op := range damage(i) { // like a shell loop, with a session for each command
			c := loggedIn(t, e.Addr(1+i%3), "deploy")
			_, err := c.Async(t.Context(), op).Wait()
			must(t, err)
			must(t, c.Close())
		}
	}
	_, err = job.SetACL(t.Context(), "/shop/d7/k7", zk.CreatorAllACL, -1)
	must(t, err)
	from := e.Server(3).ConfigFile()
	servertest.Await(t, "the deployment in the logs", func() bool {
		out, _ := paddock("history", "/shop/d7/k7", "--user", "deploy", "--from", from).Output()
		return strings.Contains(string(out), "op=setACL")
	})

	undo := fmt.Sprintf("undo /shop --values --acls --creates --user deploy --since %s --server %s", since, e.Addr(3))
	undo += " --auth digest:deploy:secret"
	wantPast(t, from, undo, 0, "*opened to everyone*: /shop/d7/k7", "114 created, 229 set, 1 ACLs set, 171 deleted, *",
		takeBack)
	stop()
	apps.Wait()
	for i := range results {
		must(t, failures[i])
		maps.Copy(want, results[i])
	}
	got := valuesBelow(t, owner, "/shop")
	for at := range got {
		if got[at] != want[at] {
			t.Errorf("%s has %q, want %q", at, got[at], want[at])
		}
	}
	if len(got) != len(want) {
		t.Errorf("%d znodes, want %d", len(got), len(want))
	}
}
