// SPDX-License-Identifier: Apache-2.0

package storage

import (
	"errors"
	"fmt"
	"io"
	"math"
	"path/filepath"
	"slices"

	"paddock/proto"
)

// replayCheck verifies that the entries of the logs continue a snapshot without a gap.
// Recovery uses it on what it replays, and a truncation on what it would leave, so a
// truncation leaves nothing that recovery refuses.
type replayCheck struct {
	store     *Store
	logs      []File        // ascending
	snapshots snapshotZxids // of all snapshot files

	decode func(payload []byte) (proto.Txn, error)

	from    proto.Zxid          // of the base snapshot; the replay begins after it
	first   proto.Zxid          // the highest zxid that the first transaction may have
	skipped []SkippedSnapshot   // unreadable; the log must make up for them
	met     map[proto.Zxid]bool // skipped snapshots whose transaction was accepted

	last    proto.Zxid // the last transaction accepted, or from
	lastLog string     // the path of the previous log, if known
	backlog Backlog    // of those accepted

	heads map[proto.Zxid]string // headers of earlier entries; see duplicate
}

// newReplayCheck returns a check without a base: the log may begin anywhere.
func newReplayCheck(s *Store, logs, snapshots []File) *replayCheck {
	return &replayCheck{store: s, logs: logs, snapshots: zxidsOf(snapshots), decode: proto.DecodeTxn, first: math.MaxInt64, met: map[proto.Zxid]bool{}}
}

// skip records a snapshot that cannot be read.
func (c *replayCheck) skip(f File, err error) {
	c.skipped = append(c.skipped, SkippedSnapshot{f.Path, f.Zxid, err})
}

// setBase starts the replay at snapshot z, which may show transactions up to content.
func (c *replayCheck) setBase(z, content proto.Zxid) {
	c.from, c.last, c.first = z, z, content+1
}

// files returns the logs to replay.
func (c *replayCheck) files() []File { return Plan{Logs: c.logs}.From(c.from) }

// inBase reports whether e precedes the replay.
func (c *replayCheck) inBase(e Entry) bool { return e.Zxid <= c.from && c.backlog.Txns == 0 }

// accept decodes and counts the next transaction. e is neither a duplicate nor in the base.
func (c *replayCheck) accept(path string, e Entry) (proto.Txn, error) {
	if err := c.order(path, e); err != nil {
		return proto.Txn{}, err
	}
	t, err := c.decode(e.Payload)
	if err != nil {
		return t, &CorruptError{File: path, Offset: e.Offset, What: "transaction " + e.Zxid.String(), Hint: hintDamage, Err: err}
	}
	for _, f := range c.skipped {
		if f.Zxid == e.Zxid {
			c.met[f.Zxid] = true
		}
	}
	c.last = e.Zxid
	c.backlog.count(e.Payload)
	return t, nil
}

// order refuses a transaction that is not the next one. A new epoch may begin with any
// counter. After a skipped snapshot, though, it must begin with its first transaction.
func (c *replayCheck) order(path string, e Entry) error {
	last := c.last
	switch {
	case e.Zxid == last+1:
		return nil
	case c.backlog.Txns == 0 && e.Zxid > last && e.Zxid <= c.first:
		return nil
	case e.Zxid.Epoch() > last.Epoch() && (len(c.skipped) == 0 || e.Zxid.Counter() <= 1):
		return nil
	case e.Zxid <= last:
		what := fmt.Sprintf("transaction %s follows %s: zxids must rise", e.Zxid, last)
		return &GapError{File: path, Offset: e.Offset, What: what, Hint: hintGap + "; " + hintCopied}
	case c.store.acceptLoss != nil:
		c.store.acceptLoss(last+1, e.Zxid-1)
		return nil
	}
	what := fmt.Sprintf("transaction %s follows %s: those between are missing", e.Zxid, last)
	if c.lastLog != "" && e.Offset == logHeaderSize {
		what += ", at or after the end of " + c.lastLog
	}
	return &GapError{File: path, Offset: e.Offset, What: what, Hint: hintMissing}
}

// duplicate reports whether e repeats an earlier entry. A follower of Apache's 3.8 that
// loses its leader during synchronisation logs the same transactions again. Only headers
// are compared: the body of a failed transaction may differ.
func (c *replayCheck) duplicate(path string, e Entry) (bool, error) {
	if c.backlog.Txns == 0 || e.Zxid > c.last {
		return false, nil
	}
	head := func(e Entry) string { return string(e.Payload[:txnHeaderSize]) }
	if c.heads[e.Zxid] == "" {
		logs, _, err := c.store.logs()
		if err != nil {
			return false, err
		}
		here := errors.New("reached the entry")
		c.heads = map[proto.Zxid]string{}
		for _, f := range (Plan{Logs: logs}).From(c.from) {
			_, err := ReadLog(c.store.fs, f.Path, c.store.opt.MaxBuffer, func(old Entry) error {
				if f.Path == path && old.Offset == e.Offset {
					return here
				}
				if old.Zxid >= e.Zxid {
					c.heads[old.Zxid] = head(old)
				}
				return nil
			})
			if err == here {
				break
			}
			if err != nil {
				return false, err
			}
		}
	}
	return c.heads[e.Zxid] == head(e), nil
}

// damage returns the error for a torn end of a log that is not the newest: such a log was
// durable when the next began. The exception is Apache's server, which leaves a torn tail
// in place and continues with a log or a snapshot at that zxid.
func (c *replayCheck) damage(end LogEnd) error {
	continues := func(l File) bool { return l.Zxid == end.Last+1 }
	if end.Entries > 0 && (slices.Contains(c.snapshots, end.Last) || slices.ContainsFunc(c.logs, continues)) {
		return nil
	}
	return end.damage
}

// covered verifies that the log has made up for the skipped snapshots. It is not enough
// that the log reaches further: a skipped snapshot may have come from a leader, and the
// log then lacks what came before it. A snapshot that begins an epoch has no transaction
// in the log. If it is incomplete it was not a leader's, since those are renamed only
// when they are whole.
func (c *replayCheck) covered() error {
	for _, f := range c.skipped {
		switch {
		case c.last < f.Zxid && filepath.Ext(f.Path) == ".tmp": // a leader's snapshot that Apache's server never finished
		case c.last < f.Zxid:
			return fmt.Errorf("storage: %w", &GapError{
				What: fmt.Sprintf("%s can't be read (%v), and the older snapshot and the logs reach only to zxid %s", f.Path, f.Err, c.last),
				Hint: hintGap,
			})
		case f.Zxid > c.from && !c.met[f.Zxid] && (f.Zxid.Counter() != 0 || !errors.Is(f.Err, io.ErrUnexpectedEOF)):
			return fmt.Errorf("storage: %w", &GapError{
				What: fmt.Sprintf("%s can't be read (%v), and the logs continue after it without transaction %s", f.Path, f.Err, f.Zxid),
				Hint: hintGap,
			})
		}
	}
	return nil
}
