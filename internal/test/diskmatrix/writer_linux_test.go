// SPDX-License-Identifier: Apache-2.0

package diskmatrix

import (
	"context"
	"crypto/rand"
	"sync"
	"time"

	"paddock/internal/sys/duration"
	"paddock/internal/test/servertest"
	"paddock/zk"
)

// write waits until every server has acknowledged a write.
func (tr *trial) write() {
	tr.t.Helper()
	for _, s := range tr.servers {
		tr.await("a write", func() bool { return tr.serving() && withSession(tr.t.Context(), s, tr.create) == nil })
	}
}

// startWriters keeps transactions in flight on every server. The writers reconnect often, so that the
// client log is written too.
func (tr *trial) startWriters() (stop func()) {
	burst := func(ctx context.Context, c *zk.Client) (err error) {
		for i := 0; i < 10 && err == nil; i++ {
			err = tr.create(ctx, c)
		}
		return err
	}
	ctx, cancel := context.WithCancel(tr.t.Context())
	var writers sync.WaitGroup
	for _, s := range tr.servers {
		writers.Go(func() {
			for duration.Sleep(ctx, 50*time.Millisecond) {
				withSession(ctx, s, burst) // only acknowledged writes count
			}
		})
	}
	return func() {
		cancel()
		writers.Wait()
	}
}

func (tr *trial) create(ctx context.Context, c *zk.Client) error {
	name := rand.Text()
	if _, err := c.Create(ctx, "/"+name, nil, zk.OpenACL, 0); err != nil {
		return err
	}
	tr.mu.Lock()
	defer tr.mu.Unlock()
	tr.acked = append(tr.acked, name)
	return nil
}

// takeAcked returns the writes that were acknowledged since the last call.
func (tr *trial) takeAcked() []string {
	tr.mu.Lock()
	defer tr.mu.Unlock()
	acked := tr.acked
	tr.acked = nil
	return acked
}

func withSession(ctx context.Context, s *servertest.Server, use func(context.Context, *zk.Client) error) error {
	ctx, cancel := context.WithTimeout(ctx, 3*time.Second)
	defer cancel()
	c, err := zk.Connect(ctx, s.Addr(), zk.WithSessionTimeout(servertest.SessionTimeout))
	if err != nil {
		return err
	}
	defer c.Detach() // Close would wait for a server that has exited
	return use(ctx, c)
}
