// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"testing"
	"time"

	"paddock/internal/test/testutil"
	"paddock/proto"
)

// socketLink reports a fixed state of its socket, and counts the looks at its input.
type socketLink struct {
	*peer
	state   SocketState
	silence time.Duration
	looks   int
}

func (l *socketLink) Socket() SocketState                 { return l.state }
func (l *socketLink) Silence(time.Duration) time.Duration { return l.silence }

func (l *socketLink) ReadAhead() Backlog {
	l.looks++
	return Backlog{Whole: true}
}

// smallBudgetRig has sessions of 30 s, and room for two large requests.
func smallBudgetRig(t *testing.T) *rig {
	return newRig(t, func(o *Options) {
		o.MinSessionTimeout, o.MaxSessionTimeout = 30*time.Second, 30*time.Second
		o.OutSum = 1 << 20
	})
}

func (r *rig) connectSocket(state SocketState) *socketLink {
	l := &socketLink{peer: r.connect(), state: state}
	l.c.link = l
	return l
}

func (w *peer) reserveLargeFrame() bool {
	write := set("/a", "", -1)
	return w.reader.ReserveFrame(w.c, frameOf(1, write.op, write.rec), 500_000, func() bool { return true })
}

func TestOnlySilentSendersAreDisconnected(t *testing.T) {
	for _, tc := range []struct {
		name               string
		pause              time.Duration
		idle, unread, want bool
	}{
		{"a congested link", 9 * time.Second, true, false, false},
		{"a dead sender", 12 * time.Second, true, false, true},
		{"the server has not read the bytes", 20 * time.Second, true, true, false},
		{"the server has not processed them", 20 * time.Second, false, false, false},
	} {
		t.Run(tc.name, func(t *testing.T) {
			testutil.VirtualTime(t, func(t *testing.T) {
				r := smallBudgetRig(t)
				sender, waiter := r.connectSocket(SocketState{Unread: tc.unread}), r.connectSocket(SocketState{})
				r.connect().reserveLargeFrame()
				sender.reserveLargeFrame()
				sender.c.SetAwaitingFrame(tc.idle)
				time.AfterFunc(tc.pause, r.p.stopWaiting)
				if waiter.reserveLargeFrame() || r.p.now() != tc.pause {
					t.Errorf("the wait ends at %v, want a failure as soon as the server stops", r.p.now())
				}
				if sender.hung != tc.want {
					t.Errorf("the sender is disconnected: %t", sender.hung)
				}
				if want := int(tc.pause * 16 / waiter.c.timeout()); waiter.looks != want {
					t.Errorf("the queued writer is checked %d times, want %d", waiter.looks, want)
				}
				if n := r.p.counts.MemoryWaits.Load(); n != 1 {
					t.Errorf("%d waits are counted", n)
				}
			})
		})
	}
}

func TestOnlyStalledReadersAreDisconnected(t *testing.T) {
	for _, tc := range []struct {
		name                        string
		pause, silence              time.Duration
		nearLimit, windowOpen, want bool
	}{
		{"a long pause", 9 * time.Second, 0, false, false, false},
		{"a stopped process", 11 * time.Second, 0, false, false, true},
		{"a short pause near the limit", 2 * time.Second, 0, true, false, false},
		{"a long pause near the limit", 4 * time.Second, 0, true, false, true},
		{"a congested link", 20 * time.Second, 9 * time.Second, true, true, false},
		{"a dead host", 20 * time.Second, 11 * time.Second, false, true, true},
	} {
		t.Run(tc.name, func(t *testing.T) {
			testutil.VirtualTime(t, func(t *testing.T) {
				r := smallBudgetRig(t)
				reader := r.connectSocket(SocketState{WindowOpen: tc.windowOpen})
				reader.silence = tc.silence
				reader.does(piece("/large", 500_000))
				reader.send(proto.OpGetData, &proto.PathWatch{Path: "/large"})
				time.Sleep(tc.pause)
				if tc.nearLimit {
					r.limitData(600_000, 0)
				}
				r.p.disconnectStalled(time.Minute)
				if reader.hung != tc.want {
					t.Errorf("the reader is disconnected: %t", reader.hung)
				}
			})
		})
	}
}
