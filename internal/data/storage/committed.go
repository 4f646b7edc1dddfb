// SPDX-License-Identifier: Apache-2.0

package storage

import (
	"time"

	"paddock/proto"
)

// Proof says what a log can prove about commits.
type Proof struct {
	// Within is the longest time for which a leader proposes without a quorum.
	Within time.Duration
	// Sessions is true if a session writes only after its createSession was answered. A local
	// session that becomes global does not wait for that.
	Sessions bool
}

// Discarded describes the transactions that a truncation would discard. No file records commits, so
// they may have been acknowledged even if both flags are false.
type Discarded struct {
	// Count is their number. It is a lower bound if an epoch ended between the first of them and the newest snapshot.
	Count int64
	// Committed says that the files prove a commit: a snapshot includes one of them, they create a
	// session that later writes, or they span more time than a leader lasts without a quorum.
	Committed bool
	// LikelyAcknowledged says that one session kept writing for longer than burstTime. Most clients do that
	// only if they get responses.
	LikelyAcknowledged bool
}

// burstTime is the span of the pipelined writes that a client may have in flight when its leader fails.
// It only selects the level of a log message.
const burstTime = 100 * time.Millisecond

// InspectDiscarded describes the transactions from z on. It skips the logs before the newest snapshot, so it
// takes no longer than a replay.
func (s *Store) InspectDiscarded(z proto.Zxid, by Proof) Discarded {
	scan := discardScan{by: by, last: z - 1, opened: map[int64]bool{}, firstWrite: map[int64]int64{}}
	newest, _, _ := s.LastSnapshot()
	if newest >= z {
		scan.Committed = true
		scan.countUpTo(newest)
	}
	logs, _, _ := s.logs()
	for _, f := range (Plan{Logs: logs}).From(max(z, newest)) {
		s.readLog(f.Path, scan.add) // an unreadable log only weakens the result
	}
	return scan.Discarded
}

type discardScan struct {
	Discarded
	by         Proof
	last       proto.Zxid      // the last transaction that was counted
	epochStart proto.Txn       // the first discarded transaction in the current epoch
	opened     map[int64]bool  // the sessions whose next write proves a commit
	firstWrite map[int64]int64 // by session, in ms
}

func (s *discardScan) countUpTo(z proto.Zxid) {
	if z.Epoch() == s.last.Epoch() {
		s.Count += int64(z - s.last)
	} else {
		s.Count += int64(z.Counter())
	}
	s.last = z
}

func (s *discardScan) add(e Entry) error {
	if e.Zxid <= s.last {
		return nil
	}
	s.countUpTo(e.Zxid)
	if s.Committed {
		return nil
	}
	t, err := e.Txn()
	if err != nil {
		return err
	}
	if s.epochStart.Zxid == 0 || s.epochStart.Zxid.Epoch() != t.Zxid.Epoch() {
		s.epochStart = t
	}
	fromClient := t.Cxid != 0 && t.Cxid != proto.XidEnded
	s.Committed = (fromClient && s.opened[t.Session]) || t.Time-s.epochStart.Time > s.by.Within.Milliseconds()

	first, hasWritten := s.firstWrite[t.Session]
	switch {
	case t.Type == proto.OpCreateSession:
		s.opened[t.Session] = s.by.Sessions
	case !fromClient || t.Type == proto.OpCloseSession: // a client also closes its session after a timeout
	case !hasWritten:
		s.firstWrite[t.Session] = t.Time
	case t.Time-first > burstTime.Milliseconds():
		s.LikelyAcknowledged = true
	}
	return nil
}
