// SPDX-License-Identifier: Apache-2.0

package visible

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"paddock/internal/ops/history/past"
	"paddock/proto"
)

// maxPass bounds the bytes of all batches of a pass. Only tests change it.
var maxPass = 16 * MaxBatch

// A Replayer reads old changes for callers that have missed them. It makes one pass over the logs at
// a time, for all callers that are waiting. So a thousand that return together cost about as much as one.
// It is safe for concurrent use.
type Replayer struct {
	ctx  context.Context
	open func(context.Context) (*past.Files, error)

	mu      sync.Mutex
	waiting []*request
	running bool // a goroutine makes the passes
}

// A request is one call of Read. The passes own it until done is closed.
type request struct {
	inbox
	ctx          context.Context
	since, until proto.Zxid
	err          error
	done         chan struct{}
}

// NewReplayer returns a replayer of the files that open returns. It ends with ctx.
func NewReplayer(ctx context.Context, open func(context.Context) (*past.Files, error)) *Replayer {
	return &Replayer{ctx: ctx, open: open}
}

// Read returns the changes after one transaction, at least up to another unless the result is Cut.
// The files must have the second. Read looks ahead, so the scope also leaves out the znodes
// that were closed to its session and then deleted. The error is past.ErrNotCovered if changes are missing.
func (r *Replayer) Read(ctx context.Context, scope *Scope, since, until proto.Zxid) (Batch, error) {
	q := &request{inbox: inbox{Scope: scope}, ctx: ctx, since: since, until: until, done: make(chan struct{})}
	r.mu.Lock()
	r.waiting = append(r.waiting, q)
	if !r.running {
		r.running = true
		go r.run()
	}
	r.mu.Unlock()
	select {
	case <-q.done:
		return q.Batch, q.err
	case <-ctx.Done():
		return Batch{}, ctx.Err()
	}
}

func (r *Replayer) run() {
	var again []*request
	for {
		requests := r.next(again)
		if len(requests) == 0 {
			return
		}
		p := &pass{ctx: r.ctx, later: requests, inboxes: inboxes{}, tops: map[string]proto.Zxid{}, last: lastACLs{}}
		again = p.answer(requests, p.read(r.open))
	}
}

// next returns the requests for a pass, ordered by their start. If there is none, run must end.
func (r *Replayer) next(again []*request) []*request {
	r.mu.Lock()
	defer r.mu.Unlock()
	requests := slices.DeleteFunc(append(again, r.waiting...), func(q *request) bool { return q.ctx.Err() != nil })
	slices.SortFunc(requests, func(a, b *request) int { return cmp.Compare(a.since, b.since) })
	r.waiting, r.running = nil, len(requests) > 0
	return requests
}

// A pass reads the logs once, from the start of its first request to the end of the last.
type pass struct {
	ctx   context.Context
	files *past.Files
	tail  *past.Tail
	until proto.Zxid

	later   []*request // those whose start is still ahead
	begun   map[*inbox]*request
	inboxes inboxes
	tops    map[string]proto.Zxid // the Scope.top of each inbox, with its Batch.sharedAt
	acls    *past.ACLs            // nil until a request has a change, since most znodes have none
	last    lastACLs
	size    int
	full    proto.Zxid // the transaction that has filled the pass, or 0
}

func (p *pass) read(open func(context.Context) (*past.Files, error)) (err error) {
	if p.files, err = open(p.ctx); err != nil {
		return err
	}
	for _, q := range p.later {
		p.until = max(p.until, q.until)
	}
	p.begun = map[*inbox]*request{}
	p.tail = p.files.Tail(p.ctx, p.later[0].since)
	return p.tail.Advance(p.until, p.take)
}

// take gets the changes of one transaction.
func (p *pass) take(changes []past.Change) error {
	before, z := p.tail.Previous(), p.tail.Zxid()
	for len(p.later) > 0 && p.later[0].since < z {
		p.begin(p.later[0], before)
		p.later = p.later[1:]
	}
	if p.acls == nil {
		p.loadACLs(changes, before)
	}
	for _, c := range changes {
		to := p.inboxes.matching(c.Path)
		_, isTop := p.tops[c.Path]
		if isTop && setsACL(c.Op) {
			p.tops[c.Path] = c.Zxid
		}
		if len(to) > 0 || isTop {
			p.last.note(c) // also for the inboxes that are full
		}
		if p.acls != nil && p.full == 0 {
			p.deliver(c, slices.DeleteFunc(to, func(in *inbox) bool { return in.Cut }))
		}
	}
	if p.size > maxPass && p.full == 0 {
		p.full = z
	}
	return nil
}

// deliver applies c to the ACLs, and adds it to some inboxes, which share its bytes.
func (p *pass) deliver(c past.Change, to []*inbox) {
	if len(to) == 0 {
		p.acls.Apply(c.Change)
		return
	}
	r := newRecord(p.acls, c)
	for _, in := range to {
		in.add(r)
	}
	p.size += r.size()
}

// begin lets q collect the changes after the transaction before.
func (p *pass) begin(q *request, before proto.Zxid) {
	if before < q.since && q.since.Counter() != 0 { // an epoch begins without a transaction
		q.err = fmt.Errorf("%w %s: no such transaction was committed", past.ErrNotCovered, q.since)
		return
	}
	p.begun[&q.inbox] = q
	p.inboxes.add(&q.inbox)
	if _, known := p.tops[q.top]; !known {
		p.tops[q.top] = 0
	}
}

// loadACLs reads the ACLs before the changes if a request wants one of those. A failure ends only
// these requests, since there may be a snapshot for the later changes of the others.
func (p *pass) loadACLs(changes []past.Change, before proto.Zxid) {
	var wanting []*inbox
	for _, c := range changes {
		wanting = append(wanting, p.inboxes.matching(c.Path)...)
	}
	if len(wanting) == 0 {
		return
	}
	acls, err := p.files.ACLs(p.ctx, before)
	if err == nil {
		p.acls = acls
		return
	}
	for _, in := range wanting {
		p.begun[in].err = err
		p.inboxes.remove(in)
	}
}

// answer ends the requests with the result of the pass. It returns those that start after a gap in the
// logs. They need another pass, or one caller's old id would fail all the others.
func (p *pass) answer(requests []*request, err error) (again []*request) {
	gap := p.tail != nil && errors.Is(err, past.ErrNotCovered)
	firstLater := len(requests) - len(p.later)
	for i, q := range requests {
		unread := i >= firstLater && q.since > requests[0].since
		if gap && unread && p.mayStartAfterGap(q) {
			again = append(again, q)
			continue
		}
		if !q.Cut {
			q.UpTo, q.Cut = max(q.since, cmp.Or(p.full, p.until)), p.full != 0
		}
		q.last, q.sharedAt, q.err = p.last, p.tops[q.top], cmp.Or(q.err, err)
		close(q.done)
	}
	return again
}

// mayStartAfterGap reports whether q needs nothing from before the place where the pass has failed. The
// beginning of an epoch is in no log, so only a pass from there can tell.
func (p *pass) mayStartAfterGap(q *request) bool {
	return q.since >= p.tail.Zxid() || q.since.Counter() == 0
}
