// SPDX-License-Identifier: Apache-2.0

package storage

import (
	"errors"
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

var errProven = errors.New("proven")

// ProvesCommit reports whether the files show that some transaction from z on was committed. No
// file records commits, so false proves nothing. A snapshot holds only what was committed. A
// session that writes has had an answer. And a leader stops soon after its last commit.
func (s *Store) ProvesCommit(z proto.Zxid, by Proof) bool {
	if newest, _, _ := s.LastSnapshot(); newest >= z {
		return true
	}
	logs, _, _ := s.logs()
	var first proto.Txn // of its epoch, from z on
	opened := map[int64]bool{}
	each := func(e Entry) error {
		if e.Zxid < z {
			return nil
		}
		t, err := e.Txn()
		if first.Zxid == 0 || first.Zxid.Epoch() != t.Zxid.Epoch() {
			first = t
		}
		if err == nil && (opened[t.Session] && t.Cxid != 0 || t.Time-first.Time > by.Within.Milliseconds()) {
			return errProven
		}
		if t.Type == proto.OpCreateSession {
			opened[t.Session] = by.Sessions
		}
		return err
	}
	for _, f := range (Plan{Logs: logs}).From(z) {
		if _, err := s.readLog(f.Path, each); errors.Is(err, errProven) {
			return true
		}
	}
	return false
}
