// SPDX-License-Identifier: Apache-2.0

package vmlab

import (
	"context"
	"crypto/rand"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"paddock/zk"
)

const sessionTimeout = 40 * time.Second

// A ledger creates znodes, and records those that a server has acknowledged.
type ledger struct {
	t       *testing.T
	servers []string

	mu    sync.Mutex
	names []string // random, so that a later write cannot stand in for a lost one
}

func newLedger(t *testing.T, servers ...string) *ledger { return &ledger{t: t, servers: servers} }

func (l *ledger) acknowledged() []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.names)
}

// startLoad runs two writers for each server until stop is called or the test ends.
func (l *ledger) startLoad() (stop func()) {
	ctx, cancel := context.WithCancel(l.t.Context())
	var writers sync.WaitGroup
	for _, server := range slices.Repeat(l.servers, 2) {
		writers.Go(func() {
			for ctx.Err() == nil {
				l.writeUntilError(ctx, server)
				time.Sleep(time.Second)
			}
		})
	}
	return func() {
		cancel()
		writers.Wait()
	}
}

func (l *ledger) writeUntilError(ctx context.Context, server string) {
	c, err := zk.Connect(ctx, server, zk.WithSessionTimeout(sessionTimeout), zk.WithConnectRounds(1))
	if err != nil {
		return
	}
	defer c.Detach()
	for {
		name := rand.Text()
		if _, err := c.Create(ctx, "/"+name, make([]byte, 200), zk.OpenACL, 0); err != nil {
			return
		}
		l.mu.Lock()
		l.names = append(l.names, name)
		l.mu.Unlock()
	}
}

// awaitWrites waits until the load has n more writes acknowledged.
func (l *ledger) awaitWrites(n int) {
	l.t.Helper()
	want := len(l.acknowledged()) + n
	await(l.t, func() error {
		if got := len(l.acknowledged()); got < want {
			return fmt.Errorf("%d writes are acknowledged, want %d", got, want)
		}
		return nil
	})
}

// write makes at least n writes.
func (l *ledger) write(n int) {
	l.t.Helper()
	stop := l.startLoad()
	defer stop()
	l.awaitWrites(n)
}

// lost counts the acknowledged writes that are missing from a server's first successful listing.
func (l *ledger) lost(server string) (count int) {
	l.t.Helper()
	want := l.acknowledged()
	var got []string
	await(l.t, func() (err error) {
		got, err = listRoot(l.t.Context(), server)
		return err
	})
	slices.Sort(got)
	for _, name := range want {
		if _, found := slices.BinarySearch(got, name); !found {
			count++
		}
	}
	return count
}

func (l *ledger) verify(after string) {
	l.t.Helper()
	total := len(l.acknowledged())
	for _, server := range l.servers {
		if lost := l.lost(server); lost > 0 {
			l.t.Fatalf("after %s: %s has lost %d of %d writes", after, server, lost, total)
		}
	}
	l.t.Logf("after %s: all %d writes are present", after, total)
}

func listRoot(ctx context.Context, server string) ([]string, error) {
	ctx, cancel := context.WithTimeout(ctx, sessionTimeout)
	defer cancel()
	c, err := zk.Connect(ctx, server, zk.WithSessionTimeout(sessionTimeout), zk.WithConnectRounds(1), zk.WithMaxReply(64<<20))
	if err != nil {
		return nil, err
	}
	defer c.Close()
	if err := c.Sync(ctx, "/"); err != nil {
		return nil, err
	}
	return c.Children(ctx, "/")
}
