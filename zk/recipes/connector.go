// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"context"
	"errors"
	"sync"

	"paddock/zk"
)

// A Connector replaces a client whose session has ended. Caches, groups and other
// recipes that outlast a session take one in place of a [zk.Client]. It is safe
// for concurrent use.
type Connector struct {
	connect func(context.Context) (*zk.Client, error)
	life    context.Context
	end     context.CancelFunc

	turn gate
	c    *zk.Client // nil before the first session

	mu    sync.Mutex // orders the start of a task and the end of life
	tasks sync.WaitGroup
}

// NewConnector returns a Connector that calls connect whenever it needs a
// session. That function calls [zk.Connect] and adds any credentials.
func NewConnector(connect func(context.Context) (*zk.Client, error)) *Connector {
	life, end := context.WithCancel(context.Background())
	return &Connector{connect: connect, life: life, end: end, turn: newGate()}
}

// Client returns the current client, or a new one if that has stopped.
func (conn *Connector) Client(ctx context.Context) (*zk.Client, error) {
	if err := conn.turn.enter(ctx); err != nil {
		return nil, err
	}
	defer conn.turn.leave()
	if conn.life.Err() != nil {
		return nil, zk.ErrClosed
	}
	if conn.c != nil && !conn.c.State().Final() {
		return conn.c, nil
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(conn.life, cancel)()
	c, err := conn.connect(ctx)
	if err != nil {
		return nil, err
	}
	conn.c = c
	return c, nil
}

// Close stops the recipes that use the Connector, and closes its client.
func (conn *Connector) Close() error {
	conn.mu.Lock()
	conn.end()
	conn.mu.Unlock()
	conn.tasks.Wait()
	conn.turn.enter(context.Background())
	defer conn.turn.leave()
	if conn.c == nil {
		return nil
	}
	return conn.c.Close()
}

// do is like retry, but also continues in a new session.
func (conn *Connector) do(ctx context.Context, f func(*zk.Client) error) error {
	return retryIf(ctx, recoverable, func() error {
		c, err := conn.Client(ctx)
		if err != nil {
			return err
		}
		return f(c)
	})
}

// recoverable reports whether another attempt may succeed, perhaps in a new session.
func recoverable(err error) bool { return transient(err) || errors.Is(err, zk.ErrSessionExpired) }

// A gate is a mutex whose wait ends with a context.
type gate chan struct{}

func newGate() gate { return make(gate, 1) }

func (g gate) enter(ctx context.Context) error {
	select {
	case g <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (g gate) leave() { <-g }
