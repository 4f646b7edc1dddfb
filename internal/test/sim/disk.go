// SPDX-License-Identifier: Apache-2.0

package sim

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"paddock/internal/consensus/quorum"
	"paddock/internal/consensus/zab"
	"paddock/internal/data/lineage"
	"paddock/proto"
)

// disk is the stable storage of one server. The first group of fields survives a crash.
// Queued jobs do not, and a job in progress may survive in part.
type disk struct {
	log               []zab.Entry
	floor             proto.Zxid // the log has every transaction after it
	snaps             []snap     // oldest first; never empty
	accepted, current int64
	committed, seen   *quorum.Config
	note              *lineage.Lineage
	unmarked          bool // a program without lineages has written current
	noEpochFiles      bool // accepted and current are what the next start will create
	doubted           bool // the note does not describe the tree: see lineage.Dir.Doubted
	digestStatus      zab.DigestStatus
	wiped             bool // the disk was lost, and has no snapshot from a leader yet

	jobs  []job
	busy  int    // jobs at the head that are being done in one flush
	ops   uint64 // operations that are done
	slow  time.Duration
	still bool // nothing becomes durable now
}

// job is one zab.DiskOp, a restore, or the saving of a membership.
type job struct {
	zab.DiskOp
	old      bool // of a program without lineages
	snap     *snap
	restore  *zab.Restore // of the log
	replaces *memberships
}

// isOperation reports whether the peer counts the job, and is told when it is done.
func (j job) isOperation() bool { return j.restore == nil && j.replaces == nil }

// memberships is what the files of a disk say until a job replaces them. The disk's own fields
// change at once, since the process acts on a membership before it is durable.
type memberships struct{ committed, seen *quorum.Config }

// last returns the newest zxid in the log or in a snapshot.
func (d *disk) last() proto.Zxid {
	if d.wiped {
		return -1
	}
	z := d.newest().at.zxid
	if n := len(d.log); n > 0 {
		z = max(z, d.log[n-1].Zxid)
	}
	return z
}

func (d *disk) newest() snap { return d.snaps[len(d.snaps)-1] }

// load returns the history that recovery would find.
func (d *disk) load() (m *moment, err error) {
	m = d.newest().at
	from := m.zxid
	for _, e := range d.log {
		if e.Zxid <= from {
			continue
		}
		if m, err = m.then(e); err != nil {
			return m, fmt.Errorf("replaying: %w", err)
		}
	}
	return m, nil
}

// tail returns up to n of the last entries, without a hole.
func (d *disk) tail(n int) []zab.Entry {
	if len(d.log) == 0 || d.log[len(d.log)-1].Zxid < d.last() {
		return nil
	}
	from := len(d.log)
	for from > 0 && len(d.log)-from < n && d.log[from-1].Zxid > d.floor {
		from--
	}
	return slices.Clone(d.log[from:])
}

// after returns the entries with z < zxid <= upTo. ok is false if the log does not cover
// that range.
func (d *disk) after(z, upTo proto.Zxid) (_ []zab.Entry, ok bool) {
	if z < d.floor {
		return nil, false
	}
	var out []zab.Entry
	for _, e := range d.log {
		if e.Zxid > z && e.Zxid <= upTo {
			out = append(out, e)
		}
	}
	return out, upTo <= z || len(d.log) > 0 && d.log[len(d.log)-1].Zxid >= upTo
}

// probe returns the logged zxids around p.Zxid. The log is unusable if it begins after
// that zxid, or if a leader's snapshot has left a hole there.
func (d *disk) probe(p zab.Probe, usable bool) zab.Probed {
	r := zab.Probed{Link: p.Link, Usable: usable && p.Zxid >= d.floor}
	for _, e := range d.log {
		switch {
		case e.Zxid <= d.floor:
		case e.Zxid <= p.Zxid:
			r.Prev = e.Zxid
			r.PrevTxn, _ = lineage.TxnOf(e.Zxid, e.Data)
		case r.Next == 0:
			r.Next = e.Zxid
		}
	}
	return r
}

// has reports whether a transaction is durable.
func (d *disk) has(z proto.Zxid) bool {
	if z <= d.newest().at.zxid {
		return true
	}
	n := len(d.log)
	if n > 0 && d.log[n-1].Zxid < z {
		return false
	}
	_, ok := slices.BinarySearchFunc(d.log, z, func(e zab.Entry, z proto.Zxid) int { return int(e.Zxid - z) })
	return ok
}

// holds reports whether the history m is durable.
func (d *disk) holds(m *moment) bool {
	if s := d.newest(); s.at.zxid >= m.zxid {
		return s.at.depth >= m.depth && s.at.ancestor(m.depth) == m
	}
	n, ok := slices.BinarySearchFunc(d.log, m.zxid, func(e zab.Entry, z proto.Zxid) int { return cmp.Compare(e.Zxid, z) })
	return ok && bytes.Equal(d.log[n].Data, m.data)
}

// append adds one entry to the log.
func (d *disk) append(e zab.Entry) error {
	if last := d.last(); !follows(last, e.Zxid) {
		return fmt.Errorf("logs %s after %s", short(e.Zxid), short(last))
	}
	d.log = append(d.log, e)
	return nil
}

// begin chooses the jobs of the next flush. Consecutive appends share one.
func (d *disk) begin(most int) {
	d.busy = 1
	if d.jobs[0].Append == nil {
		return
	}
	for d.busy < len(d.jobs) && d.busy < most && d.jobs[d.busy].Append != nil {
		d.busy++
	}
}

// do makes one job durable. A restore is done by the server.
func (d *disk) do(j job) error {
	switch {
	case j.Append != nil:
		for _, e := range j.Append {
			if err := d.append(e); err != nil {
				return err
			}
		}
	case j.AcceptedEpoch != nil:
		d.accepted = *j.AcceptedEpoch
	case j.CurrentEpoch != nil:
		d.current, d.unmarked = *j.CurrentEpoch, j.old
	case j.Lineage != nil:
		d.note = j.Lineage
	case j.snap != nil:
		if j.Truncate != nil {
			if _, err := d.truncate(*j.Truncate); err != nil { // the snapshot takes its place
				d.log = nil
				d.snaps = slices.DeleteFunc(d.snaps, func(s snap) bool { return s.at.zxid > *j.Truncate })
			}
		}
		return d.keep(*j.snap)
	}
	return nil
}

func (d *disk) keep(s snap) error {
	d.wiped = false
	if s.foreign {
		if n := len(d.log); n > 0 && d.log[n-1].Zxid > s.at.zxid {
			return fmt.Errorf("keeps a leader's snapshot of %s under a log that ends with %s", short(s.at.zxid), short(d.log[n-1].Zxid))
		}
		d.floor = s.at.zxid
	}
	end := d.floor
	if n := len(d.log); n > 0 {
		end = max(end, d.log[n-1].Zxid)
	}
	if end < s.at.zxid { // of a server that has logged nothing for a while
		d.floor = s.at.zxid
	}
	if len(d.snaps) == 0 || s.at.zxid >= d.newest().at.zxid {
		d.snaps = append(d.snaps, s)
	}
	return nil
}

// truncate removes the snapshots and log entries after z, and returns the last zxid that
// is left. It returns errTruncate and changes nothing if a part of the history up to z
// exists only in a later snapshot.
func (d *disk) truncate(z proto.Zxid) (proto.Zxid, error) {
	if d.wiped || z < 0 { // a managed server takes an empty disk for wiped
		return -1, nil
	}
	left := disk{snaps: slices.DeleteFunc(slices.Clone(d.snaps), func(s snap) bool { return s.at.zxid > z }),
		log: slices.DeleteFunc(slices.Clone(d.log), func(e zab.Entry) bool { return e.Zxid > z })}
	if len(left.snaps) == 0 || left.last() < d.floor {
		return 0, fmt.Errorf("%w to %s", errTruncate, short(z))
	}
	d.snaps, d.log = left.snaps, left.log
	return d.last(), nil
}

var errTruncate = errors.New("the log cannot be truncated")

// crash keeps what was durable and a random part of the jobs in progress: the first
// entries of a flush, or a file that was already renamed.
func (d *disk) crash(chance func(n int) int) error {
	var err error
	for i := 0; i < d.busy && err == nil; i++ {
		j := d.jobs[i]
		if j.Append == nil {
			if chance(2) == 0 {
				switch {
				case j.restore != nil && j.restore.Replace: // a crash just after the job has the other outcome
				case j.restore != nil:
					d.truncate(j.restore.Zxid)
				case j.Truncate != nil && chance(2) == 0: // and the snapshot is not there
					d.truncate(*j.Truncate)
				default:
					err = d.do(j)
				}
			}
			break
		}
		n := chance(len(j.Append) + 1)
		for _, e := range j.Append[:n] {
			if err = d.append(e); err != nil {
				break
			}
		}
		if n < len(j.Append) {
			break
		}
	}
	d.loseUnsavedMemberships()
	d.jobs, d.busy, d.ops = nil, 0, 0
	return err
}

// loseUnsavedMemberships goes back to the memberships before the first job that was to replace them.
func (d *disk) loseUnsavedMemberships() {
	for _, j := range d.jobs {
		if j.replaces != nil {
			d.committed, d.seen = j.replaces.committed, j.replaces.seen
			return
		}
	}
}

// purge keeps the newest snapshots and the log after the oldest of them.
func (d *disk) purge(keep int) {
	if len(d.snaps) <= keep {
		return
	}
	d.snaps = slices.Clone(d.snaps[len(d.snaps)-keep:])
	z := d.snaps[0].at.zxid
	d.log = slices.DeleteFunc(slices.Clone(d.log), func(e zab.Entry) bool { return e.Zxid <= z })
	d.floor = max(d.floor, z)
}
