// SPDX-License-Identifier: Apache-2.0

package zab

// restoring is a Restore that is not answered yet.
type restoring struct {
	snap, reload bool
	replace      bool
	truncate     bool           // by a leader's TRUNC
	then         func(Restored) // nil once the role that asked is gone
}

// restore asks for another state of log and tree; then runs unless the role
// ends before.
func (p *Peer) restore(r Restore, then func(Restored)) {
	if r.Link != 0 && p.digest.Status().Differs {
		r.Wrong = true
	}
	p.out.Restore = &r
	p.restoring = &restoring{snap: r.Link != 0, reload: r.Reload, replace: r.Replace, then: then}
}

// wasRestored handles the answer to a Restore.
func (p *Peer) wasRestored(ev Restored) {
	r := p.restoring
	p.restoring = nil
	if ev.Shows != 0 {
		p.fuzzyUpTo = ev.Shows
	}
	switch {
	case r == nil:
		panic("zab: a restore that nobody asked for")
	case r.snap:
		p.treeDirty = true // also after an error, which leaves half a tree (ZOOKEEPER-3642)
		p.window.clear()
		p.descent.loadedEldest = ev.Eldest
		if ev.Err != nil {
			p.look("failed to load the leader's snapshot", "err", ev.Err)
			return
		}
	case ev.Kept && r.truncate:
	case ev.Err != nil:
		p.out.Stop = ev.Err
		return
	case r.replace:
		p.last, p.logged, p.durable, p.lastCommitted, p.pending = ev.Zxid, ev.Zxid, ev.Zxid, ev.Zxid, nil
		p.window.clear()
	default:
		p.truncate(ev.Zxid)
		p.logged = min(p.logged, ev.Zxid)
		if r.reload {
			p.treeDirty, p.volatile = false, false
			p.durable, p.lastCommitted, p.pending = p.last, p.last, nil
		}
		if r.reload && p.window.empty() {
			// A SNAP has emptied the window. Without transactions a seeded server could not prove its descent again.
			p.window.load(ev.Tail, p.last)
		}
	}
	if r.then != nil {
		r.then(ev)
	}
}
