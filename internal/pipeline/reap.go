// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"time"

	"paddock/proto"
)

// reap removes containers that lost their last child and TTL znodes that
// nobody wrote in time, a sweep every ContainerPeriod.
func (p *Pipeline) reap() (stop func()) {
	var due []string
	return repeat(p.opt.Scheduler, p.opt.ContainerPeriod, func() time.Duration {
		if len(due) > 0 {
			p.reapNode(due[0])
			due = due[1:]
		} else if p.is(leading) {
			due = p.expendable(p.opt.Scheduler.Now().UnixMilli())
		}
		if len(due) == 0 {
			return p.opt.ContainerPeriod
		}
		return time.Minute / time.Duration(max(1, p.opt.ContainerMax))
	})
}

// expendable lists what a sweep at now (ms since 1970) would remove.
func (p *Pipeline) expendable(now int64) []string {
	var paths []string
	p.tree.Expendable(func(path string, st proto.StatPersisted) {
		if p.spent(&st, now) {
			paths = append(paths, path)
		}
	})
	return paths
}

// spent tells whether a container or TTL znode without children is to go.
func (p *Pipeline) spent(st *proto.StatPersisted, now int64) bool {
	ttl, ok := proto.OwnerTTL(st.EphemeralOwner)
	if !ok {
		if st.Cversion > 0 {
			return true
		}
		ttl = p.opt.ContainerUnused.Milliseconds()
	}
	return ttl > 0 && now-st.Mtime > ttl
}

func (p *Pipeline) reapNode(path string) {
	v := p.tree.View(0)
	gone := v.Find(path) == 0
	v.Close()
	if gone {
		return
	}
	p.counts.Reaped.Add(1)
	p.propose(&request{op: proto.OpDeleteContainer, row: &reapRow, isWrite: true, start: p.nowNs(), reign: p.reign.Load(), rec: &proto.DeleteTxn{Path: path}})
}
