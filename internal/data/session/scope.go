// SPDX-License-Identifier: Apache-2.0

package session

// A session of an ensemble is global: its beginning and its end are
// transactions, and the leader says when it expires. Or it is local
// (docs/protocol/sessions.md#local-sessions): one server knows it, and says so itself. A
// local session may become global, once.
const (
	global int32 = iota
	local
	rising // its upgrade to global is in flight
	over   // was local, and has ended
)

// AddLocal tracks a new local session.
func (t *Tracker) AddLocal(id int64, timeoutMs int32, now int64) *Session {
	s := t.add(id, timeoutMs, now)
	s.scope.Store(local)
	return s
}

// Count returns the number of sessions, closing ones included. A session counts as local
// until its upgrade is committed.
func (t *Tracker) Count() (globals, locals int) {
	t.mu.RLock()
	defer t.mu.RUnlock()
	for _, s := range t.byID {
		if s.Global() {
			globals++
		} else {
			locals++
		}
	}
	return globals, locals
}

// Global reports whether all servers know the session.
func (s *Session) Global() bool { return s.scope.Load() == global }

// Local reports whether the session is local and no upgrade has begun.
func (s *Session) Local() bool { return s.scope.Load() == local }

// Ended reports whether the session was local and has ended.
func (s *Session) Ended() bool { return s.scope.Load() == over }

// BeginUpgrade begins the upgrade of a local session, which Add or Reset completes. It reports
// whether the session was local.
func (s *Session) BeginUpgrade() bool { return s.scope.CompareAndSwap(local, rising) }

// End ends a local session, and reports whether it did. It stays known until
// Remove.
func (s *Session) End() bool { return s.end(local) }

// Fail ends a session whose upgrade is in flight, and reports whether it did.
func (s *Session) Fail() bool { return s.end(rising) }

func (s *Session) end(from int32) bool {
	if !s.scope.CompareAndSwap(from, over) {
		return false
	}
	s.closing.Store(true)
	return true
}
