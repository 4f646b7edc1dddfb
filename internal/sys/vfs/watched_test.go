// SPDX-License-Identifier: Apache-2.0

package vfs

import (
	"testing"
	"time"

	"paddock/internal/test/testutil"
)

// hanging is an FS whose SyncDir waits for a channel.
type hanging struct {
	FS
	release chan struct{}
}

func (h hanging) SyncDir(string) error {
	<-h.release
	return nil
}

func TestWatcherWarnsWhileACallHangs(t *testing.T) {
	testutil.VirtualTime(t, func(t *testing.T) {
		const limit = 50 * time.Millisecond
		h, warned := hanging{NewMem(), make(chan struct{})}, make(chan Call, 100)
		w := NewWatcher(limit, func(c Call) { warned <- c })
		for _, dir := range []string{"/first", "/second"} {
			done := make(chan error)
			go func() { done <- w.Wrap(h).SyncDir(dir) }()
			for got := 0; got < 2; {
				if c := <-warned; c.What == "fsync" && c.Name == dir {
					got++
				}
			}
			if d := w.Blocked(); d < 3*limit {
				t.Errorf("blocked for %v at the second warning", d)
			}
			h.release <- struct{}{}
			if err := <-done; err != nil || w.Blocked() != 0 {
				t.Errorf("afterwards: %v, blocked for %v", err, w.Blocked())
			}
		}
	})
}
