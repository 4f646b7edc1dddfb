// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"paddock/zk"
)

// intrude adds a contender as kazoo does, which ignores those of Curator's layout.
func (w *world) intrude(dir string) string {
	path, err := w.admin.Create(w.ctx, dir+"/"+Kazoo.uuid()+"__lock__", nil, zk.OpenACL, zk.Ephemeral|zk.Sequential)
	w.must(err)
	return path
}

func TestLocksRefuseAnotherFamily(t *testing.T) {
	kazoo := WithLayout(Kazoo)
	kinds := []struct {
		name, advice string // kinds with the same advice respect each other
		shared       bool
		make         func(*zk.Client) acquirer
	}{
		{"lock", "NewLock or", false, func(c *zk.Client) acquirer { return NewLock(c, "/l") }},
		{"multi-lock", "NewLock or", false,
			func(c *zk.Client) acquirer { return NewMultiLock(c, []string{"/a", "/l"}) }},
		{"latch", "NewLeaderLatch", false, func(c *zk.Client) acquirer { return NewLatchLock(c, "/l") }},
		{"read", "NewReadLock", true, func(c *zk.Client) acquirer { return NewReadLock(c, "/l") }},
		{"write", "NewReadLock", false, func(c *zk.Client) acquirer { return NewWriteLock(c, "/l") }},
		{"semaphore", "NewSemaphore with the layout Curator", false,
			func(c *zk.Client) acquirer { return NewSemaphore(c, "/l", 1) }},
		{"kazoo lock", "election with the layout Kazoo", false,
			func(c *zk.Client) acquirer { return NewLock(c, "/l", kazoo) }},
		{"kazoo read", "election with the layout Kazoo", true,
			func(c *zk.Client) acquirer { return NewReadLock(c, "/l", kazoo) }},
		{"kazoo semaphore", "NewSemaphore with the layout Kazoo", false,
			func(c *zk.Client) acquirer { return NewSemaphore(c, "/l", 1, kazoo) }},
	}
	for _, first := range kinds {
		t.Run(first.name, func(t *testing.T) {
			calm(t, func(w *world) {
				w.acquire(first.make(w.admin))
				c := w.connect()
				for _, second := range kinds {
					if second.advice == first.advice {
						if !first.shared || !second.shared {
							w.wantBusy(second.make(c))
						}
						continue
					}
					_, err := second.make(c).Acquire(w.within(time.Minute))
					w.failsWith(err, ErrMalformed)
					if left := w.ephemerals(c); !strings.Contains(fmt.Sprint(err), first.advice) || len(left) > 0 {
						w.t.Errorf("%s: %v; it leaves %q", second.name, err, left)
					}
				}
			})
		})
	}
}

func TestNestedLocksAreNoSemaphores(t *testing.T) {
	calm(t, func(w *world) {
		for _, path := range []string{"/l/leases", "/l/d41d8cd98f00b204e9800998ecf8427e", "/l"} {
			w.acquire(NewLock(w.admin, path))
		}
	})
}

func TestElectionsRefuseAnotherFamily(t *testing.T) {
	calm(t, func(w *world) {
		w.acquire(NewLock(w.admin, "/e", WithLayout(Kazoo)))
		conn := w.connector()
		_, err := JoinElection(w.ctx, conn, "/e")
		w.failsWith(err, ErrMalformed)
		_, err = NewLeaderLatch(w.connect(), "/e").Await(w.within(time.Minute))
		w.failsWith(err, ErrMalformed)
		err = NewLeaderSelector(w.connect(), "/e").Run(w.within(time.Minute), func(context.Context, *Hold) error {
			return nil
		})
		w.failsWith(err, ErrMalformed)
	})
}

func TestNewcomerOfAnotherFamilyEndsNoWait(t *testing.T) {
	for _, broken := range []bool{false, true} {
		calm(t, func(w *world) {
			holder, c := w.acquire(NewLock(w.admin, "/l")), w.connect()
			w.processes.Go(func() { w.acquire(NewMultiLock(c, []string{"/a", "/l"})) })
			w.settle()
			intruders := []string{w.intrude("/a"), w.intrude("/l")}
			if broken { // the waiter joins again, behind the intruders
				for _, path := range w.ephemerals(c) {
					w.erase(path)
				}
			}
			w.must(holder.Release(w.ctx))
			for _, path := range []string{intruders[1], intruders[0]} {
				w.settle()
				w.erase(path)
			}
			w.wait()
		})
	}
}

func TestCandidateRejoinsBehindAnotherFamily(t *testing.T) {
	for name, resign := range map[string]func(*world, *Connector, *Hold){
		"a new term":    func(w *world, _ *Connector, h *Hold) { w.must(h.Release(w.ctx)) },
		"a new session": func(w *world, conn *Connector, _ *Hold) { w.expire(w.current(conn)) },
	} {
		t.Run(name, func(t *testing.T) {
			calm(t, func(w *world) {
				conn := w.connector()
				latch, err := JoinElection(w.ctx, conn, "/e", WithID("go"))
				w.must(err)
				h, err := latch.Await(w.ctx)
				w.must(err)
				intruder := w.intrude("/e")
				resign(w, conn, h)
				time.Sleep(time.Minute)
				w.wantContenders("/e", "", "go")
				w.shows(results(latch.IsLeader(), latch.Err()), "[false <nil>]")
				w.erase(intruder)
				_, err = latch.Await(w.ctx)
				w.must(err)
			})
		})
	}
}
