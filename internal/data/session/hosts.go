// SPDX-License-Identifier: Apache-2.0

package session

// This file counts the sessions of each host. A server knows only the hosts that have connected to it.

// SetHost makes a session count for the host of its client, until the session ends or gets another host.
func (t *Tracker) SetHost(s *Session, host string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.byID[s.id] == s {
		t.setHost(s, host)
	}
}

func (t *Tracker) setHost(s *Session, addr string) {
	if old := t.byHost[s.host]; old != nil {
		old.Sessions--
		old.Grown--
	}
	if addr != "" {
		h := t.byHost[addr]
		if h == nil {
			h = &Host{Addr: addr}
			t.byHost[addr] = h
		}
		h.Sessions++
		h.Grown++
		h.Most = max(h.Most, h.Sessions)
	}
	if old := t.byHost[s.host]; old != nil && old.Sessions == 0 {
		delete(t.byHost, s.host)
	}
	s.host = addr
}

// A Host is an address of clients, and the number of their sessions, with or without a connection.
type Host struct {
	Addr     string
	Sessions int
	Grown    int // since MarkHosts
	Most     int // the highest number since then
}

// Host returns the sessions of the host with that address.
func (t *Tracker) Host(addr string) Host {
	t.mu.RLock()
	defer t.mu.RUnlock()
	if h := t.byHost[addr]; h != nil {
		return *h
	}
	return Host{Addr: addr}
}

// Hosts returns all hosts that have sessions, in no order.
func (t *Tracker) Hosts() (list []Host) {
	t.mu.RLock()
	defer t.mu.RUnlock()
	for _, h := range t.byHost {
		list = append(list, *h)
	}
	return list
}

// MarkHosts records that the present sessions are no growth.
func (t *Tracker) MarkHosts() {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, h := range t.byHost {
		h.Grown, h.Most = 0, h.Sessions
	}
}
