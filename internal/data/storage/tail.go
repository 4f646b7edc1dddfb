// SPDX-License-Identifier: Apache-2.0

package storage

import (
	"cmp"
	"slices"

	"paddock/proto"
)

// TailEntry is one of the last transactions in the log.
type TailEntry struct {
	Zxid    proto.Zxid
	Payload []byte // header, record and digest
}

// defaultTailBytes is the default for Options.KeepTailBytes.
const defaultTailBytes = 64 << 20

// tailReach limits how much of the logs before the snapshot is read for the tail, as a
// multiple of the tail's byte limit.
const tailReach = 4

// Tail returns the last transactions of the log as the last Recover found it, at
// most Options.KeepTail of them, oldest first and up to Recovered.LastZxid. None
// is missing between them. It is nil where the log does not reach LastZxid. The
// Store keeps no copy: a second call returns nil.
func (s *Store) Tail() []TailEntry {
	t := s.tail
	s.tail = nil
	return t
}

// tail gathers the last entries of a log that is read forwards.
type tail struct {
	max      int
	maxBytes int64
	holes    snapshotZxids
	entries  []TailEntry
	bytes    int64
	bounded  bool // a gap or a limit rules out older entries
}

func (s *Store) newTail(holes snapshotZxids) *tail {
	return &tail{max: s.opt.KeepTail, maxBytes: cmp.Or(s.opt.KeepTailBytes, defaultTailBytes), holes: holes}
}

// add appends e. It drops the entries before a gap or over the limits.
func (t *tail) add(e Entry) {
	if t.max <= 0 {
		return
	}
	if n := len(t.entries); n > 0 && !t.holes.follows(t.entries[n-1].Zxid, e.Zxid) {
		clear(t.entries)
		t.entries, t.bytes, t.bounded = t.entries[:0], 0, true
	}
	var buf []byte
	for len(t.entries) > 0 && (len(t.entries) >= t.max || t.bytes+int64(len(e.Payload)) > t.maxBytes) {
		buf = t.entries[0].Payload[:0]
		t.bytes -= int64(len(t.entries[0].Payload))
		t.entries[0] = TailEntry{}
		t.entries, t.bounded = t.entries[1:], true
	}
	if int64(len(e.Payload)) > t.maxBytes {
		t.bounded = true
		return
	}
	if cap(buf) > 2*len(e.Payload)+256 {
		buf = nil
	}
	t.entries = append(t.entries, TailEntry{e.Zxid, append(buf, e.Payload...)})
	t.bytes += int64(len(e.Payload))
}

// prepend puts older before t, and reports whether still older entries may be added.
func (t *tail) prepend(older *tail) bool {
	if len(older.entries) == 0 {
		return !older.bounded
	}
	if len(t.entries) > 0 && !t.holes.follows(older.entries[len(older.entries)-1].Zxid, t.entries[0].Zxid) {
		return false
	}
	t.entries = append(older.entries, t.entries...)
	t.bytes += older.bytes
	t.bounded = older.bounded
	return !t.bounded
}

// keepTail extends the tail from the replay with entries of older logs, newest first.
func (r *recovery) keepTail() {
	s, t := r.store, r.tail
	s.tail = nil
	if t.max <= 0 {
		return
	}
	older := r.plan.Logs[:len(r.plan.Logs)-len(r.check.files())]
	reach := tailReach * t.maxBytes
	for i := len(older) - 1; i >= 0 && !t.bounded && len(t.entries) < t.max && t.bytes < t.maxBytes; i-- {
		f := older[i]
		if reach -= f.Size; reach < 0 {
			break
		}
		part := &tail{max: t.max - len(t.entries), maxBytes: t.maxBytes - t.bytes, holes: t.holes}
		err := readSynced(s.fs, f.Path, s.opt.MaxBuffer, position{}, wholeFile, func(e Entry) error { part.add(e); return nil })
		if err != nil {
			// Recovery does not need this log: the snapshot covers it.
			s.log.Warn("failed to read an old log: learners that need it will get a snapshot instead", "file", f.Path, "error", err)
			break
		}
		if !t.prepend(part) {
			break
		}
	}
	if n := len(t.entries); n > 0 && t.entries[n-1].Zxid == r.out.LastZxid {
		s.tail = slices.Clip(t.entries)
	}
}
