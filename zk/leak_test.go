// SPDX-License-Identifier: Apache-2.0

package zk

import (
	"testing"
	"time"

	"go.uber.org/goleak"

	"paddock/proto"
)

// TestMain fails if any test or example has left a goroutine behind. A test in a
// synctest bubble fails by itself.
func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func TestBacklogAfterClose(t *testing.T) {
	const events = 3 * queueBuffer
	for name, tc := range map[string]struct {
		pause time.Duration // before each receive
		want  int
	}{
		"a slow reader gets all events":  {queueLinger - time.Second, events + 2},
		"an absent reader gets the last": {queueLinger + time.Second, 1},
	} {
		bubble(t, name, func(t *testing.T, _ *fake, c *Client, fc *fakeConn) {
			go func() { fc.reply(fc.request(proto.OpAddWatch, nil), 1, 0, nil) }()
			w, err := c.AddWatch(t.Context(), "/a", Persistent)
			if err != nil {
				t.Fatal(err)
			}
			for range events {
				fc.event(EventDataChanged, "/a", 2)
			}
			c.Detach()
			var got []Event
			time.Sleep(tc.pause)
			for ev := range w.Events() {
				got = append(got, ev)
				time.Sleep(tc.pause)
			}
			if len(got) != tc.want || got[len(got)-1].State != Closed {
				t.Errorf("%d events, want %d that end with Closed: %v", len(got), tc.want, got)
			}
		})
	}
}
