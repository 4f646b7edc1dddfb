// SPDX-License-Identifier: Apache-2.0

package zktest_test

import (
	"context"
	"testing"
	"time"

	"paddock/internal/test/testutil"
	"paddock/zk"
	"paddock/zktest"
)

func TestRoute(t *testing.T) {
	t.Parallel()
	testutil.VirtualTime(t, func(t *testing.T) {
		e := zktest.Ensemble(t, 3, zktest.WithoutSockets())
		route := e.Route()
		c, other := e.Connect(zk.WithDialer(route.Dial), zk.WithSessionTimeout(30*time.Second)), e.Connect()

		route.Cut()
		e.Heal() // of the servers only
		time.Sleep(25 * time.Second)
		if c.State() != zk.Disconnected || other.State() != zk.Connected {
			t.Fatalf("the client is %v, and another one is %v", c.State(), other.State())
		}
		route.Heal()
		if err := c.Sync(t.Context(), "/"); err != nil {
			t.Fatal(err)
		}

		route.Cut()
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		if _, err := zk.Connect(ctx, e.Addr(), zk.WithDialer(route.Dial)); err == nil || c.State() != zk.Expired {
			t.Errorf("a new session: %v; the old one is %v", err, c.State())
		}
	})
}

func TestAdvanceExpiresACutClient(t *testing.T) {
	t.Parallel()
	s := zktest.Start(t)
	route := s.Route()
	c := s.Connect(zk.WithDialer(route.Dial))
	route.Cut()
	s.Advance(time.Minute)
	if s.Expire(c.SessionID()) {
		t.Error("the session was still alive")
	}
}

func TestWipe(t *testing.T) {
	t.Parallel()
	for name, row := range map[string]struct {
		members, wiped int
		opts           []zktest.Option
		kept           bool
	}{
		"a single server":       {0, 1, nil, false},
		"in a directory":        {0, 1, []zktest.Option{zktest.WithTempDir()}, false},
		"one member":            {3, 1, nil, true},
		"all members":           {3, 3, nil, false},
		"all, with directories": {3, 3, []zktest.Option{zktest.WithTempDir()}, false},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T, opts ...zktest.Option) {
				opts = append(opts, row.opts...)
				var servers []*zktest.Server
				if row.members == 0 {
					servers = append(servers, zktest.Start(t, opts...))
				} else {
					servers = zktest.Ensemble(t, row.members, opts...).Servers()
				}
				// A write through each member makes sure that each has the first one.
				for _, s := range servers {
					if _, err := s.Connect().Create(t.Context(), "/n-", nil, zk.OpenACL, zk.Sequential); err != nil {
						t.Fatal(err)
					}
				}
				for _, s := range servers[:row.wiped] {
					s.Wipe()
				}
				for _, s := range servers[:row.wiped] {
					s.Restart()
				}
				if _, kept, err := servers[0].Connect().Exists(t.Context(), "/n-0000000000"); kept != row.kept || err != nil {
					t.Errorf("the znode exists: %v, %v", kept, err)
				}
			})
		})
	}
}
