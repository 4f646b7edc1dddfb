// SPDX-License-Identifier: Apache-2.0

package subtree

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"paddock/internal/data/tree"
	"paddock/internal/ops/progress"
	"paddock/internal/sys/spool"
	"paddock/zk"
)

// maxZnodes bounds the transactions of a copy.
const maxZnodes = 1000

// DefaultMaxRaise writes about 100 MB of log for a counter.
const DefaultMaxRaise = 1_000_000

// CopyOptions shape a Copy.
type CopyOptions struct {
	Policy     Policy
	NoACL      bool // new znodes are open, and existing ones keep their ACL
	NoCounters bool
	MaxRaise   int  // of one counter; 0 is the default
	Old        bool // as in Rights
}

// A Policy says what happens to an existing znode that differs.
type Policy int

// The policies.
const (
	Refuse Policy = iota // fail with ErrDiffers
	Keep
	Overwrite
)

// Errors of the planning.
var (
	ErrDiffers  = errors.New("the znode exists with other data or another ACL") // under the policy Refuse
	ErrReserved = errors.New("/zookeeper belongs to the server")
)

// A CounterError says that a copy cannot keep the sequence counters of some znodes.
type CounterError struct {
	Paths Some
	Rise  int // the largest that exceeds CopyOptions.MaxRaise, or 0 if ACLs are the cause
}

func (e *CounterError) Error() string {
	why := "the ACL does not let this session create and delete a child"
	if e.Rise > 0 {
		why = fmt.Sprintf("advancing it by %d would exceed the limit", e.Rise)
	}
	return fmt.Sprintf("%s: the sequence counter cannot be kept, because %s", e.Paths, why)
}

// A Copy is a plan for cp, mv, import or a deletion. It fits into one transaction if it is small, except for its
// ACLs. The caller must call Close.
type Copy struct {
	Unchanged int             // znodes whose data and ACL are equal, or kept
	Lost      []*CounterError // the counters that stay behind

	plan     Plan
	opt      CopyOptions
	deletes  *spool.List[step] // parents first
	writes   *spool.List[step]
	children []int32 // how many new ones each of writes gets
	below    []int32 // the Write.needsBelow of each of writes
	source   *Dump   // of a move

	// The znodes that the copy opens.
	reopened  Some // existing ones
	opened    Some // new ones whose parents are protected
	openedTop Some // the same at the top level, where no ancestor can be listed
}

// A step is what a Copy stores of a Write. Its Seen is of the target, and its Counter is how far that is behind.
type step struct {
	Znode
	Create, NewData, NewACL bool
	HasACL                  []zk.ACL // of an existing znode whose counter is behind
	Children                int32    // of a znode that is to be deleted
}

// NewCopy returns the writes that put d at target, with any missing parents. It only reads, and has
// then seen every conflict. The Copy does not need d.
func NewCopy(ctx context.Context, c *zk.Client, d *Dump, target string, opt CopyOptions, line progress.Reporter) (*Copy, error) {
	return newCopy(ctx, c, d, target, opt, nil, line)
}

func emptyCopy(c *zk.Client, opt CopyOptions) *Copy {
	opt.MaxRaise = cmp.Or(opt.MaxRaise, DefaultMaxRaise)
	size := func(s *step) int { return s.size() + 2*aclSize(s.HasACL) }
	return &Copy{plan: Plan{Client: c, Rights: Rights{Old: opt.Old}, MaxRequest: MaxRequest, MaxZnodes: maxZnodes}, opt: opt,
		deletes: spool.NewList(size), writes: spool.NewList(size)}
}

func newCopy(ctx context.Context, c *zk.Client, d *Dump, target string, opt CopyOptions, source *Dump, line progress.Reporter) (*Copy, error) {
	p := emptyCopy(c, opt)
	p.source = source
	err := c.Sync(ctx, target)
	if err == nil {
		err = p.compare(ctx, d, target, line)
	}
	if err == nil {
		err = p.schedule(ctx)
	}
	if err == nil && source != nil && len(p.Lost) > 0 {
		err = p.Lost[0]
	}
	if err != nil {
		p.Close()
		return nil, err
	}
	return p, nil
}

// NewMove returns the writes that move the subtree at source to target, which must not exist.
// The whole copy comes before the first deletion. It fails with a *CounterError instead of losing a counter.
func NewMove(ctx context.Context, c *zk.Client, source, target string, opt CopyOptions, line progress.Reporter) (*Copy, error) {
	switch _, exists, err := c.Exists(ctx, target); {
	case err != nil:
		return nil, err
	case exists:
		return nil, &zk.Error{Op: "create", Path: target, Code: zk.ErrNodeExists}
	case tree.Contains(source, target):
		return nil, fmt.Errorf("cannot move %s into itself", source)
	case reserved(c, source):
		return nil, ErrReserved
	}
	d, err := Load(ctx, c, source, true, line)
	if err != nil {
		return nil, err
	}
	if d.Ephemerals.Count > 0 {
		d.Close()
		return nil, fmt.Errorf("cannot move %s: an ephemeral znode belongs to its session", d.Ephemerals.First)
	}
	return newCopy(ctx, c, d, target, opt, d, line)
}

// Close frees the copy.
func (p *Copy) Close() {
	p.deletes.Close()
	if p.writes.Close(); p.IsMove() {
		p.source.Close()
	}
}

// IsMove reports whether the plan ends by deleting its source.
func (p *Copy) IsMove() bool { return p.source != nil }

// Summary counts the changes.
func (p *Copy) Summary() Summary { return p.plan.Summary() }

// Warnings describes the znodes that the copy leaves unprotected, and a high cost.
func (p *Copy) Warnings() (texts []string) {
	for _, w := range []struct {
		znodes Some
		text   string
	}{
		{p.reopened, WarnReopened + " (to avoid this, keep existing znodes with -k, or leave ACLs out with --no-acl)"},
		{p.openedTop, "top-level znodes get an ACL that is open to all, although the root is protected"},
		{p.opened, "znodes get an ACL that is open to all (unless acl.subtrees lists a closed ancestor), " +
			"although their parents are protected"},
	} {
		if w.znodes.Count > 0 {
			texts = append(texts, w.text+": "+w.znodes.String())
		}
	}
	if text := p.plan.Cost().Warning(); text != "" {
		texts = append(texts, text)
	}
	return texts
}

// Apply is like [Plan.Apply].
func (p *Copy) Apply(ctx context.Context, line progress.Reporter) (int, error) {
	return p.plan.Apply(ctx, line)
}

// Changes calls visit for each change, in order.
func (p *Copy) Changes(visit func(Change) error) error {
	return p.plan.each(func(w *Write) error {
		for _, ch := range w.appendChanges(nil) {
			if err := visit(ch); err != nil {
				return err
			}
		}
		return nil
	})
}

// schedule makes the plan's writes from the steps. Later passes send no requests, and cannot fail.
func (p *Copy) schedule(ctx context.Context) error {
	high, denied := &CounterError{}, &CounterError{}
	p.plan.stream = func(visit func(*Write) error) error {
		err := p.deletes.Backward(func(s *step) error { return visit(&Write{Path: s.Path, Seen: s.Seen, Delete: true}) })
		if i := -1; err == nil {
			err = p.writes.Each(func(s *step) error {
				i++
				w, lost, err := p.scheduledWrite(ctx, s, i)
				switch {
				case err != nil:
					return err
				case p.plan.scheduled:
				case lost > p.opt.MaxRaise:
					high.Paths.Add(s.Path)
					high.Rise = max(high.Rise, lost)
				case lost > 0:
					denied.Paths.Add(s.Path)
				}
				return visit(w)
			})
		}
		if err != nil || !p.IsMove() {
			return err
		}
		return p.source.znodes.Backward(func(z *Znode) error {
			return visit(&Write{Path: z.Path, Seen: z.Seen, Delete: true, counter: &z.Counter})
		})
	}
	p.plan.streamBack = func(visit func(*Write) error) error {
		i := p.writes.Len()
		return p.writes.Backward(func(s *step) error {
			i--
			w, _, err := p.scheduledWrite(ctx, s, i)
			if err != nil {
				return err
			}
			return visit(w)
		})
	}
	if err := p.findNeedsBelow(ctx); err != nil {
		return err
	}
	err := p.plan.count()
	p.Lost = slices.DeleteFunc([]*CounterError{high, denied}, func(e *CounterError) bool { return e.Paths.Count == 0 })
	return err
}

// findNeedsBelow fills p.below. It ignores an AnonymousError, which the forward pass reports.
func (p *Copy) findNeedsBelow(ctx context.Context) error {
	p.below = make([]int32, p.writes.Len())
	below, i := descendantNeeds{}, p.writes.Len()
	return p.writes.Backward(func(s *step) error {
		i--
		w, _, err := p.write(ctx, s, int(p.children[i]))
		if errors.As(err, new(*AnonymousError)) {
			return nil
		} else if err != nil {
			return err
		}
		err = below.widen(ctx, &p.plan, w)
		p.below[i] = w.needsBelow
		return err
	})
}

// scheduledWrite is like write for the step with index i, and also for the permissions that its descendants need.
func (p *Copy) scheduledWrite(ctx context.Context, s *step, i int) (w *Write, lost int, err error) {
	w, lost, err = p.write(ctx, s, int(p.children[i]))
	if err != nil {
		return nil, 0, err
	}
	w.needsBelow = p.below[i]
	return w, lost, p.plan.widenForDescendants(ctx, w)
}

// write returns the Write for s, and by how much it leaves the counter behind. The new
// children count, so that the counter ends where the source has it.
func (p *Copy) write(ctx context.Context, s *step, children int) (w *Write, lost int, err error) {
	w = &Write{Path: s.Path, Data: s.Data, ACL: s.ACL, Seen: s.Seen, Create: s.Create, children: children}
	w.Replace(s.NewData, s.NewACL)
	if w.Create {
		w.Interim = w.ACL
	}
	if w.skips = max(0, int(s.Counter)-children); w.skips > 0 && w.skips <= p.opt.MaxRaise {
		if w.Create {
			err = p.plan.widen(ctx, w)
		} else {
			err = p.plan.Admits(ctx, w.Path, s.HasACL, zk.PermCreate|zk.PermDelete)
		}
		if !errors.As(err, new(*AnonymousError)) && err != errOldServer {
			return w, 0, err
		}
	}
	lost, w.skips = w.skips, 0
	return w, lost, p.plan.widen(ctx, w)
}
