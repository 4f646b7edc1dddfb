// SPDX-License-Identifier: Apache-2.0

package server_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"paddock/internal/test/servertest"
	"paddock/proto"
	"paddock/zk"
)

// change asks server 1 for another membership, until it is so: a change of the
// leader on the way loses the answer.
func (c *cluster) change(r zk.Reconfiguration, done func(text string) bool) {
	c.t.Helper()
	cl := c.connect(1)
	defer cl.Close()
	r.Version = -1
	c.await(fmt.Sprintf("the membership after %+v", r), func() bool {
		ctx, cancel := context.WithTimeout(context.Background(), patience)
		defer cancel()
		text, _, err := cl.Reconfig(ctx, r)
		if err != nil {
			c.t.Logf("%+v: %v", r, err)
		}
		return err == nil && done(string(text))
	})
}

// An ensemble of one grows to three, to five, and back to one, while clients
// write: no write is lost, and no session ends.
func TestGrowsAndShrinksUnderLoad(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newCluster(t, "p", "standaloneEnabled=false\nreconfigEnabled=true\nskipACL=yes")
		lines := slices.Clone(c.Members)
		for range 4 {
			lines = append(lines, c.Add('p'))
		}
		c.slowDisks()
		c.Start(1)
		c.Leader()

		const writers = 4
		ctx, stop := context.WithCancel(context.Background())
		defer stop()
		var wg sync.WaitGroup
		var mu sync.Mutex
		var written []string
		clients := make([]*zk.Client, writers)
		ids := make([]proto.SessionID, writers)
		for w := range writers {
			cl := c.connect()
			clients[w], ids[w] = cl, cl.SessionID()
			wg.Go(func() {
				for i := 0; ctx.Err() == nil; i++ {
					p := fmt.Sprintf("/w%d-%d", w, i)
					if _, err := cl.Create(ctx, p, []byte(p), zk.OpenACL, 0); err == nil {
						mu.Lock()
						written = append(written, p)
						mu.Unlock()
					} else {
						time.Sleep(retryPause)
					}
				}
			})
		}
		more := func() {
			mu.Lock()
			goal := len(written) + 40
			mu.Unlock()
			c.await("more writes", func() bool { mu.Lock(); defer mu.Unlock(); return len(written) >= goal })
		}
		more()

		for _, to := range []int{3, 5} {
			var joining []string
			for sid := to - 1; sid <= to; sid++ {
				joining = append(joining, fmt.Sprintf("%s;127.0.0.1:%d", lines[sid-1], c.Server(sid).Port()))
				c.Members = lines[:sid]
				c.Start(sid)
			}
			c.Leader() // the new ones learn already
			c.change(zk.Reconfiguration{Joining: joining}, func(text string) bool { return strings.Count(text, ":participant") == to })
			c.Leader()
			more()
		}
		for _, to := range []int{3, 1} {
			c.change(zk.Reconfiguration{Leaving: []string{fmt.Sprint(to + 1), fmt.Sprint(to + 2)}},
				func(text string) bool { return strings.Count(text, ":participant") == to })
			c.Stop(to + 1)
			c.Stop(to + 2)
			c.Leader()
			more()
		}
		stop()
		wg.Wait()

		c.has(1, written...)
		for w, cl := range clients {
			if cl.SessionID() != ids[w] {
				t.Errorf("client %d has session %v, it began with %v", w, cl.SessionID(), ids[w])
			}
			cl.Close()
		}
	})
}

// A server that was started as an observer, and that no membership has, stands
// ready to vote: an ensemble of one can make it a member, and one that was removed
// can come back.
func TestObserverBecomesAMember(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newCluster(t, "p", "standaloneEnabled=false\nreconfigEnabled=true\nskipACL=yes")
		c.Start()
		c.Leader()
		line := c.Add('o')
		c.Members = append(c.Members, line)
		c.Start(2)
		line = fmt.Sprintf("%s;127.0.0.1:%d", strings.TrimSuffix(line, ":observer"), c.Server(2).Port())
		for _, when := range []string{"new", "removed"} {
			c.await("the leader with a follower that has no vote: "+when, func() bool { return c.Server(1).Local().Health().SyncedNonVoting == 1 })
			c.change(zk.Reconfiguration{Joining: []string{line}}, func(text string) bool { return strings.Count(text, ":participant") == 2 })
			c.Leader()
			c.change(zk.Reconfiguration{Leaving: []string{"2"}}, func(text string) bool { return strings.Count(text, ":participant") == 1 })
		}
	})
}
