// SPDX-License-Identifier: Apache-2.0

package zk

import (
	"testing"
	"time"

	"go.uber.org/goleak"

	"paddock/internal/test/testutil"
	"paddock/proto"
)

// TestMain fails if any test or example has left a goroutine behind. A test in a
// synctest bubble fails by itself.
func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func TestBacklogOutlastsTheClient(t *testing.T) {
	const events = 3 * queueBuffer
	backlog := func(t *testing.T, c *Client, fc *fakeConn) *Watcher {
		go func() { fc.reply(fc.request(proto.OpAddWatch, nil), 1, 0, nil) }()
		w, err := c.AddWatch(t.Context(), "/a", Persistent)
		if err != nil {
			t.Fatal(err)
		}
		for range events {
			fc.event(EventDataChanged, "/a", 2)
		}
		c.Detach()
		return w
	}
	bubble(t, "a slow reader gets all events", func(t *testing.T, _ *fake, c *Client, fc *fakeConn) {
		var got []Event
		for ev := range backlog(t, c, fc).Events() {
			got = append(got, ev)
			testutil.SkipTime(t, 24*time.Hour)
		}
		if len(got) != events+2 || got[len(got)-1].State != Closed {
			t.Errorf("%d events, want %d that end with Closed: %v", len(got), events+2, got)
		}
	})
	bubble(t, "a closed Watcher leaves no goroutine in the bubble", func(t *testing.T, _ *fake, c *Client, fc *fakeConn) {
		backlog(t, c, fc).Close()
	})
}
