// SPDX-License-Identifier: Apache-2.0

package crashtest

import (
	"fmt"
	"testing"
	"time"

	"paddock/internal/sys/vfs"
	"paddock/internal/test/testutil"
	"paddock/zk"
)

// TestDumpWhileSessionsExpire: a client reads the tree piece by piece, and what
// comes of it is still a tree that there was.
func TestDumpWhileSessionsExpire(t *testing.T) {
	t.Parallel()
	s, err := start(vfs.NewMem(), "/data", map[string]string{"tickTime": "20", "maxSessionTimeout": fmt.Sprint(HeldTimeout.Milliseconds())}, true)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	open := func(timeout time.Duration) (*zk.Client, error) {
		return zk.Connect(t.Context(), s.ClientAddr().String(), zk.WithSessionTimeout(timeout))
	}
	c, err := open(HeldTimeout)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	written := make(chan struct{})
	defer func() { <-written }()
	go func() {
		defer close(written)
		for i := range 60 {
			var ops []zk.Op
			for j := range 30 {
				ops = append(ops, zk.CreateOp(fmt.Sprintf("/e%d-%d", i, j), nil, zk.OpenACL, zk.Ephemeral))
			}
			if short, err := open(40 * time.Millisecond); err == nil {
				short.Multi(t.Context(), ops...) // unless it has expired already
				short.Detach()
			}
		}
	}()
	testutil.Await(t, "the end of all sessions", func() bool {
		ended := false
		select {
		case <-written:
			ended = true
		default:
		}
		d, err := DumpClient(t.Context(), c)
		if err != nil {
			t.Fatal(err)
		}
		if report(t, d.Faults()); t.Failed() {
			t.FailNow()
		}
		return ended && len(d.Nodes) < 30
	})
}
