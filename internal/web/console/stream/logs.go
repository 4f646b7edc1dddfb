// SPDX-License-Identifier: Apache-2.0

package stream

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"paddock/internal/ops/history/past"
	"paddock/internal/ops/history/visible"
	"paddock/internal/web/console/api"
	"paddock/proto"
	"paddock/zk"
)

const (
	lookEvery = time.Second     // at the logs, for the changes that fire no watch
	usualLag  = 2 * time.Second // of the files behind a session's server; they may be another member's
	usualLoad = time.Minute     // of a step of opening the files, which reads a snapshot or whole logs
	keepIdle  = time.Minute     // a logReader outlasts its streams, so a lone caller that returns does not open the files again

	minRetry, maxRetry = 250 * time.Millisecond, 15 * time.Second // after the files have failed
)

// A logReader reads the logs of one ensemble for all its streams, on a goroutine of its own.
type logReader struct {
	hub      *hub
	ensemble *api.Ensemble
	replayer *visible.Replayer
	cancel   context.CancelFunc
	current  atomic.Pointer[logStatus]

	// The hub's mutex guards these.
	sessions map[*zk.Client]int // of its streams, with their number
	idle     *time.Timer
}

// joinLogs returns the reader of an ensemble for a stream with the session c. The caller must call leave.
func (h *hub) joinLogs(e *api.Ensemble, c *zk.Client) *logReader {
	h.mu.Lock()
	defer h.mu.Unlock()
	l := h.logs[e]
	if l == nil {
		ctx, cancel := context.WithCancel(context.Background())
		l = &logReader{hub: h, ensemble: e, replayer: visible.NewReplayer(ctx, e.OpenFiles), cancel: cancel, sessions: map[*zk.Client]int{}}
		l.current.Store(&logStatus{changed: make(chan struct{})})
		h.logs[e] = l
		go l.run(ctx)
	}
	l.sessions[c]++
	return l
}

func (l *logReader) leave(c *zk.Client) {
	l.hub.mu.Lock()
	defer l.hub.mu.Unlock()
	l.sessions[c]--
	if l.sessions[c] > 0 {
		return
	}
	delete(l.sessions, c)
	if l.idle != nil {
		l.idle.Stop()
	}
	l.idle = time.AfterFunc(keepIdle, func() {
		l.hub.mu.Lock()
		defer l.hub.mu.Unlock()
		if len(l.sessions) == 0 {
			l.stop()
		}
	})
}

// stop lets the next stream start a new reader. The caller holds the hub's mutex.
func (l *logReader) stop() {
	l.cancel()
	if l.hub.logs[l.ensemble] == l {
		delete(l.hub.logs, l.ensemble)
	}
}

// borrowSession returns the session of any stream, since the servers may admit none without a caller's
// credentials. If no session is alive, it stops the reader and returns nil.
func (l *logReader) borrowSession() *zk.Client {
	l.hub.mu.Lock()
	defer l.hub.mu.Unlock()
	for c := range l.sessions {
		if !c.State().Final() {
			return c
		}
	}
	l.stop()
	return nil
}

// run opens the files again after each failure. Streams keep their position meanwhile, and then replay from there.
func (l *logReader) run(ctx context.Context) {
	pause := minRetry
	for c := l.borrowSession(); c != nil; c = l.borrowSession() {
		err := l.follow(ctx, c)
		status := l.status()
		if status.tail != nil {
			pause = minRetry
		}
		if c.State().Final() { // the files are not to blame
			l.report(nil, status.since, status.lag)
			continue
		}
		l.reportLag(nil, time.Now(), err)
		select {
		case <-time.After(pause):
		case <-c.Done():
		case <-ctx.Done():
			return
		}
		pause = min(2*pause, maxRetry)
	}
}

// follow reads the logs as far as the session c and the feeds announce. It ends with an error.
func (l *logReader) follow(ctx context.Context, c *zk.Client) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	t := &tail{announced: make(chan struct{}, 1)}
	go func() { cancel(t.poll(ctx, c)) }()
	err := l.open(ctx, c, t)
	for err == nil {
		var prompt bool
		prompt, err = l.watchTime(usualLag, func() error { return t.reach(ctx, t.target()) })
		switch status := l.status(); {
		case err != nil:
		case prompt:
			l.report(t, time.Time{}, "")
			select {
			case <-t.announced:
			case <-ctx.Done():
				err = ctx.Err()
			}
		case status.tail != nil: // the files are slow, but they move, so the streams wait anew
			l.report(t, time.Now(), status.lag)
		}
	}
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return err
}

// open gives t a follower at the present.
func (l *logReader) open(ctx context.Context, c *zk.Client, t *tail) error {
	var start proto.Zxid
	_, err := l.watchTime(usualLoad, func() (err error) {
		if start, err = visible.Now(ctx, c); err != nil {
			return err
		}
		files, err := l.ensemble.ProvenFiles(ctx, c)
		if err != nil {
			return err
		}
		t.Follower = visible.Follow(ctx, files, start)
		return t.Advance(start)
	})
	if errors.Is(err, past.ErrBehind) {
		_, err = l.watchTime(usualLag, func() error { return t.reach(ctx, start) })
	}
	if err != nil {
		return err
	}
	_, err = l.watchTime(usualLoad, t.Prepare)
	return err
}

var errLate = errors.New("the transaction logs lack the server's last transactions")

// watchTime runs work, and tells the streams of a lag as soon as it has taken longer than usual. So
// no stream waits without a bound, even for a disk that hangs.
func (l *logReader) watchTime(usual time.Duration, work func() error) (prompt bool, err error) {
	began, reported := time.Now(), make(chan struct{})
	timer := time.AfterFunc(usual, func() {
		l.reportLag(l.status().tail, began, errLate)
		close(reported)
	})
	err = work()
	prompt = timer.Stop()
	if !prompt {
		<-reported
	}
	return prompt, err
}

// A tail is one opening of the files.
type tail struct {
	*visible.Follower
	committed atomic.Int64  // the highest zxid that was announced
	announced chan struct{} // wakes the logReader
}

// announce asks for the changes up to z, which is committed.
func (t *tail) announce(z proto.Zxid) {
	for known := t.target(); known < z; known = t.target() {
		if t.committed.CompareAndSwap(int64(known), int64(z)) {
			signal(t.announced)
		}
	}
}

func (t *tail) target() proto.Zxid { return proto.Zxid(t.committed.Load()) }

// poll announces the present, with the only requests that idle streams cause. It ends with an error.
func (t *tail) poll(ctx context.Context, c *zk.Client) error {
	tick := time.NewTicker(lookEvery)
	defer tick.Stop()
	for {
		z, err := visible.Now(ctx, c)
		if err != nil {
			return err
		}
		t.announce(z)
		select {
		case <-tick.C:
		case <-c.Done():
			return zk.ErrSessionExpired
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// reach reads the logs up to z, and waits for them as long as it takes.
func (t *tail) reach(ctx context.Context, z proto.Zxid) error {
	for pause := time.Millisecond; ; pause = min(2*pause, lookEvery/2) {
		if err := t.Advance(z); !errors.Is(err, past.ErrBehind) {
			return err
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}
