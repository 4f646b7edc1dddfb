// SPDX-License-Identifier: Apache-2.0

package subtree

import (
	"context"
	"path"

	"paddock/zk"
)

// MaxRequest is the default size of a transaction in bytes. A server drops the connection at
// jute.maxbuffer, by default 1 MiB.
const MaxRequest = 1_000_000

// A Plan is the writes that a planner has chosen, and the rules for sending them.
type Plan struct {
	Client *zk.Client
	Writes []*Write // in their order
	Rights Rights

	MaxRequest        int  // bytes in a transaction
	MaxZnodes         int  // in a transaction; 0 is no limit
	CountTransactions bool // Apply reports these, and not the changes

	// Resumable leaves the session's credentials in the ACLs of new znodes if the plan stops,
	// so that another plan can finish. Otherwise Apply takes them out.
	Resumable bool
	// Guard, if not nil, is called for each znode whose counter takes several transactions to rise.
	Guard func(context.Context, *Write) error
	// Retry, if not nil, may change the interim ACLs after a failed transaction, and have it sent again.
	Retry func(error) bool

	scheduled bool
	batches   [][]piece
}

// Schedule widens the ACLs that need it, and divides the writes into transactions. It only reads.
func (p *Plan) Schedule(ctx context.Context) error {
	children := map[string]int{}
	for _, w := range p.Writes {
		if w.Create {
			children[path.Dir(w.Path)]++
			w.Interim = w.ACL
		}
	}
	total := 0
	for _, w := range p.Writes {
		w.children = children[w.Path]
		w.skips = max(0, w.Behind-w.children)
		if err := p.widen(ctx, w); err != nil {
			return err
		}
		total += p.whole(w).size()
	}
	var all []piece
	for _, w := range p.Writes {
		if total > p.MaxRequest {
			// Clients can see the znode before its children are back, so the counter cannot wait for them.
			w.skips = w.Behind
			if err := p.widen(ctx, w); err != nil {
				return err
			}
		}
		pieces := p.whole(w).split(p.MaxRequest)
		if len(pieces) > 1 && pieces[1].skips > 0 && p.Guard != nil {
			if err := p.Guard(ctx, w); err != nil {
				return err
			}
			pieces = p.whole(w).split(p.MaxRequest) // the ACL may have grown
		}
		all = append(all, pieces...)
	}
	p.scheduled, p.batches = true, batches(all, p.MaxZnodes, p.MaxRequest, piece.size)
	return nil
}

func (p *Plan) whole(w *Write) piece {
	return piece{w, len(p.Client.Chroot()), w.Create, w.Sets, w.skips, w.Seen.Data}
}

// batches splits items into runs of at most maxBytes, unless one item is larger. A maxItems of 0 is no limit.
func batches[T any](items []T, maxItems, maxBytes int, size func(T) int) (runs [][]T) {
	for len(items) > 0 {
		n, total := 1, size(items[0])
		for ; n < len(items) && n != maxItems && total+size(items[n]) <= maxBytes; n++ {
			total += size(items[n])
		}
		runs, items = append(runs, items[:n]), items[n:]
	}
	return runs
}

// Transactions returns how many a scheduled plan takes. Each setACL is one, because a multi cannot have it.
func (p *Plan) Transactions() int {
	n := len(p.batches)
	for _, w := range p.Writes {
		n += w.ACLSets
	}
	return n
}

// An Action is a kind of change, named as the shell's command for it.
type Action string

// The actions of a plan.
const (
	Create Action = "create"
	Set    Action = "set"
	SetACL Action = "setAcl"
	Delete Action = "delete"
	Raise  Action = "raise" // only versions or the counter advance
)

// A Change is a difference that a plan makes.
type Change struct {
	Action  Action
	Path    string
	Version int32 // of the data afterwards
}

// Changes returns the changes in the order of the writes.
func (p *Plan) Changes() (changes []Change) {
	for _, w := range p.Writes {
		add := func(a Action) { changes = append(changes, Change{a, w.Path, w.Seen.Data + int32(w.Sets)}) }
		switch {
		case w.Create:
			add(Create)
		case w.Delete:
			add(Delete)
		case w.newData:
			add(Set)
		case !w.newACL && w.Sets+w.ACLSets+w.skips > 0:
			add(Raise)
		}
		if w.newACL {
			add(SetACL)
		}
	}
	return changes
}

// A Summary counts the changes of each kind.
type Summary struct{ Created, Set, ACLsSet, Deleted, Raised int }

// Summary counts the changes.
func (p *Plan) Summary() Summary {
	n := map[Action]int{}
	for _, ch := range p.Changes() {
		n[ch.Action]++
	}
	return Summary{n[Create], n[Set], n[SetACL], n[Delete], n[Raise]}
}
