// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"fmt"
	"slices"
	"sort"

	"paddock/proto"
)

// append logs entries that follow the history.
func (p *Peer) append(entries []Entry) {
	if len(entries) == 0 {
		return
	}
	for i := range entries {
		if z := entries[i].Zxid; z <= p.last || z != p.last+1 && z.Epoch() == p.last.Epoch() {
			panic(fmt.Sprintf("zab: %s is to be logged after %s", z, p.last))
		}
		p.last = entries[i].Zxid
	}
	p.pending = append(p.pending, entries...)
	if p.logs() {
		p.logged = p.last
		p.disk(DiskOp{Append: entries}, p.last, nil)
		return
	}
	p.volatile, p.durable = true, p.last
}

func (p *Peer) disk(op DiskOp, z proto.Zxid, then func()) {
	p.out.Disk = append(p.out.Disk, op)
	p.opsIssued++
	if z != 0 || then != nil {
		p.diskWaiters = append(p.diskWaiters, diskWaiter{op: p.opsIssued, zxid: z, then: then})
	}
}

// save runs the work that waited for the first ops disk operations.
func (p *Peer) save(ops uint64) {
	if ops < p.opsDone || ops > p.opsIssued {
		panic(fmt.Sprintf("zab: %d disk operations are said to be done, of %d, after %d", ops, p.opsIssued, p.opsDone))
	}
	p.opsDone = ops
	n := 0
	for ; n < len(p.diskWaiters) && p.diskWaiters[n].op <= ops; n++ {
		m := p.diskWaiters[n]
		switch {
		case m.snap:
			// The disk has this state now, even if the role has ended.
			p.last, p.durable, p.lastCommitted, p.pending = m.zxid, m.zxid, m.zxid, nil
			p.logged, p.treeDirty, p.volatile = m.zxid, false, false
			p.digest.SavedTree()
			p.descent.replaced()
		case m.zxid != 0:
			p.durable = min(m.zxid, p.last)
		}
		if m.then != nil {
			m.then()
		}
	}
	p.diskWaiters = slices.Delete(p.diskWaiters, 0, min(n, len(p.diskWaiters)))
	if p.lead != nil {
		p.lead.saved()
	}
	if p.learn != nil {
		p.learn.saved()
	}
	p.trim()
}

// trim shrinks the window, but keeps what the log on disk may still lack. A learner gets older
// transactions from the log.
func (p *Peer) trim() { p.window.trim(min(p.lastCommitted, p.durable)) }

// commitUpTo passes everything up to z to the tree. A quorum has logged it.
func (p *Peer) commitUpTo(z proto.Zxid) {
	n := p.pendingAfter(z)
	for _, e := range p.pending[:n] {
		p.window.add(e)
	}
	p.out.Commit = append(p.out.Commit, p.pending[:n]...)
	if p.pending = p.pending[n:]; len(p.pending) == 0 {
		p.pending = nil
	}
	p.lastCommitted = max(p.lastCommitted, z)
	p.trim()
}

// pendingAfter is the index of the first pending transaction past z.
func (p *Peer) pendingAfter(z proto.Zxid) int {
	return sort.Search(len(p.pending), func(i int) bool { return p.pending[i].Zxid > z })
}

// truncate forgets the history after z. The caller truncates the log.
func (p *Peer) truncate(z proto.Zxid) {
	n := len(p.pending)
	for n > 0 && p.pending[n-1].Zxid > z {
		n--
	}
	p.pending = slices.Clip(p.pending[:n])
	p.window.truncate(z)
	p.last = min(p.last, z)
	p.durable, p.lastCommitted = min(p.durable, z), min(p.lastCommitted, z)
	p.descent.truncated()
}
