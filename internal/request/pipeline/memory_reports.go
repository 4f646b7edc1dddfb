// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"maps"
	"time"
)

// This file tells a leader how much memory its learners' clients use (docs/protocol/quorum.md#heartbeats).

// A learnerMemory is the part of a learner's client memory that counts against this server's limit.
type learnerMemory struct {
	bytes int64
	at    time.Duration
}

// reportLifetime is how long a report is valid. A learner repeats it at least twice a second.
const reportLifetime = 5 * time.Second

// A MemoryReport is what a learner tells its leader, in bytes. The zero value means no report.
type MemoryReport struct {
	Clients int64 // memory of its own clients or of an observer's, whichever is larger
	Danger  int64 // its datalimit.Policy.Danger
}

// Report returns this learner's report. With it, the leader refuses writes before the tree grows into memory that the
// learner's clients need. It never waits for a request.
func (m *Memory) Report() MemoryReport {
	policy, use := m.Policy(), m.Use()
	most := max(use.Local(), use.Learner)
	if !policy.Reports(most) {
		return MemoryReport{}
	}
	return MemoryReport{Clients: most, Danger: policy.Danger()}
}

// Reported stores a learner's Report. It never waits for a request.
//
// If the learner has more memory than this server, the difference is subtracted. Otherwise the watches on a large
// observer would make a small leader refuse every write.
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

// reviewReports drops expired reports and updates m.learnerBytes. m.mu is held.
func (m *Memory) reviewReports() {
	maps.DeleteFunc(m.reports, func(_ int64, r learnerMemory) bool { return m.srv.now()-r.at > reportLifetime })
	var most int64
	for _, r := range m.reports {
		most = max(most, r.bytes)
	}
	m.learnerBytes.Store(most)
}
