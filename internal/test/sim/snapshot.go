// SPDX-License-Identifier: Apache-2.0

package sim

import "time"

// lateness is how long a tree that is to be sent waits for its turn.
func (r *run) lateness() time.Duration {
	late := r.set.late
	if r.healed {
		late = min(late, r.set.tick/2)
	}
	if late == 0 {
		return 0
	}
	return time.Duration(r.tears.Int63n(int64(late)))
}

// maybeSnapshot sometimes begins a fuzzy snapshot in the background. The disk keeps it
// once the log has every transaction that it may show.
func (s *server) maybeSnapshot() {
	r := s.r
	if !s.serving || !s.service.serves() || !r.chance(r.set.snapshot) || s.saving {
		return
	}
	s.saving = true
	v := s.service
	finish, trees, gen := v.beginSnapshot(), s.trees, s.gen
	void := func() bool { return s.gen != gen || s.trees != trees || !s.alive || s.forgetful() }
	release := func() {
		if s.gen == gen {
			s.saving = false
		}
	}
	r.after(r.between(0, r.set.snapTime)+s.diskTime(), func() {
		if void() || v.applied.zxid < v.fuzzy {
			release()
			return
		}
		sn, end := finish(), v.applied.zxid
		var keep func()
		keep = func() {
			switch {
			case void():
				release()
				return
			case s.disk.still || !s.disk.has(end):
				r.after(s.diskTime(), keep)
				return
			}
			if err := s.disk.keep(sn); err != nil {
				s.fail("%v", err)
			}
			r.trace("snapshot", s.id, int64(sn.at.zxid), 0)
			if r.chance(r.set.purge) {
				s.disk.purge(1 + r.rng.Intn(3))
			}
			r.kept()
			release()
		}
		keep()
	})
}
