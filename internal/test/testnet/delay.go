// SPDX-License-Identifier: Apache-2.0

package testnet

import (
	"bytes"
	"context"
	"net"
	"sync"
	"time"
)

// Delayed returns a dialer whose connections deliver each write after delay. In a Bubble, the time that a client
// takes, divided by delay, is therefore the number of its sequential round trips.
func Delayed(dial func(context.Context, string) (net.Conn, error),
	delay time.Duration) func(context.Context, string) (net.Conn, error) {
	return func(ctx context.Context, addr string) (net.Conn, error) {
		conn, err := dial(ctx, addr)
		if err != nil {
			return nil, err
		}
		return &delayedConn{Conn: conn, delay: delay}, nil
	}
}

type delayedConn struct {
	net.Conn
	delay time.Duration

	mu   sync.Mutex
	last chan struct{} // is closed when the last write has been delivered; nil before the first
}

func (c *delayedConn) Write(b []byte) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	previous, done, data := c.last, make(chan struct{}), bytes.Clone(b)
	c.last = done
	time.AfterFunc(c.delay, func() {
		defer close(done)
		if previous != nil {
			<-previous
		}
		c.Conn.Write(data) // a broken connection also fails the next read
	})
	return len(b), nil
}
