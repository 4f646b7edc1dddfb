// SPDX-License-Identifier: Apache-2.0

package session

import "testing"

func TestPause(t *testing.T) {
	const tick, timeout, respite = 2000, 10_000, 4000
	pause := func(now, length int64) func(*Session) {
		return func(s *Session) { s.tracker.Pause(now, length, respite) }
	}
	touch := func(now int64, timeout int32) func(*Session) {
		return func(s *Session) { s.Prolong(now, timeout) }
	}
	election := func(now int64) func(*Session) {
		return func(s *Session) { s.tracker.Reset(map[int64]int32{s.ID(): timeout}, now) }
	}
	visit := func(now int64) func(*Session) {
		return func(s *Session) { s.tracker.Expire(now, func(*Session) {}) }
	}
	type steps = []func(*Session)
	for _, tt := range []struct {
		name  string
		steps steps
		want  int64 // without a pause, the session expires at 12,000
	}{
		{"a pause adds its length and the respite", steps{pause(5000, 900)}, 16_900},
		{"later pauses add only their length", steps{pause(5000, 900), pause(8000, 900), pause(11_000, 700)}, 18_500},
		{"a touch takes it back", steps{pause(5000, 900), touch(5100, timeout)}, 16_000},
		{"also after the session has changed its bucket", steps{pause(11_000, 9000), visit(12_000), touch(12_100, timeout)}, 24_000},
		{"a touch earns another respite", steps{pause(5000, 900), touch(5100, timeout), pause(8000, 900)}, 20_900},
		{"a touch from before the pause takes nothing back", steps{pause(5000, 900), touch(4000, timeout)}, 20_900},
		{"a short timeout does not cut another connection's lease", steps{pause(11_000, 900), touch(11_100, 1000)}, 22_000},
		{"a touch during a long pause gives one timeout", steps{touch(59_000, timeout), pause(60_000, 59_000)}, 76_000},
		{"an election starts the timeout again", steps{pause(5000, 900), election(5100)}, 16_000},
	} {
		t.Run(tt.name, func(t *testing.T) {
			tracker := NewTracker(tick)
			s := tracker.Add(1, timeout, 0)
			for _, step := range tt.steps {
				step(s)
			}
			var now int64
			for !s.Closing() && now <= tt.want {
				now = tracker.Next(now)
				tracker.Expire(now, func(*Session) {})
			}
			if now != tt.want {
				t.Errorf("expires at %d, want %d", now, tt.want)
			}
		})
	}
}

func TestOverdue(t *testing.T) {
	tracker := NewTracker(2000)
	tracker.Add(1, 4000, 0)
	tracker.Add(2, 30_000, 0)
	tracker.Add(3, 4000, 0).SetClosing()
	tracker.Pause(5000, 900, 4000)
	if before, after := tracker.Overdue(5999), tracker.Overdue(6000); before != 0 || after != 1 {
		t.Errorf("%d sessions are overdue before the timeout of the first, and %d after it", before, after)
	}
}
