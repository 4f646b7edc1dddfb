// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"context"
	"errors"
	"maps"
	"time"

	"paddock/zk"
)

// A feed is the pair of watches that keeps a backlog up to date. They are recursive, because
// only such events name the child.
type feed struct {
	items, locks *zk.Watcher
	flushes      chan chan struct{} // each is closed when the events before it are applied
	done         chan struct{}      // closed when the feed's goroutine has ended
}

// listCost is about how many events cost as much as a new feed of an empty queue.
const listCost = 100

// update makes the backlog at least as new as the server is now. Only a backlog that will be
// used again gets a feed, unless watch asks for one.
func (b *backlog) update(ctx context.Context, watch bool) error {
	return Retry(ctx, func() error {
		if err := b.recheck(ctx); err != nil {
			return err
		}
		if ok, err := b.verify(ctx); ok || err != nil {
			return err
		}
		if err := b.loading.enter(ctx); err != nil {
			return err
		}
		defer b.loading.leave()
		if ok, err := b.verify(ctx); ok || err != nil { // another goroutine may have loaded it
			return err
		}
		return b.load(ctx, watch)
	})
}

// verify applies the events that are due, and reports whether the feed still works. A client
// gets no events for a znode that it may not read, so verify compares the numbers of children.
func (b *backlog) verify(ctx context.Context) (bool, error) {
	b.mu.Lock()
	f, itemChanges, lockChanges := b.feed, b.items.changes, b.locks.changes
	b.mu.Unlock()
	if f == nil {
		return false, nil
	}
	items, locks, err := b.ask(ctx, zk.ExistsOp)
	if err != nil {
		return false, err
	}
	f.flush()
	b.mu.Lock()
	defer b.mu.Unlock()
	differs := func(d *directory, stat zk.Stat, changes int) bool {
		n := len(d.names) - int(stat.NumChildren)
		return max(n, -n) > d.changes-changes // some changes may be newer than stat
	}
	if differs(&b.items, items.Stat, itemChanges) || differs(&b.locks, locks.Stat, lockChanges) {
		b.stop(f)
	}
	return b.feed == f, nil
}

// ask applies a read to both directories. A missing one has an empty result.
func (b *backlog) ask(ctx context.Context, op func(string) zk.Op) (items, locks zk.OpResult, err error) {
	second := b.q.c.Async(ctx, op(b.q.lockPath))
	if items, err = b.q.c.Async(ctx, op(b.q.path)).Wait(); ignore(err, zk.ErrNoNode) == nil {
		locks, err = second.Wait()
	}
	return items, locks, ignore(err, zk.ErrNoNode)
}

// load lists the directories. The watches come first, so every later change has an event.
func (b *backlog) load(ctx context.Context, watch bool) error {
	b.mu.Lock()
	reused, err := b.calls > 1, b.unwatchable
	b.mu.Unlock()
	var f *feed
	if err == nil && (watch || reused) {
		f, err = b.watch(ctx)
	}
	if err != nil && (watch || !errors.Is(err, zk.ErrUnimplemented)) {
		return err
	}
	items, locks, err := b.ask(ctx, zk.ChildrenWithStatOp)
	if err != nil {
		f.close()
		return err
	}
	b.mu.Lock()
	reborn := int64(items.Stat.Czxid) != b.items.created && b.items.created != 0 // a new parent reuses the names
	b.items.fill(items.Names, items.Stat)
	b.locks.fill(locks.Names, locks.Stat)
	maps.DeleteFunc(b.bad, func(name string, _ error) bool { return reborn || !b.items.names[name] })
	b.feed, b.missed = f, ""
	b.notify()
	b.mu.Unlock()
	if f != nil {
		go b.follow(f)
		f.flush()
	}
	return nil
}

func (b *backlog) watch(ctx context.Context) (f *feed, err error) {
	f = &feed{flushes: make(chan chan struct{}), done: make(chan struct{})}
	if f.items, err = b.q.c.AddWatch(ctx, b.q.path, zk.Recursive); err == nil {
		if f.locks, err = b.q.c.AddWatch(ctx, b.q.lockPath, zk.Recursive); err == nil {
			return f, nil
		}
		f.items.Close()
	}
	if errors.Is(err, zk.ErrUnimplemented) {
		b.mu.Lock()
		defer b.mu.Unlock()
		b.unwatchable = err
	}
	return nil, err
}

// maxRechecks bounds the bad items that one recheck reads.
const maxRechecks = 16

// recheck ends the skipping of items that have been mended, since no event tells of a new ACL.
func (b *backlog) recheck(ctx context.Context) error {
	var sample []string
	b.mu.Lock()
	if time.Since(b.rechecked) >= auditInterval {
		b.rechecked = time.Now()
		for name, why := range b.bad { // in random order
			// A reply that is too large would cut the connection again.
			if _, large := errors.AsType[*zk.ReplyTooLargeError](why); !large && len(sample) < maxRechecks {
				sample = append(sample, name)
			}
		}
	}
	b.mu.Unlock()
	for _, name := range sample {
		_, _, err := b.q.read(ctx, b.q.child(name))
		if ignore(ignore(err, ErrMalformed), zk.ErrNoNode) != nil {
			return err
		}
		b.mu.Lock()
		if errors.Is(err, ErrMalformed) {
			b.bad[name] = err
		} else {
			delete(b.bad, name)
			b.notify()
		}
		b.mu.Unlock()
	}
	return nil
}

// follow applies events until the feed is stopped or has a gap.
func (b *backlog) follow(f *feed) {
	defer close(f.done)
	for live := true; live; {
		var items, locks []zk.Event
		var flushed chan struct{}
		select {
		case ev, ok := <-f.items.Events():
			items, live = append(items, ev), ok
		case ev, ok := <-f.locks.Events():
			locks, live = append(locks, ev), ok
		case flushed = <-f.flushes:
		}
		// Ack deletes an item before its claim. In this order, the item never looks free.
		locks = appendWaiting(locks, f.locks.Events())
		items = appendWaiting(items, f.items.Events())
		b.mu.Lock()
		live = live && b.feed == f && b.apply(&b.items, items) && b.apply(&b.locks, locks)
		if b.users == 0 {
			b.unused += len(items) + len(locks)
		}
		if !live || b.unused > len(b.items.names)+listCost { // a new list would be cheaper
			b.stop(f)
		}
		if len(items)+len(locks) > 0 {
			b.notify()
		}
		b.mu.Unlock()
		if flushed != nil {
			close(flushed)
		}
	}
}

func appendWaiting(events []zk.Event, ch <-chan zk.Event) []zk.Event {
	for range len(ch) {
		events = append(events, <-ch)
	}
	return events
}

// apply reports whether the events have no gap. The caller must hold b.mu.
func (b *backlog) apply(d *directory, events []zk.Event) bool {
	for _, ev := range events {
		if gap(ev) != nil {
			return false
		}
		if dir, name := split(ev.Path); dir == d.path && name != "" {
			if d.set(name, ev.Type != zk.EventDeleted); d == &b.items {
				delete(b.bad, name) // it may have been mended
			} else if name == b.missed {
				b.missed = ""
			}
		}
	}
	return true
}

// stop ends f, unless that has been replaced. The caller must hold b.mu.
func (b *backlog) stop(f *feed) {
	if f != nil && b.feed == f {
		f.close()
		b.feed = nil
		b.notify()
	}
}

func (f *feed) close() {
	if f != nil {
		f.items.Close()
		f.locks.Close()
	}
}

// flush waits until the events in the watchers' channels are applied. Those in their backlogs may follow later.
func (f *feed) flush() {
	flushed := make(chan struct{})
	select {
	case f.flushes <- flushed:
		<-flushed
	case <-f.done:
	}
}
