// SPDX-License-Identifier: Apache-2.0

//go:build unix

package ensemble

import (
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// sessions has all that a site has seen, by their ids in hexadecimal. The servers are asked with four-letter
// words, so that every session is the application's.
type sessions map[string]*session

type session struct {
	addr       string // of the client's host
	timeout    time.Duration
	server     *server // nil: not connected
	open       bool
	ephemerals bool // it has owned some
}

var (
	openSession    = regexp.MustCompile(`(?m)^\t0x([0-9a-f]+)$`)                                  // in dump
	owningSession  = regexp.MustCompile(`(?m)^0x([0-9a-f]+):$`)                                   // in dump
	connection     = regexp.MustCompile(`/([0-9.]+):\d+\[.*sid=0x([0-9a-f]+),.*\bto=(\d+)`)       // in cons
	expiredSession = regexp.MustCompile(`(?:Expiring session |session expired" session=)0x(\w+)`) // in the logs
)

func (all sessions) get(id string) *session {
	if all[id] == nil {
		all[id] = new(session)
	}
	return all[id]
}

// census updates s.sessions, and reports whether each open session has a connection to a running server.
func (s *site) census() bool {
	leader := s.leader()
	if leader == nil {
		return false
	}
	dump := leader.word("dump")
	if !strings.Contains(dump, "Sessions with Ephemerals") {
		return false
	}
	for _, one := range s.sessions {
		one.open, one.server = false, nil
	}
	for _, m := range openSession.FindAllStringSubmatch(dump, -1) {
		s.sessions.get(m[1]).open = true
	}
	for _, m := range owningSession.FindAllStringSubmatch(dump, -1) {
		s.sessions.get(m[1]).ephemerals = true
	}
	for _, server := range s.servers {
		for _, m := range connection.FindAllStringSubmatch(server.word("cons"), -1) {
			ms, err := strconv.Atoi(m[3])
			must(s.t, err)
			one := s.sessions.get(m[2])
			one.addr, one.timeout, one.server = m[1], time.Duration(ms)*time.Millisecond, server
		}
	}
	for _, one := range s.sessions {
		if one.open && one.server == nil {
			return false
		}
	}
	return true
}

// lostSessions returns the sessions that have expired, and those that have ended with ephemeral znodes, which is
// how a client gives up on a session. Clients also close sessions that they needed only for a while.
func (s *site) lostSessions() sessions {
	lost := sessions{}
	for id, one := range s.sessions {
		if one.ephemerals && !one.open {
			lost[id] = one
		}
	}
	for _, server := range s.servers {
		logs, err := filepath.Glob(filepath.Join(server.dir, "*.log"))
		must(s.t, err)
		for _, file := range logs {
			log, err := os.ReadFile(file)
			must(s.t, err)
			for _, m := range expiredSession.FindAllStringSubmatch(string(log), -1) {
				lost[m[1]] = s.sessions.get(m[1])
			}
		}
	}
	return lost
}

// sessionOf returns an open session that has ephemeral znodes of a daemon. It is the same one each time.
// ClickHouse's library has one session, and no ephemeral znodes.
func (s *site) sessionOf(h *host) *session {
	s.t.Helper()
	best := ""
	for id, one := range s.sessions {
		matters := one.ephemerals || s.app.onReconnect == opensSession
		if one.open && matters && one.addr == s.lab.addr(h.id) {
			best = max(best, id)
		}
	}
	if best == "" {
		s.t.Fatalf("%s has no session with ephemeral znodes", h.host)
	}
	return s.sessions[best]
}
