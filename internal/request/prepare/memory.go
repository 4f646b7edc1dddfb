// SPDX-License-Identifier: Apache-2.0

package prepare

import (
	"slices"
	"strings"

	"paddock/internal/data/datalimit"
	"paddock/internal/data/tree"
	"paddock/proto"
)

// This file asks package datalimit about the writes that add to the tree's memory. Like hasRoom, it does so
// before the log, and counts the transactions in flight as applied.

// Memory is the server's account of its memory.
type Memory interface {
	Policy() datalimit.Policy
	Use() datalimit.Use
	Refused(datalimit.Refusal)
}

// largest caches the name of the largest tree.Holder.
type largest struct {
	name  string
	until proto.Zxid // the last view for which it serves
}

const (
	// holdersPerWrite bounds how many holders the search for the largest visits for each transaction, on average.
	holdersPerWrite = 16
	// manyTops is the number of top znodes from which they count as a leak themselves. Each may be small.
	manyTops = 1000
)

// memoryAllows reports whether the write at path may add that many bytes. The steps of a multi all may,
// and refusedStep judges their sum.
func (p *Preparer) memoryAllows(path string, more int64) bool {
	if more <= 0 || p.inflight.multi {
		return true
	}
	policy, use := p.opt.Memory.Policy(), p.use()
	if !p.tight(policy, use, more) {
		return true
	}
	return p.allowed(policy.Write(use, more, datalimit.Target{Largest: p.inLargest(path), Grown: p.grown(path)}))
}

// tight is Policy.Tight. It forgets the growth of the holders once the shortage has ended.
func (p *Preparer) tight(policy datalimit.Policy, use datalimit.Use, more int64) bool {
	tight := policy.Tight(use, more)
	if !tight && more > 0 {
		p.before = nil
	}
	return tight
}

// grown returns by how many bytes the holder of path has grown during this shortage of memory.
func (p *Preparer) grown(path string) int64 {
	v, holder := p.view, tree.HolderOf(path)
	if p.before == nil || len(p.before) > v.NumHolders()+manyTops { // most of them are deleted
		p.before = map[string]int64{}
	}
	now := v.HeldBy(holder)
	least, known := p.before[holder]
	if known && least <= now {
		return now - least
	}
	p.before[strings.Clone(holder)] = now // the path may be part of a large request
	return 0
}

// refusedStep judges a multi whose steps have all succeeded, and add more bytes in sum. It returns the
// index of the step that fails, or -1.
func (p *Preparer) refusedStep(steps []Step, more int64) int {
	policy, use := p.opt.Memory.Policy(), p.use()
	use.Tree -= more // the steps are in flight already
	if !p.tight(policy, use, more) {
		return -1
	}
	var toLargest, mostGrown int64
	last, lastInLargest := -1, -1
	for i := range steps {
		s := &steps[i]
		inLargest := s.adds != 0 && p.inLargest(s.Path)
		if inLargest {
			toLargest += s.adds
		}
		if s.adds > 0 {
			last = i
			mostGrown = max(mostGrown, p.grown(s.Path))
		}
		if s.adds > 0 && inLargest {
			lastInLargest = i
		}
	}
	switch refusal := policy.Write(use, more, datalimit.Target{Largest: toLargest > 0, Grown: mostGrown}); {
	case p.allowed(refusal):
		return -1
	case refusal == datalimit.LargestZnode:
		return lastInLargest
	}
	return last
}

func (p *Preparer) allowed(r datalimit.Refusal) bool {
	if r != datalimit.None {
		p.opt.Memory.Refused(r)
	}
	return r == datalimit.None
}

// use returns the memory after the transactions in flight.
func (p *Preparer) use() datalimit.Use {
	use := p.opt.Memory.Use()
	use.Tree = p.view.Held() + p.inflight.grown.held
	return use
}

// inLargest reports whether path is the largest top znode or below it.
func (p *Preparer) inLargest(path string) bool {
	v := p.view
	if v.Zxid() >= p.largest.until {
		p.largest = largest{v.Largest(1)[0].Name, v.Zxid() + proto.Zxid(v.NumHolders()/holdersPerWrite)}
	}
	holder := tree.HolderOf(path)
	if holder != "" {
		return holder == p.largest.name
	}
	_, name := tree.Split(path)
	addsToManyTops := v.NumChildren(v.Find("/")) > manyTops && v.Find(path) == 0
	return p.largest.name == "" || p.largest.name == name || addsToManyTops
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
