// SPDX-License-Identifier: Apache-2.0

package crashtest

import (
	"fmt"
	"testing"

	"paddock/internal/sys/vfs"
	"paddock/internal/test/testutil"
	"paddock/proto"
	"paddock/zk"
)

// TestDumpWhileSessionsExpire: a client reads the tree piece by piece, and what
// comes of it is still a tree that there was.
func TestDumpWhileSessionsExpire(t *testing.T) {
	t.Parallel()
	s, err := start(vfs.NewMem(), "/data", map[string]string{"maxSessionTimeout": fmt.Sprint(HeldTimeout.Milliseconds())}, true)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	open := func() (*zk.Client, error) {
		return zk.Connect(t.Context(), s.ClientAddr().String(), zk.WithSessionTimeout(HeldTimeout))
	}
	c, err := open()
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	written := make(chan struct{})
	defer func() { <-written }()
	go func() {
		defer close(written)
		// The test expires the sessions itself. A slow machine could not open them within a short timeout.
		const alive = 3
		var sessions []proto.SessionID
		expire := func(id proto.SessionID) { s.Pipe().Expire(int64(id)) }
		for i := range 60 {
			var ops []zk.Op
			for j := range 30 {
				ops = append(ops, zk.CreateOp(fmt.Sprintf("/e%d-%d", i, j), nil, zk.OpenACL, zk.Ephemeral))
			}
			owner, err := open()
			if err == nil {
				_, err = owner.Multi(t.Context(), ops...)
				owner.Detach()
			}
			if err != nil {
				t.Error(err)
				return
			}
			sessions = append(sessions, owner.SessionID())
			if len(sessions) > alive {
				expire(sessions[0])
				sessions = sessions[1:]
			}
		}
		for _, id := range sessions {
			expire(id)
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
