// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"math"
	"strings"
	"sync"
	"sync/atomic"

	"paddock/internal/data/datalimit"
	"paddock/internal/data/session"
	"paddock/internal/data/watch"
)

// Memory accounts for the memory of znodes, watches, sessions and connections, and enforces a datalimit.Policy on it. A
// shortage is a period during which the use is near the limit; shortages are numbered from 1. Any goroutine may call
// its methods.
type Memory struct {
	srv            *shared
	policy         atomic.Pointer[datalimit.Policy]
	connections    atomic.Int64 // bytes used by connections
	markedShortage atomic.Int64 // the shortage for which SetPolicy last reset the growth counters
	refused        [datalimit.Refusals]atomic.Int64
	lastRefused    atomic.Pointer[string]
	learnerBytes   atomic.Int64 // the largest value in reports, in bytes

	// The last refused request of each kind during this shortage, or nil. MemoryStatus evaluates them again.
	refusedWrite, refusedWatch, refusedSession atomic.Pointer[recheck]

	mu      sync.Mutex
	reports map[int64]learnerMemory // by server id
}

// Memory returns the pipeline's memory accounting.
func (p *Pipeline) Memory() *Memory { return &p.memory }

// Policy returns the current limit.
func (m *Memory) Policy() datalimit.Policy { return *m.policy.Load() }

// SetPolicy sets the limit, and refreshes everything that depends on the current use. The memory monitor therefore
// calls it periodically and after Options.MemoryShort, even if the limit has not changed.
func (m *Memory) SetPolicy(p datalimit.Policy) {
	m.policy.Store(&p)
	m.srv.sizeInput()
	m.srv.budget.SetSpare(p.Spare(m.Use()))
	m.mu.Lock()
	m.reviewReports()
	m.mu.Unlock()
	m.Growth().Follow(p, m.Use())
	shortage := m.Growth().Shortage()
	if shortage == 0 {
		m.refusedWrite.Store(nil)
		m.refusedWatch.Store(nil)
		m.refusedSession.Store(nil)
	}
	if shortage == 0 || shortage == m.markedShortage.Load() {
		return
	}
	// A new shortage has begun. Reset the growth counters, so that they show who is causing it.
	m.srv.sessions.MarkHosts()
	for _, c := range m.srv.clients.all() {
		c.watches.Mark()
	}
	m.markedShortage.Store(shortage)
}

// Growth returns the tracker of the tree's growth.
func (m *Memory) Growth() *datalimit.Growth { return m.srv.tree.Growth() }

// Use returns the current memory use, without Use.Ephemeral. It takes no lock.
func (m *Memory) Use() datalimit.Use {
	znodes, acls := m.srv.tree.Held()
	return datalimit.Use{
		Tree:        znodes + acls,
		TreeGrown:   m.Growth().Grown(),
		Learner:     m.learnerBytes.Load(),
		Watches:     m.srv.reads.Watches.Bytes(),
		Sessions:    int64(m.srv.sessions.Len()) * datalimit.SessionBytes,
		Connections: m.connections.Load(),
	}
}

// Allows turns a decision of the policy into a boolean: it reports whether why is datalimit.None. Any other value is a
// refusal, which it also counts, together with what was refused: a path or a host.
func (m *Memory) Allows(why datalimit.Refusal, what string) bool {
	const longest = 200
	if why == datalimit.None {
		return true
	}
	m.refused[why].Add(1)
	m.lastRefused.Store(new(strings.Clone(what[:min(len(what), longest)])))
	return false
}

// Refusals returns the number of refusals for each reason.
func (m *Memory) Refusals() map[string]int64 {
	counts := map[string]int64{}
	for why := datalimit.None + 1; why < datalimit.Refusals; why++ {
		counts[why.String()] = m.refused[why].Load()
	}
	return counts
}

// LastRefused returns the path or host of the last refusal, or "". Some clients do not report what has failed.
func (m *Memory) LastRefused() string {
	if last := m.lastRefused.Load(); last != nil {
		return *last
	}
	return ""
}

// current returns the policy and the use. It calls Options.MemoryShort if the use is near the limit.
func (m *Memory) current() (datalimit.Policy, datalimit.Use) {
	policy, use := m.Policy(), m.Use()
	if alarm := m.srv.opt.MemoryShort; alarm != nil && policy.Short(use) {
		alarm()
	}
	return policy, use
}

// alarmIfShort tells the memory monitor at once if writes have caused a shortage.
func (m *Memory) alarmIfShort() { m.current() }

// MayWatch reports whether w may set a watch on the path. A path that it already watches is always allowed.
func (m *Memory) MayWatch(w watch.Watcher, path string) bool {
	policy, use := m.current()
	more := watch.Holds(path)
	if policy.WatchesFit(use, more) || m.srv.reads.Watches.HasAny(path, w) {
		return true
	}
	holding := w.Watches().Holding()
	why := policy.Watch(use, more, holding)
	if why != datalimit.None {
		m.refusedWatch.Store(new(func() datalimit.Refusal { return m.Policy().Watch(m.Use(), more, holding) }))
	}
	return m.Allows(why, path)
}

// MayRestore is MayWatch for a watch that setWatches restores.
func (m *Memory) MayRestore(w watch.Watcher, path string) bool {
	policy, use := m.current()
	more := watch.Holds(path)
	why := policy.Restore(use, more)
	if why == datalimit.None || m.srv.reads.Watches.HasAny(path, w) {
		return true
	}
	// The client will be disconnected, which frees the watches restored so far. Its retry needs room for them all.
	all := more + w.Watches().Holding().Bytes
	m.refusedWatch.Store(new(func() datalimit.Refusal { return m.Policy().Restore(m.Use(), all) }))
	return m.Allows(why, path)
}

// MayConnect reports whether a host may open a connection.
func (m *Memory) MayConnect(host string) bool {
	policy, use := m.current()
	return m.Allows(policy.Connect(use), host)
}

// CountConnection adjusts the memory of connections by bytes, which may be negative.
func (m *Memory) CountConnection(bytes int64) { m.connections.Add(bytes) }

const (
	whyNoSession    = "memory.dataLimit leaves no room for another session"
	whyManySessions = "memory.dataLimit leaves no room for another session from this host, " +
		"which has recently opened many sessions"
	whyNoWatches = "memory.dataLimit leaves no room for its watches"
)

// checkNewSession returns why a host may not open a session, or "".
func (m *Memory) checkNewSession(host string) (why string) {
	policy, use := m.current()
	refusal := policy.NewSession(use, holdingOf(m.srv.sessions.Host(host), use))
	if m.Allows(refusal, host) {
		return ""
	}
	m.refusedSession.Store(new(func() datalimit.Refusal {
		use := m.Use()
		use.Connections += datalimit.ConnectionBytes
		return m.Policy().NewSession(use, holdingOf(m.srv.sessions.Host(host), use))
	}))
	if refusal == datalimit.ManySessions {
		return whyManySessions
	}
	return whyNoSession
}

// holdingOf returns the memory of a host's sessions. Each session is charged an equal share of all connection memory.
func holdingOf(h session.Host, use datalimit.Use) datalimit.Holding {
	each := datalimit.SessionBytes + use.Connections/max(1, use.Sessions/datalimit.SessionBytes)
	return datalimit.Holding{Bytes: int64(h.Sessions) * each, Grown: int64(h.Grown) * each, Most: int64(h.Most) * each}
}

// Shed disconnects clients to free their watches while the server is close to running out of memory, in the order of
// Watchers. A client then reconnects, and restores its watches on a server that has room.
func (m *Memory) Shed() {
	policy, use := m.Policy(), m.Use()
	if !policy.Sheds(use, math.MaxInt64) {
		return
	}
	for _, w := range m.Watchers() {
		if !policy.Sheds(use, w.Grown) {
			return
		}
		use.Watches -= w.Bytes
		m.Allows(datalimit.ManyWatches, w.Client.PeerIP) // only to count the refusal
		w.Client.link.Hangup(whyNoWatches)
	}
}
