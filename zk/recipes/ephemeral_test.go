// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"paddock/zk"
)

func TestEphemeralNodeUnderFaults(t *testing.T) {
	explore(t, func(w *world) {
		n, err := KeepEphemeral(w.ctx, w.connector(), "/d/n", []byte("1"))
		w.must(err)
		w.must(n.Set(w.ctx, []byte("2")))
		w.must(newBase(w.admin, "/d", nil).remove(w.ctx, "/d/n"))
		w.lists("/d", "[n=2]")

		// A repeated delete must not hit the next owner's znode.
		w.processes.Go(func() { w.must(n.Close(w.ctx)) })
		w.converges(func() any {
			_, err := newBase(w.admin, "/d", nil).create(w.ctx, "/d/n", []byte("next"), zk.Ephemeral)
			return err
		}, "<nil>")
		w.wait()
		w.shows(w.dump("/d"), "[n=next]")
	})
}

func TestEphemeralNodeWaitsForItsPredecessor(t *testing.T) {
	calm(t, func(w *world) {
		w.store("/d", "")
		crashed, conn := w.connect(), w.connector()
		_, err := crashed.Create(w.ctx, "/d/n", []byte("old"), zk.OpenACL, zk.Ephemeral)
		w.must(err)
		_, err = KeepEphemeral(w.within(time.Second), conn, "/d/n", nil)
		w.failsWith(err, context.DeadlineExceeded)
		w.failsWith(err, zk.ErrNodeExists)
		w.shows(w.dump("/d"), "[n=old]")

		crashed.Detach()
		_, err = KeepEphemeral(w.ctx, conn, "/d/n", []byte("new"))
		w.must(err)
		w.shows(w.dump("/d"), "[n=new]")
		_, err = KeepEphemeral(w.ctx, conn, "/d", nil)
		w.shows(results(errors.Is(err, zk.ErrNodeExists), w.ctx.Err()), "[true <nil>]")
	})
}

func TestEphemeralNodeDropsARefusedUpdate(t *testing.T) {
	calm(t, func(w *world) {
		w.store("/d", "")
		conn := w.connector()
		n, err := KeepEphemeral(w.ctx, conn, "/d/n", []byte("1"), WithACL(zk.ReadACL))
		w.must(err)
		w.failsWith(n.Set(w.ctx, []byte("2")), zk.ErrNoAuth)
		w.expire(w.current(conn))
		w.lists("/d", "[n=1]")
		w.must(n.Close(w.ctx))
		w.failsWith(n.Set(w.ctx, nil), zk.ErrClosed)
	})
}

func TestGroupUnderFaults(t *testing.T) {
	explore(t, func(w *world) {
		w.store("/g/b", "2")
		conn, reported := w.connector(), map[string]bool{}
		g, err := WatchGroup(w.ctx, conn, "/g", func(m Member, present bool) { reported[m.ID] = present })
		w.must(err)
		members := func() any { return fmt.Sprintf("%s", g.Members()) }
		a, err := JoinGroup(w.ctx, conn, "/g", Member{"a", []byte("1")})
		w.must(err)
		w.converges(members, "[{a 1} {b 2}]")
		w.must(a.Close(w.ctx))
		w.converges(members, "[{b 2}]")
		w.lists("/g", "[b=2]")
		g.Close()
		w.shows(reported, "map[a:false b:true]")
	})
}

func TestKazooParty(t *testing.T) {
	calm(t, func(w *world) {
		conn, kazoo := w.connector(), WithLayout(Kazoo)
		w.store("/g/60b3ad8a493f4f6fa103e52f9cebcfe4__party__", "p1")
		w.store("/g/other", "x")
		_, err := JoinGroup(w.ctx, conn, "/g", Member{ID: "go/1"}, kazoo)
		w.must(err)
		g, err := WatchGroup(w.ctx, conn, "/g", nil, kazoo)
		w.must(err)
		w.shows(g.Members(), "[{go/1 []} {p1 []}]")
		_, err = JoinGroup(w.ctx, conn, "/g", Member{"a", []byte("1")}, kazoo)
		w.failsWith(err, errors.ErrUnsupported)
		_, err = JoinGroup(w.ctx, conn, "/g", Member{ID: "go/1"})
		w.failsWith(err, zk.ErrBadArguments)
	})
}
