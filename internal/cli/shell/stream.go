// SPDX-License-Identifier: Apache-2.0

package shell

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"paddock/proto"
	"paddock/zk"
)

// runWatch prints the next change, or with -f all changes until it is interrupted.
func runWatch(ctx context.Context, s *shell, a *arguments) error {
	mode := zk.Persistent
	if a.has('R') {
		mode = zk.Recursive
	}
	w, err := s.c.AddWatch(ctx, a.word(0), mode)
	if err != nil {
		return err
	}
	defer w.Close()
	s.warnIfMissing(ctx, a.word(0))
	seen := writeUnknown
	if followsValue(a) {
		seen = s.lastWrite(ctx, a.word(0))
	}
	s.warn("Watching %s", a.word(0))
	err = s.stream(ctx, w, a, seen)
	if a.has('f') && errors.Is(err, context.Canceled) {
		return nil // the normal end
	}
	return err
}

// followsValue reports whether watch prints every value of a single znode.
func followsValue(a *arguments) bool { return a.has('f') && a.has('d') && !a.has('R') }

// These stand in for the zxid of a znode's last write.
const (
	writeUnknown proto.Zxid = -1
	znodeMissing proto.Zxid = -2
)

func (s *shell) lastWrite(ctx context.Context, path string) proto.Zxid {
	switch stat, exists, err := s.c.Exists(ctx, path); {
	case err != nil:
		return writeUnknown
	case !exists:
		return znodeMissing
	default:
		return stat.Mzxid
	}
}

// stream prints the events of w. With followsValue, seen is the last write that the user knows of.
func (s *shell) stream(ctx context.Context, w *zk.Watcher, a *arguments, seen proto.Zxid) error {
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case ev, open := <-w.Events():
			if !open {
				return zk.ErrClosed
			}
			switch err := cmp.Or(s.printChange(ctx, ev, a.has('d'), &seen), ev.Err); {
			case err != nil:
				return err
			case ev.Type == zk.EventSession && !a.has('f'): // the one change might never be reported
				return &zk.Error{Op: "watch", Path: w.Path(), Code: zk.ErrConnectionLoss}
			case !a.has('f'):
				return nil
			case ev.Type != zk.EventSession || ev.State == zk.Disconnected:
			case followsValue(a):
				s.warn("Intermediate changes during the disconnection are not shown")
				if err := s.printMissedChange(ctx, w.Path(), ev.State, &seen); err != nil {
					return err
				}
			default:
				s.warn("Changes during the disconnection are not shown")
			}
		}
	}
}

// printMissedChange prints the net effect of the changes since seen, because servers do not replay
// the events of a persistent watch.
func (s *shell) printMissedChange(ctx context.Context, path string, state zk.State, seen *proto.Zxid) error {
	ev := zk.Event{Type: zk.EventDataChanged, State: state, Path: path, Zxid: -1}
	switch now := s.lastWrite(ctx, path); {
	case now == *seen, now == writeUnknown: // after a lost connection, the next reconnection tries again
		return nil
	case now == znodeMissing:
		ev.Type = zk.EventDeleted
	case *seen == znodeMissing:
		ev.Type = zk.EventCreated
	}
	return s.printChange(ctx, ev, true, seen)
}

// printChange prints one line, and records in seen what it showed. An event has no data, so the data
// may be that of a later change.
func (s *shell) printChange(ctx context.Context, ev zk.Event, withData bool, seen *proto.Zxid) error {
	now := time.Now()
	o, text := eventJSON(ev), ev.Type.String()+" "+ev.Path
	o["time"] = now.UnixMilli()
	if ev.Type == zk.EventSession {
		text = ev.State.String()
	}
	if ev.Type == zk.EventDeleted {
		*seen = znodeMissing
	}
	if withData && (ev.Type == zk.EventCreated || ev.Type == zk.EventDataChanged) {
		*seen = writeUnknown
		switch data, stat, err := s.c.Get(ctx, ev.Path); {
		case err == nil:
			o, text = o.withData(data), fmt.Sprintf("%s %q", text, data)
			*seen = stat.Mzxid
		case ctx.Err() == nil && !errors.Is(err, zk.ErrNoNode):
			s.printError(err)
		}
	}
	return s.answer(o, now.Format("15:04:05.000 ")+text)
}
