// SPDX-License-Identifier: Apache-2.0

package prepare

import (
	"slices"

	"paddock/internal/data/datalimit"
	"paddock/proto"
)

// This file asks package datalimit about the writes that add to the tree's memory. Like hasRoom, it does so
// before the log, and counts the transactions in flight as applied.

// Memory is the server's account of its memory.
type Memory interface {
	Policy() datalimit.Policy
	Use() datalimit.Use
	Growth() *datalimit.Growth
	AllowsWrite(why datalimit.Refusal, path string, more datalimit.Size) bool // counts a refusal
}

// memoryAllows reports whether the write at path may add that much. The steps of a multi all may,
// and refusedStep judges them at its end.
func (p *Preparer) memoryAllows(path string, more datalimit.Size) bool {
	if more.All <= 0 || p.inflight.multi {
		return true
	}
	policy, after := p.opt.Memory.Policy(), p.use(more)
	if !p.tight(policy, after) {
		return true
	}
	to := p.opt.Memory.Growth().Target(path, func(subtree string) datalimit.Size {
		return p.inflight.bySubtree[subtree].Plus(more)
	})
	to.Ephemeral = more.Ephemeral == more.All
	return p.opt.Memory.AllowsWrite(policy.Write(after, to), path, more)
}

// refusedStep judges a multi whose steps have all succeeded, and add more bytes in sum. Its changes begin at that
// index of the queue. It returns the index of the step that fails, or -1.
func (p *Preparer) refusedStep(steps []Step, from int, more int64) int {
	if more <= 0 {
		return -1
	}
	policy, after := p.opt.Memory.Policy(), p.use(datalimit.Size{})
	if !p.tight(policy, after) {
		return -1
	}
	inFlight := func(subtree string) datalimit.Size { return p.inflight.bySubtree[subtree] }
	for i := range steps {
		for _, t := range p.inflight.queue[from:steps[i].queued] {
			if t.grown.held.All <= 0 {
				continue
			}
			to := p.opt.Memory.Growth().Target(t.path, inFlight)
			to.Ephemeral = t.grown.held.Ephemeral == t.grown.held.All
			total := datalimit.Size{All: more}
			if to.Ephemeral {
				total.Ephemeral = more
			}
			if !p.opt.Memory.AllowsWrite(policy.Write(after, to), t.path, total) {
				return i
			}
		}
		from = steps[i].queued
	}
	return -1
}

// tight is Policy.Tight. If it reports true, inflight.bySubtree is valid.
func (p *Preparer) tight(policy datalimit.Policy, after datalimit.Use) bool {
	tight := policy.Tight(after)
	switch {
	case tight:
		p.inflight.countBySubtree()
	case p.inflight.bySubtree != nil && !policy.Short(after):
		p.inflight.bySubtree = nil
	}
	return tight
}

// use returns the memory after the transactions in flight, and more.
func (p *Preparer) use(more datalimit.Size) datalimit.Use {
	use := p.opt.Memory.Use()
	held := p.view.Held().Plus(p.inflight.grown.held).Plus(more)
	use.Tree, use.Ephemeral = held.All, held.Ephemeral
	return use
}

// aclAdds returns what the tree will hold more for a list of the request. The steps of a multi mostly share
// their list, which the tree keeps once.
func (p *Preparer) aclAdds(list []proto.ACL) int64 {
	if slices.Equal(list, p.newACL) {
		return 0
	}
	bytes := p.view.ACLAdds(list)
	if bytes > 0 {
		p.newACL = list
	}
	return bytes
}
