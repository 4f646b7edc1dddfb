// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"paddock/zk"
)

// ErrEmpty means that a queue has no item that is due and not held by a consumer.
var ErrEmpty = errors.New("recipes: no item is available")

// queue is what the four queues share. Its path is the parent of the items.
type queue struct {
	base
	kind    queueKind
	prefix  string // of the items' names
	invalid error  // the error of every call, if the options do not fit the kind
	backlog backlog
}

func newQueue(b base, kind queueKind) *queue {
	q := &queue{base: b, kind: kind, prefix: "queue-"}
	if b.layout == Kazoo {
		q.prefix = "entry-"
		if kind == delayQueue || kind == idQueue {
			q.invalid = fmt.Errorf("recipes: kazoo has no such queue: %w", errors.ErrUnsupported)
		}
		q.kind = priorityQueue // any producer may give a priority
	}
	switch {
	case b.lockPath == "" && b.layout == Kazoo:
		q.path, q.lockPath = b.child("entries"), b.child("taken")
	case b.lockPath == "":
		q.lockPath = b.path + "-locks"
	case b.lockPath == b.path:
		q.invalid = fmt.Errorf("recipes: the queue %s is its own lock path: %w", b.path, zk.ErrBadArguments)
	}
	return q
}

// Take waits for an item and claims it. The caller must then call [Item.Ack] or
// [Item.Release].
//
// If a znode is not a valid item, Take fails with [ErrMalformed]. The znode
// remains, and later calls skip it.
func (q *queue) Take(ctx context.Context) (*Item, error) {
	item, err := q.TryTake(ctx)
	if errors.Is(err, ErrEmpty) {
		err = retry(ctx, func() error {
			item, err = q.wait(ctx)
			return err
		})
	}
	return item, err
}

// TryTake is like Take, but fails with [ErrEmpty] if no item is available.
func (q *queue) TryTake(ctx context.Context) (*Item, error) {
	item, _, err := q.next(ctx)
	return item, err
}

// Len returns the number of items, including those that are held or not due. The
// items of one putMulti of Curator count as one.
func (q *queue) Len(ctx context.Context) (int, error) {
	entries, _, err := q.entries(ctx)
	return len(entries), err
}

func (q *queue) put(ctx context.Context, label string, data []byte) error {
	if q.invalid != nil {
		return q.invalid
	}
	if q.layout == Curator {
		data = encodeItems(data)
	} else if data == nil {
		data = []byte{} // kazoo reads null as "no item"
	}
	op := zk.CreateOp(q.child(q.prefix+label), data, q.acl, zk.Sequential)
	for {
		if err := q.commit(ctx, q.lockPath, op, len(data)); !errors.Is(err, zk.ErrNoNode) {
			return err
		}
		// These are not containers: the numbers must not restart, and other clients
		// create the two only once.
		for _, dir := range []string{q.path, q.lockPath} {
			if err := q.ensure(ctx, dir, []byte{}); err != nil {
				return err
			}
		}
	}
}

// wait looks for an item whenever one may have been added, released or become due.
func (q *queue) wait(ctx context.Context) (*Item, error) {
	var events [2]<-chan zk.Event
	for i, dir := range []string{q.path, q.lockPath} {
		w, err := q.c.AddWatch(ctx, dir, zk.Persistent)
		if err != nil {
			return nil, err
		}
		defer w.Close()
		events[i] = w.Events()
	}
	var due <-chan time.Time
	for {
		if len(events[0])+len(events[1]) == 0 { // one look serves a burst of events
			item, nextDue, err := q.next(ctx)
			if !errors.Is(err, ErrEmpty) {
				return item, err
			}
			if due = nil; !nextDue.IsZero() {
				due = time.After(time.Until(nextDue))
			}
		}
		var err error
		select {
		case ev := <-events[0]:
			err = gap(ev)
		case ev := <-events[1]:
			err = gap(ev)
		case <-due:
		case <-ctx.Done():
			err = ctx.Err()
		}
		if err != nil {
			return nil, err
		}
	}
}

// maxMisses is how many items a consumer loses to others before it updates its backlog.
const maxMisses = 8

// next claims the first available item. With ErrEmpty it returns when the next
// item is due, or the zero time.
func (q *queue) next(ctx context.Context) (*Item, time.Time, error) {
	if err := q.checkBacklog(ctx); err != nil {
		return nil, time.Time{}, err
	}
	for {
		for range maxMisses {
			e, ok := q.backlog.pop()
			if !ok {
				break
			}
			item, err := q.open(ctx, e)
			if err != nil {
				q.backlog.clear() // e keeps its place
			}
			if item != nil || err != nil {
				return item, time.Time{}, err
			}
		}
		if q.trimBacklog(ctx) {
			continue
		}
		if due, err := q.fillBacklog(ctx); err != nil {
			return nil, due, err
		}
	}
}

// checkBacklog clears the backlog if a new item may belong before it.
func (q *queue) checkBacklog(ctx context.Context) error {
	if q.kind == plainQueue || q.kind == idQueue {
		return nil
	}
	return retry(ctx, func() error {
		stat, _, err := q.c.Exists(ctx, q.path)
		q.backlog.clearIfGrown(stat)
		return err
	})
}

// trimBacklog drops the first entries of a long backlog that others have taken, and reports
// whether it has reached an available one. Without it, each of many consumers would list the
// queue for each item. After an error the caller lists, and that retries or reports it.
func (q *queue) trimBacklog(ctx context.Context) bool {
	head := q.backlog.head()
	if len(head) == 0 {
		return false
	}
	claims := q.c.Async(ctx, zk.ChildrenOp(q.lockPath))
	items := make([]*zk.Future[zk.OpResult], len(head))
	for i, e := range head {
		items[i] = q.c.Async(ctx, zk.ExistsOp(q.child(e.name)))
	}
	claimed, err := claims.Wait()
	if err != nil {
		return false
	}
	for i, e := range head {
		if item, err := items[i].Wait(); err != nil || item.Exists && !slices.Contains(claimed.Names, e.name) {
			return err == nil
		}
		q.backlog.drop(e)
	}
	return false
}

// fillBacklog lists the available items. If there are none, its results are those of next.
func (q *queue) fillBacklog(ctx context.Context) (due time.Time, err error) {
	entries, stat, err := q.entries(ctx)
	if err != nil {
		return due, err
	}
	claims, err := q.children(ctx, q.lockPath)
	if err != nil {
		return due, err
	}
	slices.Sort(claims)
	entries = slices.DeleteFunc(entries, func(e entry) bool {
		_, claimed := slices.BinarySearch(claims, e.name)
		return claimed
	})
	slices.SortFunc(entries, entry.compare)
	now := time.Now().UnixMilli()
	if i := slices.IndexFunc(entries, func(e entry) bool { return e.due > now }); i >= 0 {
		entries, due = entries[:i], time.UnixMilli(entries[i].due)
	}
	if q.backlog.fill(entries, stat) == 0 {
		return due, ErrEmpty
	}
	return due, nil
}

// entries lists the items in no particular order, with the Stat of their parent.
func (q *queue) entries(ctx context.Context) (entries []entry, stat zk.Stat, err error) {
	if q.invalid != nil {
		return nil, stat, q.invalid
	}
	var names []string
	err = retry(ctx, func() error {
		names, stat, err = q.c.ChildrenWithStat(ctx, q.path)
		return ignore(err, zk.ErrNoNode)
	})
	for _, name := range names {
		if strings.HasPrefix(name, q.prefix) {
			entries = append(entries, q.kind.parse(name))
		}
	}
	return entries, stat, err
}
