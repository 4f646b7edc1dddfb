// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"fmt"
	"strings"

	"paddock/zk"
)

// runAddWatch sets a persistent watch. As a single command it prints events until it is
// interrupted.
func runAddWatch(ctx context.Context, s *shell, a *arguments) error {
	mode := zk.Recursive
	switch strings.ToUpper(a.values['m']) {
	case "", "PERSISTENT_RECURSIVE":
	case "PERSISTENT":
		mode = zk.Persistent
	default:
		return errUsage
	}
	w, err := s.c.AddWatch(ctx, a.word(0), mode)
	if err != nil {
		return err
	}
	if s.fromStdin {
		s.watches = append(s.watches, w.Events())
		return nil
	}
	for {
		select {
		case ev, open := <-w.Events():
			if !open {
				return nil
			}
			printEvent(s.out, ev)
			if ev.Err != nil {
				return ev.Err
			}
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

func runRemoveWatches(ctx context.Context, s *shell, a *arguments) error {
	kind := zk.WatchAny
	for letter, k := range map[byte]zk.WatchKind{'c': zk.WatchChildren, 'd': zk.WatchData, 'p': zk.WatchPersistent, 'r': zk.WatchPersistentRecursive} {
		if a.has(letter) {
			kind = k
		}
	}
	return s.c.RemoveWatches(ctx, a.word(0), kind)
}

func runPrintWatches(_ context.Context, s *shell, a *arguments) error {
	switch a.word(0) {
	case "on", "off":
		s.muted = a.word(0) == "off"
	case "":
		state := "on"
		if s.muted {
			state = "off"
		}
		fmt.Fprintf(s.out, "printwatches is %s\n", state)
	default:
		return errUsage
	}
	return nil
}
