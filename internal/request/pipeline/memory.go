// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"cmp"
	"slices"
	"sync/atomic"

	"paddock/internal/data/datalimit"
	"paddock/internal/data/session"
	"paddock/internal/data/tree"
	"paddock/internal/data/watch"
)

// Memory is the account of what the server's data holds. It puts a datalimit.Policy into effect.
type Memory struct {
	srv     *shared
	policy  atomic.Pointer[datalimit.Policy]
	refused [datalimit.Refusals]atomic.Int64
}

// Memory returns the account of the pipeline's memory.
func (p *Pipeline) Memory() *Memory { return &p.memory }

// Policy returns the limit in force.
func (m *Memory) Policy() datalimit.Policy { return *m.policy.Load() }

// SetPolicy puts a limit into force.
func (m *Memory) SetPolicy(p datalimit.Policy) { m.policy.Store(&p) }

// Use returns what the data holds. It takes no lock.
func (m *Memory) Use() datalimit.Use {
	znodes, acls := m.srv.tree.Held()
	return datalimit.Use{Tree: znodes + acls, Sessions: int64(m.srv.sessions.Len()) * datalimit.SessionBytes, Watches: m.srv.reads.Watches.Bytes()}
}

// Refused counts a refusal.
func (m *Memory) Refused(why datalimit.Refusal) { m.refused[why].Add(1) }

// Refusals returns the number of refusals for each reason.
func (m *Memory) Refusals() map[string]int64 {
	counts := map[string]int64{}
	for why := datalimit.None + 1; why < datalimit.Refusals; why++ {
		counts[why.String()] = m.refused[why].Load()
	}
	return counts
}

func (m *Memory) allowed(why datalimit.Refusal) bool {
	if why != datalimit.None {
		m.Refused(why)
	}
	return why == datalimit.None
}

// alarmIfShort calls Options.MemoryShort if the use deserves a warning.
func (m *Memory) alarmIfShort(policy datalimit.Policy, use datalimit.Use) {
	if alarm := m.srv.opt.MemoryShort; alarm != nil && policy.Short(use) {
		alarm()
	}
}

// MayWatch reports whether w may set a watch on the path. A path that it watches already adds nothing.
func (m *Memory) MayWatch(w watch.Watcher, path string) bool {
	policy, use := m.Policy(), m.Use()
	m.alarmIfShort(policy, use)
	more := watch.Holds(path)
	if policy.WatchesFit(use, more) || m.srv.reads.Watches.HasAny(path, w) {
		return true
	}
	set := w.Watches()
	bytes, restored := set.Bytes()
	return m.allowed(policy.Watch(use, more, datalimit.Watcher{Watches: set.Len(), Bytes: bytes, Restored: restored}))
}

// MayRestore is MayWatch for a watch of a setWatches.
func (m *Memory) MayRestore(w watch.Watcher, path string) bool {
	policy, use := m.Policy(), m.Use()
	m.alarmIfShort(policy, use)
	why := policy.Restore(use, watch.Holds(path))
	return why == datalimit.None || m.srv.reads.Watches.HasAny(path, w) || m.allowed(why)
}

const (
	whyNoSession    = "memory.dataLimit leaves no room for another session"
	whyManySessions = "memory.dataLimit leaves no room for another session of this host, which has many"
	whyNoWatches    = "memory.dataLimit leaves no room for its watches"
)

// screenSession returns why a host gets no new session, or "".
func (m *Memory) screenSession(host string) (why string) {
	switch refusal := m.Policy().NewSession(m.Use(), m.srv.sessions.OfHost(host)); {
	case m.allowed(refusal):
		return ""
	case refusal == datalimit.ManySessions:
		return whyManySessions
	}
	return whyNoSession
}

// Hosts returns the n hosts with most sessions.
func (m *Memory) Hosts(n int) []session.Host { return m.srv.sessions.Hosts(n) }

// Shed disconnects the clients with most watches, if the tree has grown into their memory. A client
// notices that, and sets its watches again wherever there is room.
func (m *Memory) Shed() {
	excess := m.Policy().Excess(m.Use())
	if excess == 0 {
		return
	}
	for _, w := range m.Watchers() {
		if excess <= 0 {
			return
		}
		excess -= w.Bytes
		m.Refused(datalimit.ManyWatches)
		w.Client.link.Hangup(whyNoWatches)
	}
}

// A Watcher is a client and the memory of its watches.
type Watcher struct {
	Client *Client
	Bytes  int64
}

// Watchers returns the clients that have watches, the largest first.
func (m *Memory) Watchers() (list []Watcher) {
	for _, c := range m.srv.clients.all() {
		if bytes, _ := c.watches.Bytes(); bytes > 0 {
			list = append(list, Watcher{c, bytes})
		}
	}
	slices.SortStableFunc(list, func(a, b Watcher) int { return cmp.Compare(b.Bytes, a.Bytes) })
	return list
}

// Largest returns the n largest top znodes, or none while the tree is being replaced.
func (m *Memory) Largest(n int) []tree.Holder {
	if m.srv.loading.Load() {
		return nil
	}
	v := m.srv.tree.View(0)
	defer v.Close()
	return v.Largest(n)
}
