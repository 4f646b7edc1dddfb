// SPDX-License-Identifier: Apache-2.0

// Package top shows who uses servers. It asks with four-letter words, so it opens no session.
// A paddock server answers with a usage.Report. For other servers the package derives what it
// can from the standard words, and leaves the rest unknown.
package top

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"slices"
	"strings"
	"time"

	"paddock/internal/observe/usage"
)

// Options say what to show.
type Options struct {
	Servers  []string
	Ask      func(ctx context.Context, addr, word string) (string, error)
	Interval time.Duration
	Order    usage.Order
	Rows     int // of each table
	Count    int // of reports that Print writes; 0 means no limit
	JSON     bool
}

// ErrIncomplete means that a server is missing from the last report, which says why.
var ErrIncomplete = errors.New("not all servers have answered")

// Print writes a report after each interval, until it has written o.Count or ctx ends.
func Print(ctx context.Context, w io.Writer, o Options) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	frames := follow(ctx, o)
	<-frames // it has no rates yet
	var last frame
	for n := 0; o.Count == 0 || n < o.Count; n++ {
		f, ok := <-frames
		if !ok {
			break
		}
		last = f.top(o.Order, o.Rows)
		var err error
		if o.JSON {
			err = json.NewEncoder(w).Encode(last)
		} else {
			_, err = io.WriteString(w, strings.Repeat("\n", min(n, 1))+strings.Join(last.lines(0), "\n")+"\n")
		}
		if err != nil {
			return err
		}
	}
	if slices.ContainsFunc(last.Servers, func(s serverRow) bool { return s.Failure != "" }) {
		return ErrIncomplete
	}
	return nil
}

// A Screen is a terminal that Show can draw on.
type Screen interface {
	Size() (columns, lines int)
	Draw(lines []string) error
	Keys() <-chan byte
}

// Show keeps a report on the screen until the user quits or ctx ends.
func Show(ctx context.Context, screen Screen, o Options) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	frames := follow(ctx, o)
	var f frame
	for open := true; open; {
		width, height := screen.Size()
		if err := screen.Draw(f.fit(o.Order, o.Rows, width, height)); err != nil {
			return err
		}
		select {
		case f, open = <-frames:
		case key, ok := <-screen.Keys():
			open = ok && key != 'q'
			if i := slices.IndexFunc(usage.Orders, func(o usage.Order) bool { return o.Name[0] == key }); i >= 0 {
				o.Order = usage.Orders[i]
			}
		}
	}
	return nil
}

// follow sends a frame at once and after each interval. It closes the channel when ctx ends.
func follow(ctx context.Context, o Options) <-chan frame {
	var servers []*server
	for i, addr := range o.Servers {
		if slices.Index(o.Servers, addr) == i {
			servers = append(servers, &server{addr: addr, ask: func(word string) (string, error) { return o.Ask(ctx, addr, word) }})
		}
	}
	frames := make(chan frame)
	go func() {
		defer close(frames)
		for f := poll(servers); ctx.Err() == nil; f = poll(servers) {
			select {
			case frames <- f:
			case <-ctx.Done():
			}
			select {
			case <-time.After(o.Interval):
			case <-ctx.Done():
				return
			}
		}
	}()
	return frames
}
