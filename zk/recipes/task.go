// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"paddock/zk"
)

// A task is the goroutine of a recipe that outlasts sessions. It calls the
// recipe's function again whenever that fails.
type task struct {
	conn   *Connector // nil if the task has a fixed client
	cancel context.CancelFunc
	ready  chan struct{} // closed by the first report of success
	done   chan struct{} // closed when the goroutine ends

	started bool // ready is closed; owned by the goroutine

	mu  sync.Mutex
	err error // the last report
}

// start runs serve in the background, and waits until it reports success. Until
// then an error that is not recoverable ends the task.
func (t *task) start(ctx context.Context, conn *Connector, serve func(context.Context, *zk.Client) error) error {
	t.conn = conn
	conn.mu.Lock()
	if conn.life.Err() != nil {
		conn.mu.Unlock()
		return zk.ErrClosed
	}
	conn.tasks.Go(t.prepare(conn.life, func(life context.Context) error { return t.run(life, conn, serve) }))
	conn.mu.Unlock()
	select {
	case <-t.ready:
		return nil
	case <-t.done:
		return t.lastErr()
	case <-ctx.Done():
		last := t.lastErr()
		t.stop() // an interrupted attempt to connect leaves its reason with conn
		if last == nil {
			return conn.explain(ctx.Err())
		}
		return errors.Join(ctx.Err(), last)
	}
}

// prepare returns the body of the goroutine, which calls f once.
func (t *task) prepare(ctx context.Context, f func(context.Context) error) func() {
	ctx, t.cancel = context.WithCancel(ctx)
	t.ready, t.done = make(chan struct{}), make(chan struct{})
	return func() {
		defer close(t.done)
		defer t.cancel()
		t.report(f(ctx))
	}
}

// largeReplyPause follows a reply that is too large. Each such reply breaks the connection,
// which the other recipes of the Connector share.
const largeReplyPause = time.Minute

func (t *task) run(ctx context.Context, conn *Connector, serve func(context.Context, *zk.Client) error) error {
	for pause := minPause; ; pause = min(2*pause, maxPause) {
		begun := time.Now()
		c, err := conn.Client(ctx)
		if err == nil {
			err = serve(ctx, c)
		}
		if ctx.Err() != nil {
			return zk.ErrClosed
		}
		if !t.started && !recoverable(err) {
			return err
		}
		t.report(err)
		if large, ok := errors.AsType[*zk.ReplyTooLargeError](err); ok && !large.OtherCall {
			pause = largeReplyPause
		} else if time.Since(begun) > maxPause { // a brief success must not end the back-off
			pause = minPause
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return zk.ErrClosed
		}
	}
}

// errReadOnly is the report of a recipe that works, but on a server without a quorum.
var errReadOnly = fmt.Errorf("recipes: the server has no quorum, so its data may be old: %w", zk.ErrNotReadOnly)

// report records why the recipe is not working, or nil. Only the goroutine calls it.
func (t *task) report(err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.err = err; err != nil && err != errReadOnly {
		return
	}
	if !t.started {
		t.started = true
		close(t.ready)
	}
}

func (t *task) lastErr() error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.conn == nil || t.err == nil || t.err == zk.ErrClosed {
		return t.err
	}
	return t.conn.explain(t.err)
}

func (t *task) stop() {
	t.cancel()
	<-t.done
}

// gap returns an error if ev means that its Watcher may miss changes. The caller
// must then set a new watch and read again.
func gap(ev zk.Event) error {
	switch {
	case ev.Err != nil:
		return ev.Err
	case ev.Type == zk.EventSession, ev.Type == zk.EventPersistentWatchRemoved:
		return fmt.Errorf("recipes: the watch was interrupted: %w", zk.ErrConnectionLoss)
	}
	return nil
}
