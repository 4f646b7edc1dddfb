// SPDX-License-Identifier: Apache-2.0

package doctor

import (
	"fmt"
	"strings"

	"paddock/internal/data/datalimit"
)

// dataMemory is what a paddock's metrics say about memory.dataLimit, in bytes. It is zero for other servers.
type dataMemory struct{ used, watches, sessions, limit, warnFrom, memory int64 }

func (s *server) dataMemory() dataMemory {
	m := dataMemory{limit: int64(s.metrics["paddock_data_limit_bytes"]), memory: int64(s.metrics["paddock_memory_bytes"])}
	m.watches, m.sessions = int64(s.metrics["watches_paddock_data_bytes"]), int64(s.metrics["sessions_paddock_data_bytes"])
	m.warnFrom = int64(s.metrics["paddock_data_warning_bytes"])
	for name, bytes := range s.metrics {
		if strings.HasSuffix(name, "_paddock_data_bytes") {
			m.used += int64(bytes)
		}
	}
	return m
}

// capacity returns how much data the server is made for, or 0 if that is unknown.
func (m dataMemory) capacity() int64 {
	safe := datalimit.Default(m.memory)
	if m.limit > 0 && (m.limit < safe || safe == 0) {
		return m.limit
	}
	return safe
}

func mebibytes(bytes int64) float64 { return float64(bytes) / (1 << 20) }

// effect says what a server in that role does near its limit. Only the leader refuses writes, and not because of watches.
func (m dataMemory) effect(role string) (level, effect string) {
	policy := datalimit.Policy{Limit: m.limit}
	refusesWrites := policy.Reached(m.used-m.watches, datalimit.LargeAt)
	switch learner := role == "follower" || role == "observer"; {
	case refusesWrites && learner:
		return warning, "only the leader refuses writes, but this server would if it led"
	case refusesWrites:
		return failure, "growth is refused"
	case !policy.WatchesFit(datalimit.Use{Tree: m.used - m.watches, Watches: m.watches}, 0):
		return failure, "clients with many watches get no more"
	}
	return warning, "growth is refused from 90% on"
}

// checkSessions reports sessions that fill their share of the limit, which the sum of all data does not show.
func (e *exam) checkSessions(s *server) {
	m := s.dataMemory()
	policy := datalimit.Policy{Limit: m.limit}
	if !policy.SessionsReached(datalimit.Use{Sessions: m.sessions}, datalimit.ManySessionsAt) {
		return
	}
	sessions, effect := m.sessions/datalimit.SessionBytes, "hosts that have many get no more"
	if sessions >= policy.MostSessions() {
		effect = "new ones are refused"
	}
	if s.diag != nil && s.diag.MostSessions.Sessions > 0 {
		effect += fmt.Sprintf("; %s has %d", s.diag.MostSessions.Addr, s.diag.MostSessions.Sessions)
	}
	e.find(failure, "memory", s, "there are %d sessions, and memory.dataLimit has room for %d: %s", sessions, policy.MostSessions(), effect).
		advise("paddock top names the hosts. Look there for a program that opens sessions and does not close them. They expire once it stops.")
}

// checkMemory reports data near its limit, and a limit that protects nothing.
func (e *exam) checkMemory(s *server) {
	m := s.dataMemory()
	switch {
	case m.limit > 0 && m.used >= datalimit.Warning(m.limit):
		level, effect := m.effect(s.role())
		e.find(level, "memory", s, "the data takes %.1f MiB, %d%% of memory.dataLimit: %s", mebibytes(m.used), 100*m.used/m.limit, effect).
			advise("paddock top and the server's log name who holds the memory. Delete what has leaked, or raise memory.dataLimit and the memory.")
	case m.warnFrom > 0 && m.used >= m.warnFrom:
		e.find(warning, "memory", s, "the data takes %.1f MiB, too much for -Xmx, ZOO_HEAP_SIZE or the pod's request, "+
			"which limit nothing", mebibytes(m.used)).
			advise("Delete what has leaked, or set memory.dataLimit to what the data may take.")
	}
	e.checkSessions(s)
	const advice = "Remove memory.dataLimit, so that it follows the memory, or give the server more memory."
	switch {
	case m.memory == 0:
	case m.limit == 0:
		e.find(note, "memory", s, "memory.dataLimit is off, so a leak can get the server killed").advise(advice)
	case m.limit > datalimit.Ceiling(m.memory):
		e.find(warning, "memory", s, "memory.dataLimit is %.1f MiB, which does not fit into the server's %.1f MiB",
			mebibytes(m.limit), mebibytes(m.memory)).advise(advice)
	}
}

// compareMemory reports a member that could not hold all that its leader allows. It must apply what is committed.
func (e *exam) compareMemory(s *server) {
	own := s.dataMemory().capacity()
	for _, leader := range e.withRole("leader") {
		allowed := leader.dataMemory().capacity()
		if own > 0 && own < allowed-allowed/20 { // machines of one kind differ a little
			e.find(warning, "memory", s, "it has memory for %.1f MiB of data, less than the %.1f MiB of its leader %s",
				mebibytes(own), mebibytes(allowed), leader.name).
				advise("Give all members the same memory, or set memory.dataLimit everywhere to what the smallest can hold. Only the leader refuses writes.")
		}
	}
}
