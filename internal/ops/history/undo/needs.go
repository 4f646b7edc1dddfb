// SPDX-License-Identifier: Apache-2.0

package undo

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"slices"

	"paddock/internal/ops/znodes/subtree"
	"paddock/zk"
)

// highCost is the number of extra writes from which a preview mentions them.
const highCost = 10_000

// schedule divides the writes into transactions. If it refuses the plan, the error lists all
// that the plan needs, so that the user does not discover the flags one run at a time.
func (p *Plan) schedule(ctx context.Context) error {
	p.chooseSizes()
	if p.opt.Preview {
		p.noteCost()
		p.noteForbidden(ctx)
	}
	tooHigh := p.checkRaise()
	tooLarge := p.checkRepeats()
	if tooHigh != nil {
		for _, j := range p.jobs { // bound the work of scheduling a plan that will not run
			j.Sets = min(j.Sets, subtree.DefaultMaxRaise)
			j.Behind = min(j.Behind, subtree.DefaultMaxRaise)
		}
	}
	err := errors.Join(tooHigh, tooLarge, p.withRemedy(p.Schedule(ctx)))
	if err == nil {
		if text := p.Cost().Warning(); text != "" {
			p.notef("%s", text)
		}
		return nil
	}
	for _, note := range p.Notes {
		err = fmt.Errorf("%w\n%s", err, note)
	}
	return err
}

func (j *job) rise() int { return max(j.Sets, j.ACLSets, j.Behind) }

func (p *Plan) checkRaise() error {
	j := slices.MaxFunc(p.jobs, func(a, b *job) int { return a.rise() - b.rise() })
	if j.rise() <= p.opt.MaxRaise {
		return nil
	}
	return fmt.Errorf("the version of %s must rise by %d and its sequence counter by %d, which exceeds the limit: "+
		"%s --max-raise %d",
		j.Path, max(j.Sets, j.ACLSets), j.Behind, p.advise("add", "run paddock undo with"), j.rise())
}

func (p *Plan) noteCost() {
	var writes int64
	for _, j := range p.jobs {
		writes += int64(j.Sets) + int64(j.ACLSets) + 2*int64(j.Behind) // a counter rises by a create and a delete
	}
	if writes >= highCost {
		p.notef("raising versions and sequence counters takes up to %d writes", writes)
	}
}

// noteForbidden names an existing znode whose ACL seems to refuse the plan. That is no error,
// because only the server knows for sure: it may run with skipACL.
func (p *Plan) noteForbidden(ctx context.Context) {
	if at := p.Forbidden(ctx); at != "" {
		p.notef("the ACL of %s does not seem to allow these writes: "+
			"log in as a user whom it allows, for example with --auth-file", at)
	}
}

// Forbidden returns the first existing znode whose ACL seems to refuse the plan, or "".
func (p *Plan) Forbidden(ctx context.Context) string {
	needs := map[string]int32{}
	for _, w := range p.Writes {
		switch {
		case w.Create:
			needs[path.Dir(w.Path)] |= zk.PermCreate
		case w.Delete:
			needs[path.Dir(w.Path)] |= zk.PermDelete
		default:
			needs[w.Path] |= w.Needs()
		}
	}
	for _, j := range p.jobs {
		live := j.have
		if j.denied {
			live = cmp.Or(j.known, j.then) // the files have what the server hides
		}
		if j.Behind > 0 {
			needs[j.Path] |= zk.PermCreate
		}
		resumed := hasKey(&j.Write) && len(p.opt.Digests) > 0
		if live != nil && !resumed && p.Admits(ctx, j.Path, live.acl, needs[j.Path]) != nil {
			return j.Path
		}
	}
	return ""
}
