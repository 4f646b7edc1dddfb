// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"slices"
	"testing"
	"time"

	"paddock/internal/data/session"
)

// leaseRig is a Leases with one client, whose session has a timeout of 10 s and whose lease began at 1 s.
type leaseRig struct {
	Leases
	clock  time.Duration
	holder leaseHolder
}

func newLeaseRig() *leaseRig {
	r := &leaseRig{clock: time.Second}
	s := session.NewTracker(2000).Add(1, 10_000, 0)
	c := &Client{srv: new(shared), timeoutMs: 10_000, session: s, ready: make(chan struct{})}
	close(c.ready)
	r.holder = leaseHolder{c, s.ID(), s}
	r.init(2*time.Second, func() time.Duration { return r.clock }, func(visit func(leaseHolder)) { visit(r.holder) })
	r.begin(c, s)
	return r
}

func TestLeaseRestsOnConfirmedReports(t *testing.T) {
	const s, first = time.Second, 10500 * time.Millisecond
	for _, tc := range []struct {
		name    string
		now     time.Duration
		contact LeaderContact
		want    time.Duration
	}{
		{"confirmed", 6 * s, LeaderContact{LeaderValidAt: 5 * s, ReportsAckedFrom: s, ReportsAckedUpTo: 5 * s}, first + 3*s},
		{"the leader was last heard before it", 6 * s, LeaderContact{LeaderValidAt: 3 * s, ReportsAckedFrom: s, ReportsAckedUpTo: 5 * s}, first + 2*s},
		{"not confirmed", 6 * s, LeaderContact{LeaderValidAt: 5 * s, ReportsAckedFrom: s, ReportsAckedUpTo: 3 * s}, first},
		{"sent to an earlier leader", 6 * s, LeaderContact{LeaderValidAt: 6 * s, ReportsAckedFrom: 5 * s, ReportsAckedUpTo: 6 * s}, first},
		{"confirmed after the lease's end", 11 * s, LeaderContact{LeaderValidAt: 11 * s, ReportsAckedFrom: s, ReportsAckedUpTo: 11 * s}, first},
	} {
		t.Run(tc.name, func(t *testing.T) {
			r := newLeaseRig()
			c := r.holder.client
			r.clock = 4 * s
			c.touch(r.clock)
			r.Touches(r.clock)
			r.clock = tc.now
			r.Set(tc.contact)
			if got := c.leaseEnd(c.session); got != tc.want {
				t.Errorf("the lease ends at %v, want %v", got, tc.want)
			}
		})
	}
}

func TestTouchIsReportedOnce(t *testing.T) {
	r := newLeaseRig()
	r.holder.client.touch(r.clock)
	r.Relay(Touch{1, 500}, Touch{2, 500})
	if got := r.Touches(r.clock); !slices.Equal(got, []Touch{{1, 10_000}, {2, 500}}) {
		t.Errorf("the first report is %v", got)
	}
	if got := r.Touches(r.clock); got != nil {
		t.Errorf("the second report is %v", got)
	}
}
