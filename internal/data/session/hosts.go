// SPDX-License-Identifier: Apache-2.0

package session

import (
	"cmp"
	"slices"
)

// This file counts the sessions of each host. A server knows only the hosts that have connected to it.

// SetHost makes a session count for the host of its client, until the session ends or gets another host.
func (t *Tracker) SetHost(s *Session, host string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.byID[s.id] == s {
		t.setHost(s, host)
	}
}

func (t *Tracker) setHost(s *Session, host string) {
	switch {
	case s.host == "":
	case t.byHost[s.host] == 1:
		delete(t.byHost, s.host)
	default:
		t.byHost[s.host]--
	}
	s.host = host
	if host != "" {
		t.byHost[host]++
	}
}

// OfHost returns the number of a host's sessions, with or without a connection.
func (t *Tracker) OfHost(host string) int {
	t.mu.RLock()
	defer t.mu.RUnlock()
	return t.byHost[host]
}

// A Host is an address of clients, and the number of their sessions.
type Host struct {
	Addr     string
	Sessions int
}

// Hosts returns the n hosts with most sessions, the largest first.
func (t *Tracker) Hosts(n int) (list []Host) {
	t.mu.RLock()
	for addr, sessions := range t.byHost {
		list = append(list, Host{addr, sessions})
	}
	t.mu.RUnlock()
	slices.SortFunc(list, func(a, b Host) int { return cmp.Or(cmp.Compare(b.Sessions, a.Sessions), cmp.Compare(a.Addr, b.Addr)) })
	return list[:min(n, len(list))]
}
