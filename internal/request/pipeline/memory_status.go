// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"strings"

	"paddock/internal/data/datalimit"
	"paddock/internal/observe/usage"
)

// A recheck evaluates a refused request again, with the current policy and usage.
type recheck = func() datalimit.Refusal

func stillRefused(r *recheck) bool { return r != nil && (*r)() != datalimit.None }

// MemoryStatus reports which kinds of request are being refused: those whose last refused request would fail again now.
// Usage alone cannot tell, because a leak stops just below its limit, and a large tree is refused only if it grows.
func (p *Pipeline) MemoryStatus() (s usage.MemoryStatus) {
	m := &p.memory
	if _, leads := p.role().(*leader); leads && stillRefused(m.refusedWrite.Load()) {
		s.Refusing = append(s.Refusing, usage.Znodes)
	}
	if stillRefused(m.refusedWatch.Load()) {
		s.Refusing = append(s.Refusing, usage.Watches)
	}
	if stillRefused(m.refusedSession.Load()) {
		s.Refusing = append(s.Refusing, usage.Sessions)
	}
	s.Short = m.Policy().Short(m.Use()) || len(s.Refusing) > 0
	return s
}

// AllowsWrite is Allows for a write that would grow the tree by more.
func (m *Memory) AllowsWrite(why datalimit.Refusal, path string, more datalimit.Size) bool {
	if m.Allows(why, path) {
		return true
	}
	kept := strings.Clone(path) // the request's buffer is reused
	m.refusedWrite.Store(new(func() datalimit.Refusal {
		to := m.Growth().Target(kept, func(string) datalimit.Size { return more })
		to.Ephemeral = more.Ephemeral == more.All
		after := m.Use()
		after.Tree += more.All
		after.Ephemeral = m.Growth().Ephemeral() + more.Ephemeral
		return m.Policy().Write(after, to)
	}))
	return false
}
