// SPDX-License-Identifier: Apache-2.0

package output

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"slices"
	"strings"
	"time"

	"paddock/internal/cli/terminal"
	"paddock/internal/observe/usage"
	"paddock/internal/ops/probe/top"
)

// Top says how to show the frames of paddock top.
type Top struct {
	Interval time.Duration
	Order    usage.Order
	Rows     int // of each table
	Count    int // of reports that Print writes; 0 means no limit
	JSON     bool
}

// Print writes a report after each interval, until it has written o.Count or ctx ends. It fails
// if a server is missing from the last report, which says why.
func (o Top) Print(ctx context.Context, w io.Writer, p top.Poller) error {
	p.Poll(ctx) // it has no rates yet
	var last top.Frame
	for n := 0; o.Count == 0 || n < o.Count; n++ {
		f, ok := <-pollAfter(ctx, p, o.Interval)
		if !ok {
			break
		}
		last = f.Top(o.Order, o.Rows)
		var err error
		if o.JSON {
			err = json.NewEncoder(jsonWriter{w}).Encode(last)
		} else {
			_, err = io.WriteString(w, strings.Repeat("\n", min(n, 1))+strings.Join(topTables(last, 0), "\n")+"\n")
		}
		if err != nil {
			return err
		}
	}
	if slices.ContainsFunc(last.Servers, func(s top.Server) bool { return s.Failure != "" }) {
		return errors.New("not all servers responded")
	}
	return nil
}

// Show keeps a report on the screen until the user quits or ctx ends.
func (o Top) Show(ctx context.Context, screen *terminal.Screen, p top.Poller) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	frames := pollAfter(ctx, p, 0)
	var f top.Frame
	for open := true; open; {
		width, height := screen.Size()
		if err := screen.Draw(o.fit(f, width, height)); err != nil {
			return err
		}
		select {
		case f, open = <-frames:
			frames = pollAfter(ctx, p, o.Interval)
		case key, ok := <-screen.Keys():
			open = ok && key != 'q'
			if i := slices.IndexFunc(usage.Orders, func(o usage.Order) bool { return o.Name[0] == key }); i >= 0 {
				o.Order = usage.Orders[i]
			}
		}
	}
	return nil
}

// pollAfter sends one frame, unless ctx ends. Then it closes the channel.
func pollAfter(ctx context.Context, p top.Poller, wait time.Duration) <-chan top.Frame {
	frames := make(chan top.Frame, 1)
	go func() {
		defer close(frames)
		select {
		case <-time.After(wait):
			if f := p.Poll(ctx); ctx.Err() == nil {
				frames <- f
			}
		case <-ctx.Done():
		}
	}()
	return frames
}
