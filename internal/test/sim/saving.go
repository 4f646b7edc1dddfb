// SPDX-License-Identifier: Apache-2.0

package sim

import (
	"errors"
	"time"

	"paddock/internal/consensus/zab"
)

// enqueue gives an operation to the disk.
func (s *server) enqueue(op zab.DiskOp) {
	j := job{DiskOp: op, old: s.old}
	if op.Append != nil {
		j.Append = append([]zab.Entry(nil), op.Append...)
	}
	s.disk.jobs = append(s.disk.jobs, j)
	s.flush()
}

// saveMemberships queues the writing of the memberships, which are about to change.
func (s *server) saveMemberships() {
	d := &s.disk
	d.jobs = append(d.jobs, job{replaces: &memberships{d.committed, d.seen}})
	s.flush()
}

func (s *server) restore(x zab.Restore) {
	s.loading = true
	if x.Replace {
		s.beginReplace(x)
		return
	}
	if x.Link != 0 {
		s.later(s.diskTime(), func() { s.load(x) })
		return
	}
	s.disk.jobs = append(s.disk.jobs, job{restore: &x})
	s.flush()
}

func (s *server) diskTime() time.Duration {
	return s.r.between(s.r.set.flush/4, s.r.set.flush) + s.disk.slow
}

// flush starts the disk if it is idle. A paused process does not stop it.
func (s *server) flush() {
	if s.disk.busy > 0 || len(s.disk.jobs) == 0 {
		return
	}
	s.disk.begin(1 + s.r.rng.Intn(s.r.set.batch))
	took := s.diskTime()
	if j := &s.disk.jobs[0]; j.Snapshot { // of the tree as it is now, whenever it was asked for
		if s.half {
			s.fail("writes half a tree to its disk")
			return
		}
		s.service.catchUp()
		sn := s.service.beginSnapshot()()
		sn.foreign, s.foreign = s.foreign, false
		j.snap = &sn
		took += s.r.set.length
	}
	gen, began := s.gen, s.r.now
	var done func()
	done = func() {
		switch {
		case s.gen != gen || !s.alive:
		case s.disk.still:
			s.feel(zab.Health{Stalled: s.r.now-began > s.r.set.stallAfter, Busy: s.health.Busy})
			s.r.after(s.r.set.tick/8, done)
		default:
			s.feel(zab.Health{Busy: s.health.Busy})
			s.flushed()
		}
	}
	s.r.after(took, done)
}

func (s *server) flushed() {
	d := &s.disk
	done := d.jobs[:d.busy]
	d.jobs, d.busy = d.jobs[d.busy:], 0
	for _, j := range done {
		if j.restore != nil {
			s.restoreNow(j)
			continue
		}
		if j.replaces != nil {
			continue // the peer does not count it
		}
		if err := d.do(j); err != nil {
			s.fail("%v", err)
			return
		}
		d.ops++
	}
	s.r.kept()
	quiet := len(d.jobs) > 0 && d.jobs[0].isOperation() && s.r.chance(0.3)
	if done[0].isOperation() && !quiet {
		s.step(zab.Saved{Ops: d.ops})
	}
	if s.alive {
		s.flush()
	}
}

// restoreNow truncates the log, and reloads the tree if it is ahead. It waits while the
// process is paused.
func (s *server) restoreNow(j job) {
	d := &s.disk
	x := *j.restore
	d.busy = 0
	hold := append([]job{{}}, d.jobs...) // nothing else is done meanwhile
	d.jobs, d.busy = hold, 1
	s.when(s.gen, func() {
		d.jobs, d.busy = d.jobs[1:], 0
		if x.Replace {
			sn := s.publish(x.Zxid)
			s.service.replaceTree(sn, sn.at, false)
		}
		z, err := d.truncate(x.Zxid)
		s.r.kept()
		answer := zab.Restored{Zxid: z}
		if errors.Is(err, errTruncate) {
			answer.Err, answer.Kept, err = err, true, nil
		} else if x.Reload {
			var m *moment
			m, err = d.load()
			s.service.replaceTree(d.newest(), m, false)
			s.foreign = false
			answer.Tail = d.tail(s.r.set.options.Window + 1)
		}
		if err != nil {
			s.fail("%v", err)
			return
		}
		s.restored(x, answer)
		if s.alive {
			s.flush()
		}
	})
}

// load loads a leader's tree. The disk keeps working meanwhile.
func (s *server) load(x zab.Restore) {
	e := s.end(x.Link)
	if e != nil && !e.body.whole && e.peer.open {
		s.later(s.r.set.tick/10, func() { s.load(x) })
		return
	}
	if e != nil && e.body.whole && !s.breaksOff() {
		s.service.replaceTree(*e.body, e.body.at, true)
		s.foreign = true
		answer := zab.Restored{Digest: e.body.at.digest.Tree, Eldest: s.r.eldest(e.body.at)}
		e.loaded()
		s.restored(x, answer)
		return
	}
	s.r.trace("breaks-off", s.id, int64(x.Zxid), int64(x.Link))
	if s.r.tears.Intn(2) == 0 { // or the connection was gone before the first byte
		s.service.breakTree()
		s.foreign = true
	}
	if e != nil {
		e.peer.reset()
		s.later(0, func() { e.down(errBroken) })
	}
	s.restored(x, zab.Restored{Err: errBroken})
}

func (s *server) restored(x zab.Restore, answer zab.Restored) {
	answer.Shows = s.service.tree.Shows()
	s.trees++
	s.loading = false
	s.r.trace("restored", s.id, int64(answer.Zxid), int64(x.Link))
	s.step(answer)
}

// breaksOff reports whether the transfer of a tree fails halfway.
func (s *server) breaksOff() bool {
	r := s.r
	return r.set.tears > 0 && r.now < r.set.calm && r.tears.Float64() < r.set.tears
}
