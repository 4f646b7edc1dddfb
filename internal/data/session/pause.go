// SPDX-License-Identifier: Apache-2.0

package session

// Pause postpones the deadline of every session by the length of a pause that ended by now. No
// client could be heard during the pause, so it does not count as silence.
//
// The first pause since a session's last touch also adds the respite. Later pauses do not, or
// pauses that recur would let a dead client keep its locks for ever. The next touch takes all
// of that back. Times are in milliseconds.
func (t *Tracker) Pause(now, length, respite int64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.pausedAt = now
	for _, s := range t.byID {
		added := max(s.extension.Load(), respite) + length
		// No session gets more than a whole timeout from now on, and the respite.
		limit := respite + max(0, t.end(now+int64(s.timeout))-s.deadline.Load())
		s.extension.Store(min(added, limit))
	}
}

// Overdue returns the number of sessions whose timeout had passed at the given time, and which
// have not begun to close.
func (t *Tracker) Overdue(at int64) (n int) {
	t.mu.RLock()
	defer t.mu.RUnlock()
	for _, s := range t.byID {
		if s.deadline.Load() <= at && !s.Closing() {
			n++
		}
	}
	return n
}

// endExtension takes back what pauses have added to a session that was touched at now.
func (s *Session) endExtension(now int64) {
	if s.extension.Load() == 0 {
		return
	}
	t := s.tracker
	t.mu.Lock()
	defer t.mu.Unlock()
	if now < t.pausedAt { // the touch comes from before the pause, which therefore still counts
		return
	}
	// An older connection may still have an extended lease, so the session keeps at least its own timeout.
	s.extendTo(t.end(now + int64(s.timeout)))
	s.extension.Store(0)
	t.moveForward(s)
}
