// SPDX-License-Identifier: Apache-2.0

package doctor

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"paddock/internal/data/datalimit"
)

// dataMemory is what a paddock's metrics say about memory.dataLimit, in bytes. It is zero for other servers.
type dataMemory struct {
	use                     datalimit.Use
	limit, warnFrom, memory int64
}

func (s *server) dataMemory() dataMemory {
	bytes := func(kind string) int64 { return int64(s.metrics[kind+"_paddock_data_bytes"]) }
	return dataMemory{
		use: datalimit.Use{Tree: bytes("znodes") + bytes("acls"), Watches: bytes("watches"),
			Sessions: bytes("sessions"), Connections: bytes("connections")},
		limit:    int64(s.metrics["paddock_data_limit_bytes"]),
		warnFrom: int64(s.metrics["paddock_data_warning_bytes"]),
		memory:   int64(s.metrics["paddock_memory_bytes"]),
	}
}

// capacity returns how much data the server is made for, or 0 if that is unknown.
func (m dataMemory) capacity() int64 {
	safe := datalimit.Default(m.memory)
	if m.limit > 0 && (m.limit < safe || safe == 0) {
		return m.limit
	}
	return safe
}

func (m dataMemory) nearLimit() bool {
	return m.limit > 0 && m.use.Total() >= datalimit.Warning(m.limit)
}

func mebibytes(bytes int64) float64 { return float64(bytes) / (1 << 20) }

// memoryVerdict returns what the server says that it refuses.
func (s *server) memoryVerdict() (level, effect string) {
	switch {
	case s.diag == nil || s.diag.Memory == nil:
		return warning, "see the server's log for whether writes are being rejected"
	case len(s.diag.Memory.Refusing) > 0:
		return failure, "rejecting requests that need more memory for " + strings.Join(s.diag.Memory.Refusing, ", ")
	case s.role() == "follower" || s.role() == "observer":
		return warning, "the leader's memory.dataLimit decides whether writes are rejected"
	}
	return warning, "no request is being refused"
}

// mostGrown returns the end of a sentence that names who has grown most, or "".
func (s *server) mostGrown() string {
	if s.diag == nil || s.diag.MostGrown == nil {
		return ""
	}
	h := s.diag.MostGrown
	name := h.String()
	return fmt.Sprintf("; most of the growth is %.1f MiB in %s", mebibytes(h.Grown), cmp.Or(h.GrownAt, name))
}

// checkMemory reports data near its limit, and a limit that protects nothing.
func (e *exam) checkMemory(s *server) {
	m := s.dataMemory()
	used := m.use.Total()
	likeLeader := slices.ContainsFunc(e.withRole("leader"), func(leader *server) bool {
		theirs := leader.dataMemory()
		return leader.Mode != "" && theirs.nearLimit() && used <= theirs.use.Total()+theirs.limit/20 // more would be its own clients' leak
	})
	switch level, effect := s.memoryVerdict(); {
	case level != failure && s.role() != "leader" && likeLeader: // the leader's finding covers it
	case level == failure || m.nearLimit():
		e.find(level, "memory", s, "the data takes %.1f MiB, %d%% of memory.dataLimit: %s%s",
			mebibytes(used), 100*used/max(m.limit, 1), effect, s.mostGrown()).
			advise("See paddock top and the server's log for what has grown, possibly on another member. " +
				"Delete leaked data, or raise memory.dataLimit and the server's memory.")
	case m.warnFrom > 0 && used >= m.warnFrom:
		e.find(warning, "memory", s, "the data takes %.1f MiB, too much for the server's configured memory (-Xmx, "+
			"ZOO_HEAP_SIZE, memory.high or the pod's request), and writes are not rejected at that size%s",
			mebibytes(used), s.mostGrown()).
			advise("Delete leaked data, or set memory.dataLimit to enforce a limit.")
	}
	const advice = "Remove memory.dataLimit, so that it is derived from the available memory, or give the server more memory."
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
				mebibytes(own), mebibytes(allowed), leader).
				advise("Give all members the same memory, or set memory.dataLimit everywhere to what the smallest can hold. Only the leader refuses writes.")
		}
	}
}
