// SPDX-License-Identifier: Apache-2.0

package server

import (
	"errors"

	"paddock/internal/data/storage"
	"paddock/internal/data/tree"
	"paddock/internal/data/treefile"
	"paddock/proto"
)

// undoVisit removes the transactions of a member that ran as a single server only so that somebody could
// look at its data. Those transactions open and close sessions, with zxids that the ensemble has used for
// others meanwhile. They would keep the member out, though it has acknowledged no write.
func (s *Server) undoVisit() error {
	dir, err := s.readLineage()
	if err != nil {
		return err
	}
	left, ok := dir.LeftEnsembleAt()
	if !ok || !s.onlyEndedSessions(left, dir.Last) {
		return nil
	}
	_, err = s.store.Truncate(left)
	if storage.Refused(err) { // no snapshot is old enough, so the server counts as one that has written
		return nil
	} else if err != nil {
		return err
	}
	s.log.Info("no client wrote while this server ran standalone, "+
		"so it is rejoining its ensemble and discarding the sessions from that period", "zxid", left)
	return s.pipe.Restore(func(l *tree.Loader) (err error) {
		s.Recovered, err = treefile.Load(s.store, l, s.log)
		return err
	}, false)
}

// onlyEndedSessions reports whether the log between two zxids has no write, and no session that is still open.
func (s *Server) onlyEndedSessions(after, upTo proto.Zxid) bool {
	errWrite := errors.New("a client has written")
	open := map[int64]bool{}
	err := s.store.ReadRange(after, upTo, func(_ proto.Zxid, payload []byte) error {
		t, err := proto.DecodeTxn(payload)
		if err != nil {
			return err
		}
		switch t.Type {
		case proto.OpCreateSession:
			open[t.Session] = true
		case proto.OpCloseSession:
			delete(open, t.Session)
		case proto.OpError:
		default:
			return errWrite
		}
		return nil
	})
	return err == nil && len(open) == 0
}
