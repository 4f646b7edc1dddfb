// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"time"
)

var errDisconnected = errors.New("the session has no server")

// A keeper keeps a session with the timing of the Java client. It pings after a third of the
// timeout, and leaves a server that is silent for two thirds. Then it tries its servers in
// turn, each for its share of the timeout. It replaces a session that has expired.
type keeper struct {
	addrs   []string
	timeout time.Duration
	backoff time.Duration // the longest random wait before an attempt
	cancel  context.CancelFunc

	mu      sync.Mutex
	client  *client // nil without a server
	xid     int32
	waiting []func(error) // for replies, in their order
	closing bool
	troubles
}

// troubles counts what has happened to a session.
type troubles struct {
	disconnected int // Curator says SUSPENDED
	lost         int // it has expired, or had no server for its whole timeout: Curator says LOST
}

// keep opens a session at the first of addrs.
func keep(ctx context.Context, addrs []string, timeout, backoff time.Duration) (*keeper, error) {
	c, err := dialWith(addrs[0], buffer{}.handshake(timeout, session{}), patience)
	if err != nil {
		return nil, err
	}
	k := &keeper{addrs: addrs, timeout: timeout, backoff: backoff, client: c}
	ctx, k.cancel = context.WithCancel(ctx)
	go func() {
		for at := 0; c != nil; c, at = k.resume(ctx, c.session, at) {
			k.serve(ctx, c)
		}
	}()
	return k, nil
}

// submit sends a request without waiting. done gets its result.
func (k *keeper) submit(request func(xid int32) buffer, done func(error)) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.client == nil {
		done(errDisconnected)
		return
	}
	k.xid++
	k.waiting = append(k.waiting, done)
	k.send(k.client, request(k.xid))
}

// send leaves it to serve to notice a failure.
func (k *keeper) send(c *client, request buffer) {
	c.conn.SetWriteDeadline(time.Now().Add(k.timeout))
	if _, err := c.conn.Write(request); err != nil {
		c.conn.Close()
	}
}

func (k *keeper) connected() bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.client != nil
}

// close ends the session after the requests that are under way.
func (k *keeper) close() troubles {
	defer k.cancel()
	k.mu.Lock()
	k.closing = true
	seen := k.troubles
	k.mu.Unlock()
	closed := make(chan error, 1)
	k.submit(func(xid int32) buffer { return buffer{}.bare(xid, opClose) }, func(err error) { closed <- err })
	select {
	case <-closed:
	case <-time.After(k.timeout):
	}
	return seen
}

// serve hands out the replies of c until its connection ends.
func (k *keeper) serve(ctx context.Context, c *client) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go func() {
		defer c.conn.Close()
		for sleep(ctx, k.timeout/3) {
			k.send(c, buffer{}.bare(xidPing, opPing))
		}
	}()
	for {
		c.conn.SetReadDeadline(time.Now().Add(k.timeout * 2 / 3))
		frame, err := c.receive()
		if err != nil {
			break
		}
		k.mu.Lock()
		if getInt(frame) > 0 && len(k.waiting) > 0 {
			k.waiting[0](replyError(frame))
			k.waiting = k.waiting[1:]
		}
		k.mu.Unlock()
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, done := range k.waiting {
		done(errDisconnected)
	}
	k.client, k.waiting = nil, nil
	k.disconnected++
	if k.closing {
		k.cancel()
	}
}

// resume tries the servers after addrs[at] until one takes the session, or ctx ends.
func (k *keeper) resume(ctx context.Context, s session, at int) (*client, int) {
	since, lost := clock(), false
	for sleep(ctx, rand.N(k.backoff)) {
		at = (at + 1) % len(k.addrs)
		share := k.timeout / time.Duration(len(k.addrs))
		if s.id == 0 {
			share = sessionTimeout // a new session waits for flushes
		}
		c, err := dialWith(k.addrs[at], buffer{}.handshake(k.timeout, s), share)
		if err == errRefused {
			s = session{}
		}
		k.mu.Lock()
		if !lost && (err == errRefused || clock()-since >= k.timeout) {
			lost = true
			k.lost++
		}
		k.client = c
		k.mu.Unlock()
		if c != nil {
			return c, at
		}
	}
	return nil, at
}
