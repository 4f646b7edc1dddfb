// SPDX-License-Identifier: Apache-2.0

package sim

import (
	"time"

	"paddock/internal/consensus/zab"
	"paddock/proto"
)

// The backup of a restore has no znodes, and the sessions of the leader's log. So the judges see a
// restore as a transaction that deletes every znode, and that no log has.

// restoreBackup asks the leader to replace the data.
func (r *run) restoreBackup() {
	if s := r.leader(); s != nil {
		s.step(zab.Replace{})
	}
}

// restoredAt returns the history m followed by a restore.
func (m *moment) restoredAt(z proto.Zxid) *moment {
	return &moment{prev: m, zxid: z, depth: m.depth + 1, txn: proto.Txn{Zxid: z, Type: proto.OpError}, sessions: m.sessions, restore: true}
}

// beginReplace does the work of a zab.Replace. It may take longer than all timeouts, and
// reports its progress unless the disk is still.
func (s *server) beginReplace(x zab.Restore) {
	r := s.r
	r.restorer = s
	var work func(left time.Duration)
	work = func(left time.Duration) {
		if !s.disk.still {
			s.step(zab.Loading{})
		}
		if left > 0 {
			s.later(min(left, r.set.tick/2), func() { work(left - r.set.tick/2) })
			return
		}
		s.disk.jobs = append(s.disk.jobs, job{restore: &x})
		s.flush()
	}
	s.later(0, func() { work(r.between(0, r.set.loading)) })
}

// publish makes the backup the snapshot of z, and returns it.
func (s *server) publish(z proto.Zxid) snap {
	m, err := s.disk.load()
	sn := s.r.empty
	sn.at, sn.fuzzy, sn.foreign, sn.sessions = m.restoredAt(z), z, true, map[int64]int32{}
	for _, id := range m.sessions {
		sn.sessions[id] = int32(s.r.set.timeout.Milliseconds())
	}
	if err == nil {
		err = s.disk.keep(sn)
	}
	if err != nil {
		s.fail("%v", err)
	}
	return sn
}

// checkRestorer is called for a server that begins to serve as leader. Among healthy servers, the
// first after a restore is the one that restored.
func (r *run) checkRestorer(s *server) {
	switch was := r.restorer; {
	case was == nil:
	case s.decided.restore:
		r.trace("restore-kept", s.id)
	case r.set.healthy:
		r.fail("server %d takes the lead from the restore of server %d", s.id, was.id)
	default:
		r.trace("restore-undone", s.id)
	}
	r.restorer = nil
}
