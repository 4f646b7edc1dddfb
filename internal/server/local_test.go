// SPDX-License-Identifier: Apache-2.0

package server_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"paddock/internal/test/servertest"
	"paddock/zk"
)

const localSessions = "localSessionsEnabled=true\nlocalSessionsUpgradingEnabled=true\n"

// shortest is the least timeout that a server with production's tick grants.
const shortest = 4 * time.Second

// brief opens a session with the shortest timeout at one server.
func (c *cluster) brief(sid int, opts ...zk.Option) *zk.Client {
	c.t.Helper()
	return servertest.Connect(c.t, c.Addr(sid), append(opts, zk.WithSessionTimeout(shortest))...)
}

// sessions is how many sessions the tree of each server has.
func (c *cluster) sessions(want int) {
	c.t.Helper()
	c.agree()
	for _, n := range c.Servers {
		if !n.Running() {
			continue
		}
		v := n.Local().Tree().View(0)
		if got := len(v.Sessions()); got != want {
			c.t.Errorf("server %d: %d global sessions, not %d", n.ID, got, want)
		}
		v.Close()
	}
}

// TestLocalSessions on leader, follower and observer: no transaction makes or
// ends them; the first ephemeral znode makes one global, and its expiry removes
// the znode everywhere.
func TestLocalSessions(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newCluster(t, "pppo", localSessions)
		c.Start()
		lead := c.Leader()
		ctx := t.Context()
		for i, sid := range []int{lead, others(lead)[0], 4} {
			if sid == lead && i > 0 {
				sid = others(lead)[1]
			}
			cl := c.brief(sid)
			c.create(cl, fmt.Sprint("/plain", i))
			c.must(cl.Sync(ctx, "/"))
			c.sessions(0)
			if got := c.ask(sid, "mntr"); !strings.Contains(got, "zk_global_sessions\t0\n") || !strings.Contains(got, "zk_local_sessions\t1\n") {
				t.Errorf("server %d: mntr does not show one local session:\n%s", sid, got)
			}
			if got := c.ask(sid, "dump"); !strings.Contains(got, "SessionTracker dump:\nLocal Session Sets (1)/(1):\n") || !strings.Contains(got, "\nGlobal Session") {
				t.Errorf("server %d: dump: %s", sid, got)
			}
			path, err := cl.Create(ctx, fmt.Sprint("/mine", i), nil, zk.OpenACL, zk.Ephemeral)
			c.must(err)
			c.sessions(1)
			if _, err := cl.Create(ctx, path+"too", nil, zk.OpenACL, zk.Ephemeral); err != nil {
				t.Error(err)
			}
			c.sessions(1)
			cl.Detach()
			c.await("the ephemeral znodes gone from every server", func() bool {
				for _, n := range c.Servers {
					v := n.Local().Tree().View(0)
					there := v.Find(path) != 0 || v.Find(path+"too") != 0
					v.Close()
					if there {
						return false
					}
				}
				return true
			})
			c.sessions(0)

			other := c.brief(sid)
			zxid := c.Server(sid).Local().Tree()
			v := zxid.View(0)
			before := v.Zxid()
			v.Close()
			c.must(other.Close())
			v = zxid.View(0)
			if v.Zxid() != before {
				t.Errorf("server %d: the end of a local session is a transaction", sid)
			}
			v.Close()
			gone := c.brief(sid)
			gone.Detach()
			c.await("the local session expired", func() bool { return c.Server(sid).Local().Pipe().Sessions().Len() == 0 })
		}
		c.agree()
	})
}

// TestLocalSessionsStay through an election, on servers that stay.
func TestLocalSessionsStay(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newCluster(t, "ppp", localSessions)
		c.Start()
		lead := c.Leader()
		cl := c.brief(others(lead)[0])
		c.create(cl, "/before")
		id := cl.SessionID()
		c.Kill(lead)
		c.Leader()
		ctx, cancel := context.WithTimeout(context.Background(), patience)
		defer cancel()
		c.await("an ephemeral znode of it", func() bool {
			_, err := cl.Create(ctx, "/mine", nil, zk.OpenACL, zk.Ephemeral)
			return err == nil || errors.Is(err, zk.ErrNodeExists)
		})
		if cl.SessionID() != id {
			t.Errorf("session %s has become %s", id, cl.SessionID())
		}
		c.sessions(1)
	})
}

// TestLocalSessionsRefuse ephemeral znodes where sessions do not become global.
func TestLocalSessionsRefuse(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newCluster(t, "ppp", "localSessionsEnabled=true")
		c.Start()
		lead := c.Leader()
		for _, sid := range []int{lead, others(lead)[0]} {
			_, err := c.brief(sid).Create(context.Background(), "/mine", nil, zk.OpenACL, zk.Ephemeral)
			if !errors.Is(err, zk.ErrEphemeralOnLocal) {
				t.Errorf("server %d: %v", sid, err)
			}
		}
		c.sessions(0)
	})
}

// A client that allows read-only mode reads from a server without a quorum, gets errors for
// writes, and later returns to the ensemble. A client with a global session keeps it.
func TestReadOnlyClients(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		for _, extra := range []string{"", localSessions} {
			c := newCluster(t, "ppp", "readonlymode.enabled=true\n"+extra)
			c.Start()
			lead := c.Leader()
			keep := others(lead)[0]
			ctx, cancel := context.WithTimeout(context.Background(), patience)
			defer cancel()
			real := c.connect(keep)
			c.create(real, "/before")
			if extra != "" {
				_, err := real.Create(ctx, "/mine", nil, zk.OpenACL, zk.Ephemeral)
				c.must(err)
			}
			id := real.SessionID()
			c.Kill(lead)
			c.Kill(others(lead)[1])
			c.await("a read-only server", func() bool { return c.ask(keep, "isro") == "ro" })

			reader := c.brief(keep, zk.WithReadOnly())
			if reader.State() != zk.ConnectedReadOnly {
				t.Errorf("a reader is %v", reader.State())
			}
			data, _, events, err := reader.GetWatch(ctx, "/before")
			if err != nil || string(data) != "/before" {
				t.Errorf("read %q, %v", data, err)
			}
			if _, err := reader.Create(ctx, "/no", nil, zk.OpenACL, 0); !errors.Is(err, zk.ErrNotReadOnly) {
				t.Errorf("a create: %v", err)
			}
			if err := reader.Sync(ctx, "/"); !errors.Is(err, zk.ErrNotReadOnly) {
				t.Errorf("a sync: %v", err)
			}
			plain, stop := context.WithTimeout(ctx, time.Second)
			if x, err := zk.Connect(plain, c.Addr(keep), zk.WithDialer(c.dialer)); err == nil {
				x.Detach()
				t.Error("a client that wants a quorum is served")
			}
			stop()
			_ = events

			c.Start(lead)
			c.Leader()
			c.await("the reader with a quorum", func() bool { return reader.State() == zk.Connected })
			c.create(reader, "/after")
			c.create(real, "/resumed")
			if real.SessionID() != id {
				t.Errorf("session %s has become %s", id, real.SessionID())
			}
		}
	})
}
