// SPDX-License-Identifier: Apache-2.0

package zk

import (
	"context"
	"errors"
	"net"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"paddock/internal/test/testutil"
)

// names is a name server for the fake. Lookups take no time unless a test says so.
type names struct {
	f *fake

	mu      sync.Mutex
	delays  map[string]time.Duration // by server
	refuses map[string]bool          // the servers whose current address refuses connections
}

// lookupTimeout is the delay from which on a lookup fails.
const lookupTimeout = 20 * time.Second

var errRefused = errors.New("connection refused")

func newNames(t *testing.T) *names {
	return &names{f: newFake(t), delays: map[string]time.Duration{}, refuses: map[string]bool{}}
}

func (n *names) set(delay time.Duration, refuses bool, servers ...string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, server := range servers {
		n.delays[server], n.refuses[server] = delay, refuses
	}
}

func (n *names) resolve(ctx context.Context, server string) (Dialer, error) {
	n.mu.Lock()
	delay, refuses := n.delays[server], n.refuses[server]
	n.mu.Unlock()
	select {
	case <-time.After(delay):
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	switch {
	case delay >= lookupTimeout:
		return nil, errors.New("the lookup has timed out")
	case refuses:
		return func(context.Context, string) (net.Conn, error) { return nil, errRefused }, nil
	}
	return n.f.dial, nil
}

// option makes a client use n.
func (n *names) option(o *options) { o.dial, o.resolve = nil, n.resolve }

// reconnect breaks fc. It returns the next connection, and how long that took.
func (n *names) reconnect(c *Client, fc *fakeConn) (*fakeConn, time.Duration) {
	n.f.t.Helper()
	begun := time.Now()
	fc.Close()
	select {
	case next := <-n.f.dials:
		next.frame()
		next.welcome()
		synctest.Wait()
		return next, time.Since(begun)
	case <-c.done:
		n.f.t.Fatalf("the session has ended: %v", c.dead)
		return nil, 0
	}
}

func TestReconnectWithSlowNames(t *testing.T) {
	for _, tc := range []struct {
		name          string
		slow          []string
		delay, within time.Duration
	}{
		{"one name does not resolve", []string{"c:1"}, lookupTimeout, 2 * time.Second},
		{"two names do not resolve", []string{"b:1", "c:1"}, lookupTimeout, 2 * time.Second},
		{"the first name server is down", []string{"a:1", "b:1", "c:1"}, 5 * time.Second, 6 * time.Second},
	} {
		t.Run(tc.name, func(t *testing.T) {
			testutil.VirtualTime(t, func(t *testing.T) {
				n := newNames(t)
				c, fc := n.f.open("a:1,b:1,c:1", n.option)
				defer c.Detach()
				n.set(tc.delay, false, tc.slow...)
				for range 3 { // every name has its turn
					var took time.Duration
					if fc, took = n.reconnect(c, fc); took > tc.within {
						t.Errorf("the reconnect took %v", took)
					}
				}
			})
		})
	}
}

func TestSessionExpiresWhileNoNameResolves(t *testing.T) {
	testutil.VirtualTime(t, func(t *testing.T) {
		n := newNames(t)
		c, fc := n.f.open("a:1,b:1", n.option)
		n.set(lookupTimeout, false, "a:1", "b:1")
		begun := time.Now()
		fc.Close()
		<-c.done
		wantErr(t, "the end", c.dead, ErrSessionExpired)
		if took := time.Since(begun); took != fakeTimeout*4/3 || !strings.Contains(c.dead.Error(), "name server") {
			t.Errorf("after %v: %v", took, c.dead)
		}
	})
}

// A lookup that lost the race must not give its address to a later reconnect, nor bring back a removed server.
func TestLateLookupsAreNotUsed(t *testing.T) {
	t.Run("an earlier reconnect", func(t *testing.T) {
		testutil.VirtualTime(t, func(t *testing.T) {
			n := newNames(t)
			c, fc := n.f.open("a:1,b:1", n.option)
			defer c.Detach()
			current, other := fc.server, map[string]string{"a:1": "b:1", "b:1": "a:1"}[fc.server]
			n.set(time.Second, false, other)
			fc, _ = n.reconnect(c, fc)
			time.Sleep(2 * time.Second)
			n.set(time.Second, true, other)
			n.set(time.Millisecond, false, current)
			if fc, _ = n.reconnect(c, fc); fc.server != current {
				t.Errorf("the client dials the old address of %s", fc.server)
			}
		})
	})
	t.Run("a removed server", func(t *testing.T) {
		testutil.VirtualTime(t, func(t *testing.T) {
			n := newNames(t)
			c, fc := n.f.open("a:1", n.option)
			defer c.Detach()
			n.set(2*time.Second, false, "a:1", "b:1")
			time.AfterFunc(time.Second, func() { c.SetServers("b:1") })
			if fc, _ = n.reconnect(c, fc); fc.server != "b:1" {
				t.Errorf("the client dials %s", fc.server)
			}
		})
	})
}

func TestConnectRoundsWaitForSlowNames(t *testing.T) {
	for _, tc := range []struct {
		name          string
		slow, refuses []string
		want          error
	}{
		{"the first name server is down", []string{"a:1", "b:1", "c:1"}, nil, nil},
		{"only the server with the slow name is up", []string{"c:1"}, []string{"a:1", "b:1"}, nil},
		{"no server is up", nil, []string{"a:1", "b:1", "c:1"}, errRefused},
	} {
		t.Run(tc.name, func(t *testing.T) {
			testutil.VirtualTime(t, func(t *testing.T) {
				n := newNames(t)
				n.set(5*time.Second, false, tc.slow...)
				n.set(0, true, tc.refuses...)
				done := later(func() error {
					c, err := Connect(t.Context(), "a:1,b:1,c:1", n.option, WithConnectRounds(1))
					if err == nil {
						c.Detach()
					}
					return err
				})
				var err error
				select {
				case err = <-done:
				case fc := <-n.f.dials:
					fc.frame()
					fc.welcome()
					err = <-done
				}
				wantErr(t, "Connect", err, tc.want)
			})
		})
	}
}
