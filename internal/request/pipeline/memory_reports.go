// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"maps"
	"time"
)

// This file lets a leader know the memory of its learners' clients (docs/protocol/quorum.md#heartbeats).

// A learnerMemory is what the clients of a learner hold, as far as this server counts it.
type learnerMemory struct {
	bytes int64
	at    time.Duration
}

// reportLifetime is for how long a report counts. A learner repeats it at least twice a second.
const reportLifetime = 5 * time.Second

// A MemoryReport is what a learner tells its leader, in bytes. The zero value says nothing.
type MemoryReport struct {
	Clients int64 // what its own clients hold, or those of an observer
	Danger  int64 // its datalimit.Policy.Danger
}

// Report returns what a learner tells its leader. The leader then refuses a leak before the tree grows into the
// memory of those clients. Report waits for no request.
func (m *Memory) Report() MemoryReport {
	policy, use := m.Policy(), m.Use()
	most := max(use.Local(), use.Learner)
	if !policy.Reports(most) {
		return MemoryReport{}
	}
	return MemoryReport{Clients: most, Danger: policy.Danger()}
}

// Reported takes the result of a learner's Report. It waits for no request.
//
// What fits into the memory that the learner has more than this server does not count. Otherwise the watches of a
// large observer would make a small leader refuse every write.
func (m *Memory) Reported(from int64, f MemoryReport) {
	surplus := max(0, f.Danger-m.Policy().Danger())
	bytes := max(0, f.Clients-surplus)
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.reports == nil {
		m.reports = map[int64]learnerMemory{}
	}
	m.reports[from] = learnerMemory{bytes, m.srv.now()}
	m.reviewReports()
}

// reviewReports forgets the learners that have fallen silent, and updates m.learner. m.mu is held.
func (m *Memory) reviewReports() {
	maps.DeleteFunc(m.reports, func(_ int64, r learnerMemory) bool { return m.srv.now()-r.at > reportLifetime })
	var most int64
	for _, r := range m.reports {
		most = max(most, r.bytes)
	}
	m.learner.Store(most)
}
