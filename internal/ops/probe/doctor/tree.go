// SPDX-License-Identifier: Apache-2.0

package doctor

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"math"
	"time"

	"paddock/internal/data/storage"
	"paddock/internal/data/tree"
	"paddock/internal/data/treefile"
	"paddock/internal/sys/memlimit"
	"paddock/proto"
)

// checkTree loads the tree as a start would, and returns the last zxid.
func (e *exam) checkTree(s *server, src *storage.Source) (proto.Zxid, error) {
	t := tree.New()
	defer t.Close()
	rec, differs, err := treefile.Inspect(src, storage.Latest, t, &memlimit.Guard{Available: e.memory})
	if e.ctx.Err() != nil { // good files have seemed unreadable
		return 0, e.ctx.Err()
	}
	e.checkUnused(s, rec, err == nil)
	if err != nil {
		return 0, err
	}
	e.readLineage(s, src, t, rec.LastZxid)
	v := t.View(0)
	defer v.Close()
	logsAll := !s.cfg.Ensemble.Observer || s.cfg.Ensemble.SyncEnabled
	switch shows := max(rec.ContentZxid, t.Shows()); {
	case differs != nil && s.cfg.DigestEnabled:
		e.find(failure, "digests", s, "digest mismatch in the data files at zxid %v: "+
			"a transaction log is missing, or a log or snapshot was modified or came from another server%s",
			differs[1], treefile.EncodingHint(v)).advise(s.repairAdvice())
	case !logsAll:
	case s.Zxid.Counter() > 0 && s.Zxid > max(shows, rec.LastZxid): // the server was asked first
		e.find(failure, "logs", s, "the server is at zxid %s, but its files end at %s: a log is missing, or the disk lags",
			s.Zxid, rec.LastZxid).advise("Run the check again to rule out the disk. " + s.repairAdvice())
	case shows <= rec.LastZxid:
		s.addDigest(rec.LastZxid, v.Digest())
	case !s.cfg.Distributed(): // a member gets the rest from its leader
		e.find(failure, "logs", s, "a log is missing: %s shows zxid %s, but the logs end at %s", rec.Snapshot, shows, rec.LastZxid).
			advise(s.repairAdvice())
	}
	e.checkZnodes(s, v)
	e.checkDataMode(s, src, v)
	e.checkOperators(s, v)
	e.checkIsolation(s, v)
	e.checkQuotas(s, v)
	return rec.LastZxid, nil
}

// checkUnused reports the files that a start passes over.
func (e *exam) checkUnused(s *server, rec storage.Recovered, loaded bool) {
	for _, path := range rec.Ignored {
		e.find(warning, "logs", s, "%s is not a valid name for a log or snapshot", path).
			advise("Move it out of the directory. paddock ignores it, but Apache's server may read it.")
	}
	for _, f := range rec.Skipped {
		// Apache's server writes a snapshot under its final name.
		inProgress := s.state() != "down" && !s.Paddock && errors.Is(f.Err, io.ErrUnexpectedEOF)
		if loaded && !inProgress {
			e.fileError(s, warning, "logs", fmt.Errorf("%s cannot be read: %w", f.Path, f.Err))
		}
	}
}

// highest keeps the key with the highest value.
type highest[K any] struct {
	key   K
	value int64
}

func (h *highest[K]) add(key K, value int64) {
	if value > h.value {
		h.key, h.value = key, value
	}
}

// checkZnodes finds the largest things that must fit in a packet, sequence counters near overflow, and changes from the future.
func (e *exam) checkZnodes(s *server, v tree.View) {
	root := v.Find("/")
	start := highest[tree.Ref]{key: root}
	data, children, changed := start, start, start
	for todo := []tree.Ref{root}; len(todo) > 0; todo = todo[1:] {
		r := todo[0]
		data.add(r, int64(v.DataLen(r)))
		children.add(r, v.ChildrenBytes(r))
		stat := v.Persisted(r)
		changed.add(r, stat.Mtime)
		if stat.Cversion == math.MaxInt32 {
			e.find(failure, "sequence", s, "the sequence counter of %s has overflowed", cmp.Or(v.Path(r), "/")).
				advise("Sequential creates below it fail. Move the application to a new parent znode.")
		} else if near(int64(stat.Cversion), math.MaxInt32) {
			e.find(note, "sequence", s, "the sequence counter of %s is at %d, and overflows at %d", v.Path(r), stat.Cversion, math.MaxInt32).
				advise("Sequential creates below it will then fail, which breaks locks and queues. Move the application to a new parent znode.")
		}
		v.Children(r, func(child tree.Ref) { todo = append(todo, child) })
	}
	path := func(r tree.Ref) string { return cmp.Or(v.Path(r), "/") }
	e.checkSize(warning, s, "the data of "+path(data.key), data.value)
	e.checkSize(warning, s, "the list of the children of "+path(children.key), children.value)

	var ephemerals highest[int64] // the transaction that ends a session lists them
	for _, session := range v.EphemeralOwners() {
		ephemerals.add(session, v.EphemeralBytes(session))
	}
	if ephemerals.value > 0 { // the id is left out, because it is enough to take over the session
		e.checkSize(warning, s, "one session's list of ephemeral znodes, such as "+path(v.EphemeralRefs(ephemerals.key)[0])+",",
			ephemerals.value)
	}
	if ahead := time.UnixMilli(changed.value).Sub(e.now()); ahead > maxClockOffset {
		e.find(warning, "clock", s, "%s was changed %v in the future: this clock is behind, or a leader's was ahead",
			path(changed.key), ahead.Round(time.Second)).advise(adviceClock)
	}
}
