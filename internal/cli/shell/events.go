// SPDX-License-Identifier: Apache-2.0

package shell

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"reflect"
	"slices"
	"time"

	"paddock/zk"
)

// A select panics above 65,536 cases and is slow long before, so next polls the watches after
// the first maxSelected.
const (
	maxSelected  = 1000
	pollInterval = 100 * time.Millisecond
)

// next waits for the next line, and prints events meanwhile.
func (s *shell) next(ctx context.Context, lines <-chan line) line {
	receive := func(ch any) reflect.SelectCase {
		return reflect.SelectCase{Dir: reflect.SelectRecv, Chan: reflect.ValueOf(ch)}
	}
	for {
		var cases []reflect.SelectCase
		for _, w := range s.watches[:min(len(s.watches), maxSelected)] {
			cases = append(cases, receive(w))
		}
		if len(s.watches) > maxSelected {
			cases = append(cases, receive(time.After(pollInterval)))
		}
		i, got, open := reflect.Select(append(cases, receive(lines), receive(ctx.Done()), receive(s.states)))
		switch value := got.Interface().(type) {
		case line:
			s.printEvents(&eventBatch{})
			return value
		case zk.Event:
			var batch eventBatch
			if open {
				batch.add(s.watches[i], value)
			}
			s.printEvents(&batch)
		case time.Time:
			var batch eventBatch
			if s.printEvents(&batch); len(batch.events) == 0 {
				continue
			}
		case zk.SessionEvent:
			s.printState(value)
		default:
			return line{err: ctx.Err()}
		}
		if s.editor != nil || !s.muted {
			s.showPrompt(ctx)
		}
	}
}

// An eventBatch merges the events of several watches. zkCli has one receiver for all its
// watches, so it prints an event once however many of them match.
type eventBatch struct {
	events []zk.Event
	counts map[eventSource]int
}

// eventSource is an event of one watch, or with a nil watch an event of the batch.
type eventSource struct {
	watch <-chan zk.Event
	event zk.Event
}

func (b *eventBatch) add(watch <-chan zk.Event, ev zk.Event) {
	if b.counts == nil {
		b.counts = map[eventSource]int{}
	}
	ev.Err = nil // it is not printed, and need not be comparable
	own, all := eventSource{watch, ev}, eventSource{nil, ev}
	if b.counts[own]++; b.counts[own] > b.counts[all] {
		b.counts[all]++
		b.events = append(b.events, ev)
	}
}

// batchEvents bounds a batch, so that a busy watch leaves time for commands.
const batchEvents = 1000

// collect adds the waiting events to b, and drops the watches that have ended.
func (s *shell) collect(b *eventBatch) {
	for more := true; more && len(b.events) < batchEvents; {
		if more = false; s.c != nil {
			s.c.State() // waits while the client passes one event to several watches
		}
		s.watches = slices.DeleteFunc(s.watches, func(w <-chan zk.Event) bool {
			select {
			case ev, open := <-w:
				if open {
					b.add(w, ev)
					more = true
				}
				return !open
			default:
				return false
			}
		})
	}
}

// printEvents prints the events of b and those that wait, in the server's order. Events
// without a zxid come last.
func (s *shell) printEvents(b *eventBatch) {
	s.collect(b)
	slices.SortStableFunc(b.events, func(x, y zk.Event) int { return cmp.Compare(uint64(x.Zxid), uint64(y.Zxid)) })
	for _, ev := range b.events {
		if !s.muted && !(s.interactive && ev.Type == zk.EventSession) { // see printState
			s.printEvent(ev)
		}
	}
	for len(s.states) > 0 {
		s.printState(<-s.states)
	}
}

// printState prints an event from s.states.
func (s *shell) printState(ev zk.SessionEvent) {
	if ev.State.Final() {
		s.states = nil
	}
	// The client also reports the end of the connection before Closed and AuthFailed.
	ending := ev.State == zk.Disconnected && (s.c == nil || errors.Is(ev.Err, zk.ErrAuthFailed))
	if !s.muted && !ending {
		s.printEvent(zk.Event{Type: zk.EventSession, State: ev.State, Zxid: -1})
	}
}

// printEvent prints ev, above the line that a person is typing.
func (s *shell) printEvent(ev zk.Event) {
	var w io.Writer = s.out
	if s.editor != nil && s.out.terminal {
		w = s.editor
	}
	if s.json {
		writeJSON(w, eventJSON(ev))
		return
	}
	fmt.Fprintf(w, "\n%s\n\nWatchedEvent state:%s type:%s path:%s zxid: %d\n",
		s.out.paint(yellow, "WATCHER::"), ev.State, ev.Type, s.out.safe(cmp.Or(ev.Path, "null")), int64(ev.Zxid))
}
