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
	cancel context.CancelFunc
	ready  chan struct{} // closed by the first report of success
	done   chan struct{} // closed when the goroutine ends

	// Owned by the goroutine.
	started bool // ready is closed
	pause   time.Duration

	mu  sync.Mutex
	err error // the last report
}

// start runs serve in the background, and waits until it reports success. Until
// then an error that is not recoverable ends the task.
func (t *task) start(ctx context.Context, conn *Connector, serve func(context.Context, *zk.Client) error) error {
	life, cancel := context.WithCancel(conn.life)
	t.cancel, t.ready, t.done, t.pause = cancel, make(chan struct{}), make(chan struct{}), minPause
	conn.mu.Lock()
	if life.Err() != nil {
		conn.mu.Unlock()
		return zk.ErrClosed
	}
	conn.tasks.Go(func() {
		defer close(t.done)
		defer cancel()
		t.report(t.run(life, conn, serve))
	})
	conn.mu.Unlock()
	select {
	case <-t.ready:
		return nil
	case <-t.done:
		return t.lastErr()
	case <-ctx.Done():
		defer t.stop()
		return errors.Join(ctx.Err(), t.lastErr())
	}
}

func (t *task) run(ctx context.Context, conn *Connector, serve func(context.Context, *zk.Client) error) error {
	for {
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
		select {
		case <-time.After(t.pause):
			t.pause = min(2*t.pause, maxPause)
		case <-ctx.Done():
			return zk.ErrClosed
		}
	}
}

// report records why the recipe is not working, or nil. Only the goroutine calls it.
func (t *task) report(err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.err = err; err != nil {
		return
	}
	t.pause = minPause
	if !t.started {
		t.started = true
		close(t.ready)
	}
}

func (t *task) lastErr() error {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.err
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
