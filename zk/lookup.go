// SPDX-License-Identifier: Apache-2.0

package zk

import (
	"context"
	"errors"
	"math/rand/v2"
	"net"
	"slices"
	"time"

	"paddock/internal/sys/sock"
)

// lookupDelay is how long the client waits for a name before it also looks up the next server's.
const lookupDelay = 250 * time.Millisecond

var errSlowLookup = errors.New("the name server has not responded")

// lookups resolves the servers' names in the background, so that a name that does not resolve does not keep the client
// from the other servers. A time limit would not do: while the first name server is down, every name takes seconds.
// The session's goroutine owns it.
type lookups struct {
	ctx     context.Context
	cancel  context.CancelFunc
	pending map[string]bool // the servers whose result has not been received
	results chan lookup
}

// A lookup is the result of resolving a server's name.
type lookup struct {
	server string
	dial   Dialer
	err    error
}

// resolveNext returns the server of the next attempt, and its Dialer. It goes through the servers until one of their
// lookups has ended, or the session has. The other lookups continue, and serve the next attempts.
func (c *Client) resolveNext() (string, Dialer, error) {
	var expiry <-chan time.Time
	if left, expires := c.untilExpiry(); expires {
		expiry = time.After(left)
	}
	for {
		server, err := c.nextServer()
		if err != nil {
			return server, nil, err
		}
		c.startLookup(server)
		select {
		case found := <-c.lookups.results:
			delete(c.lookups.pending, found.server)
			if c.switchTo(found.server) {
				return found.server, found.dial, found.err
			}
		case <-time.After(lookupDelay):
		case <-expiry:
			return server, nil, errSlowLookup
		case <-c.life.Done():
			return server, nil, context.Cause(c.life)
		}
	}
}

// startLookup looks up the name of server, unless a result is pending.
func (c *Client) startLookup(server string) {
	if c.lookups == nil {
		ctx, cancel := context.WithCancel(c.life)
		c.lookups = &lookups{ctx: ctx, cancel: cancel, pending: map[string]bool{}, results: make(chan lookup)}
	}
	l := c.lookups
	if l.pending[server] {
		return
	}
	l.pending[server] = true
	go func() { // Close does not wait for it, since the resolver may notice a cancellation only after seconds
		dial, err := c.dialer(l.ctx, server)
		select {
		case l.results <- lookup{server, dial, err}:
		case <-l.ctx.Done():
		}
	}()
}

// dropLookups discards the pending results, which would be out of date at the next reconnect.
func (c *Client) dropLookups() {
	c.lookups.cancel()
	c.lookups = nil
}

// switchTo makes server that of the current attempt. It reports false if server was removed during its lookup.
func (c *Client) switchTo(server string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !slices.Contains(c.servers.all, server) {
		return false
	}
	if server != c.trying {
		c.trying, c.moving = server, false
	}
	return true
}

// dialer returns the Dialer for one attempt. It looks up the server's name first, so that a slow name server does not
// use up the attempt's time.
func (c *Client) dialer(ctx context.Context, server string) (Dialer, error) {
	if c.opts.dial != nil {
		return c.opts.dial, nil
	}
	return c.opts.resolve(ctx, server)
}

// resolve returns a Dialer for the current addresses of server.
func resolve(ctx context.Context, server string) (Dialer, error) {
	r, err := sock.Resolve(ctx, server)
	if err != nil {
		return nil, err
	}
	// The addresses may be different servers, and the resolver's first may accept connections without serving them.
	rand.Shuffle(len(r.Addrs), func(i, j int) { r.Addrs[i], r.Addrs[j] = r.Addrs[j], r.Addrs[i] })
	return func(ctx context.Context, _ string) (net.Conn, error) { return r.Dial(ctx) }, nil
}
