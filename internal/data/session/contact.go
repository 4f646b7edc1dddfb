// SPDX-License-Identifier: Apache-2.0

package session

// This file keeps where a session was last heard from, so that its expiry can be explained.

// Contact returns what SetContact has stored about the session's last connection to this server, or nil.
func (s *Session) Contact() any {
	if p := s.contact.Load(); p != nil {
		return *p
	}
	return nil
}

// SetContact replaces the result of Contact.
func (s *Session) SetContact(contact any) {
	if contact == nil {
		s.contact.Store(nil)
		return
	}
	s.contact.Store(new(contact))
}

// HeardOn records on a leader that a learner has reported the session as active.
func (s *Session) HeardOn(server int64) { s.server.Store(^server) }

// ForgetServer undoes HeardOn.
func (s *Session) ForgetServer() { s.server.Store(0) }

// Server returns the argument of the last call of HeardOn, if there was one.
func (s *Session) Server() (id int64, known bool) {
	stored := s.server.Load()
	return ^stored, stored != 0
}
