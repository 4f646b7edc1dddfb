// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"context"
	"errors"
	"math"
	"slices"
	"strings"
	"time"

	"paddock/zk"
)

// A waiter is a call of Take that has found no item.
//
// If all waiters raced for each new item, each loser would cost a write. So they stand in a
// line, and only the first claims. A place is an ephemeral sequential znode in the lock path.
// The line only saves writes: claims decide who has an item, and other libraries ignore it.
// If the first waiter is paused or gone, the second takes over after 250 ms, and the hundredth after 2.5 s.
type waiter struct {
	q       *queue
	place   string // a name in the lock path, or ""
	refused bool   // the lock path has no room for a place
}

const (
	placePrefix = "waiter-"
	// patience is how long the second in line lets an item wait for the first.
	patience = 250 * time.Millisecond
	// auditInterval bounds how long a waiter overlooks a znode that sends it no events.
	auditInterval = 5 * time.Second
	// spareLife is how long a place is kept for the next call of a consumer that polls.
	spareLife = time.Second
	// maxPassed keeps the transaction of pass small.
	maxPassed = 500
)

// parsePlace reports whether name is that of a place.
func parsePlace(name string) (entry, bool) {
	return entry{name: name, rank: name[max(len(name)-numberLength, 0):]}, strings.HasPrefix(name, placePrefix)
}

// wait claims an item when the waiter's turn has come.
func (w *waiter) wait(ctx context.Context) (item *Item, err error) {
	backlog := w.q.backlog
	if err := backlog.update(ctx, true); err != nil {
		if errors.Is(err, zk.ErrUnimplemented) { // an old server can still be drained
			if item, err := w.q.TryTake(ctx); err != ErrEmpty {
				return item, err
			}
		}
		return nil, err
	}
	defer w.leave(ctx)
	select {
	case w.place = <-w.q.spare:
	default:
		err = w.join(ctx)
	}
	audit := time.NewTicker(auditInterval)
	defer audit.Stop()
	var last outlook
	var since time.Time // an item has waited for the same first waiter since then
	rank := 0           // when the waiter last had a place
	for item == nil && err == nil {
		o := backlog.outlook(w.place)
		if o.placed {
			rank = o.rank
		} else {
			o.rank += rank // those that were passed together must not return together
		}
		if !last.ready || o.head != last.head {
			since = time.Now()
		}
		last = o
		// The turns are far enough apart to avoid races, and a long line is still passed soon.
		next := since.Add(time.Duration(float64(patience) * math.Sqrt(float64(o.rank))))
		if !o.ready {
			next = o.due
		}
		switch {
		case !o.live:
			err = backlog.update(ctx, true)
		case w.place != "" && !o.placed:
			err = w.checkPlace(ctx)
		case !o.ready || time.Now().Before(next):
			err = w.sleep(ctx, o.changed, next, audit.C)
		case w.place == "" && !w.refused:
			err = w.join(ctx) // only now, or slow consumers would be passed again and again
		case w.place != "" && o.rank > 0:
			err, since = w.pass(ctx, o.head), time.Now()
		default:
			item, err = w.claim(ctx)
		}
	}
	return item, err
}

// sleep waits for a change, or until the time next unless that is zero.
func (w *waiter) sleep(ctx context.Context, changed <-chan struct{}, next time.Time, audit <-chan time.Time) error {
	var timer <-chan time.Time
	if !next.IsZero() {
		timer = time.After(time.Until(next))
	}
	select {
	case <-changed:
	case <-timer:
	case <-audit:
		if err := w.q.backlog.update(ctx, true); err != nil {
			return err
		}
		return w.q.backlog.reportStray(ctx)
	case <-ctx.Done():
		return ctx.Err()
	}
	return nil
}

func (w *waiter) path(place string) string { return w.q.at(w.q.lockPath).child(place) }

// join takes the last place.
func (w *waiter) join(ctx context.Context) error {
	b := w.q.lasting()
	b.acl = zk.ReadACL // only a reader gets events
	path, err := b.createProtected(ctx, w.path(placePrefix+w.q.layout.uuid()+"-"), nil, zk.Ephemeral|zk.Sequential)
	if w.refused = forbidden(err); err != nil && !w.refused {
		return err
	}
	_, w.place = split(path)
	return w.q.backlog.update(ctx, true)
}

// checkPlace finds out why the backlog lacks the waiter's place: it was passed, or an event is late.
func (w *waiter) checkPlace(ctx context.Context) error {
	return Retry(ctx, func() error {
		_, exists, err := w.q.c.Exists(ctx, w.path(w.place))
		if err != nil {
			return err
		}
		if !exists {
			w.place = ""
		}
		return w.q.backlog.update(ctx, true)
	})
}

// pass deletes the places before the waiter's. Their consumers have let an item wait, so
// they are paused, slow or gone.
func (w *waiter) pass(ctx context.Context, head string) error {
	return Retry(ctx, func() error {
		// A claim may be on its way through a slow ensemble.
		if err := w.q.c.Sync(ctx, w.q.lockPath); err != nil {
			return err
		}
		if err := w.q.backlog.update(ctx, true); err != nil {
			return err
		}
		if o := w.q.backlog.outlook(w.place); !o.ready || !o.placed || o.head != head {
			return nil
		}
		var ops []zk.Op
		// In this order, a consumer that reads the events late never finds itself first.
		for _, place := range slices.Backward(w.q.backlog.before(w.place, maxPassed)) {
			ops = append(ops, zk.DeleteOp(w.path(place), zk.AnyVersion))
		}
		_, err := w.q.c.Multi(ctx, ops...)
		return ignore(err, zk.ErrNoNode)
	})
}

// claim makes one attempt at the first item, and gives up the place with it.
func (w *waiter) claim(ctx context.Context) (*Item, error) {
	var leave []zk.Op
	if w.place != "" {
		leave = append(leave, zk.DeleteOp(w.path(w.place), zk.AnyVersion))
	}
	item, err := w.q.first(ctx, leave...)
	if err == nil {
		w.place = ""
	}
	if errors.Is(err, zk.ErrQuotaExceeded) && w.place != "" { // the claim needs the room
		w.q.discard(w.path(w.place))
		w.place, w.refused, err = "", true, nil
	}
	if item == nil && (err == nil || err == errMissed || err == ErrEmpty) {
		return nil, w.q.backlog.update(ctx, true)
	}
	return item, err
}

// leave gives up the place. After a deadline it first offers it to the queue's next waiter.
func (w *waiter) leave(ctx context.Context) {
	switch {
	case w.place == "":
	case ctx.Err() != context.DeadlineExceeded:
		w.q.discard(w.path(w.place))
	default:
		go func() {
			select {
			case w.q.spare <- w.place:
			case <-w.q.c.Done():
			case <-time.After(spareLife):
				w.q.remove(context.Background(), w.path(w.place))
			}
		}()
	}
}
