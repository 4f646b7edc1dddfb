// SPDX-License-Identifier: Apache-2.0

package subtree

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"paddock/internal/data/tree"
	"paddock/internal/ops/progress"
	"paddock/zk"
)

// An Action is a kind of write, named as the shell's command for it.
type Action string

// The actions of a plan.
const (
	Create Action = "create"
	Set    Action = "set"
	SetACL Action = "setAcl"
	Delete Action = "delete"
)

// A Change is one write of a plan.
type Change struct {
	Action Action
	Path   string

	data []byte
	acl  []zk.ACL
	seen versions
}

// A Plan is a list of writes.
type Plan struct {
	Changes   []Change
	Unchanged int  // znodes that are equal, or kept
	Move      bool // the plan ends by deleting its source
}

// A Policy says what happens to an existing znode that differs.
type Policy int

// The policies.
const (
	Refuse Policy = iota // fail with ErrDiffers
	Keep
	Overwrite
)

// ErrDiffers is the error of the policy Refuse.
var ErrDiffers = errors.New("the znode exists with other data or another ACL")

// NewPlan returns the writes that put d at target, with any missing parents. It only reads.
func NewPlan(ctx context.Context, c *zk.Client, d *Dump, target string, policy Policy, line progress.Reporter) (*Plan, error) {
	if err := c.Sync(ctx, target); err != nil {
		return nil, err
	}
	p := planner{policy: policy, slots: map[string]*slot{}}
	for i, z := range d.Znodes {
		s := p.slot(d.rebase(z.Path, target))
		for s.want = &d.Znodes[i]; s != nil && !s.needed; s = s.parent {
			s.needed = true
		}
	}
	for _, doomed := range d.Deletes {
		p.slot(d.rebase(doomed, target)).doomed = true
	}
	// A path sorts before those below it.
	slots := slices.SortedFunc(maps.Values(p.slots), func(a, b *slot) int { return strings.Compare(a.path, b.path) })
	if err := readSlots(ctx, c, slots, line); err != nil {
		return nil, err
	}
	for _, s := range slices.Backward(slots) {
		if err := p.remove(s); err != nil {
			return nil, err
		}
	}
	for _, s := range slots {
		if err := p.write(s); err != nil {
			return nil, err
		}
	}
	return &Plan{Changes: p.Changes, Unchanged: p.Unchanged}, nil
}

// NewMove returns the writes that move the subtree at source to target, which must not exist.
// The whole copy comes before the first deletion.
func NewMove(ctx context.Context, c *zk.Client, source, target string, line progress.Reporter) (*Plan, error) {
	switch _, exists, err := c.Exists(ctx, target); {
	case err != nil:
		return nil, err
	case exists:
		return nil, &zk.Error{Op: "create", Path: target, Code: zk.ErrNodeExists}
	case tree.Contains(source, target):
		return nil, fmt.Errorf("cannot move %s into itself", source)
	case reserved(c, source):
		return nil, errReserved
	}
	d, err := Load(ctx, c, source, true, line)
	if err != nil {
		return nil, err
	}
	if len(d.Ephemerals) > 0 {
		return nil, fmt.Errorf("cannot move %s: an ephemeral znode belongs to its session", d.Ephemerals[0])
	}
	p, err := NewPlan(ctx, c, d, target, Refuse, line)
	if err != nil {
		return nil, err
	}
	p.Move = true
	for _, z := range slices.Backward(d.Znodes) {
		p.Changes = append(p.Changes, Change{Action: Delete, Path: z.Path, seen: z.seen})
	}
	return p, nil
}

var errReserved = errors.New("/zookeeper belongs to the server")

// A slot is a path at the target.
type slot struct {
	path   string
	parent *slot
	want   *Znode // nil for a mere parent
	needed bool   // it must exist in the end
	doomed bool   // the dump deletes it
	have   *Node  // nil if it does not exist
}

// readSlots reads level by level, so that it asks for nothing below a missing znode.
func readSlots(ctx context.Context, c *zk.Client, slots []*slot, line progress.Reporter) error {
	line.Start("comparing", int64(len(slots)), "znodes")
	defer line.Clear()
	levels := map[int][]*slot{}
	for _, s := range slots {
		if reserved(c, s.path) {
			return errReserved
		}
		depth := strings.Count(strings.TrimSuffix(s.path, "/"), "/")
		levels[depth] = append(levels[depth], s)
	}
	for depth := range len(levels) {
		err := Each(len(levels[depth]), func(i int) error {
			defer line.Add(1)
			return levels[depth][i].read(ctx, c)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func (s *slot) read(ctx context.Context, c *zk.Client) error {
	if s.parent != nil && s.parent.have == nil {
		return nil
	}
	w := walker{c: c, Reading: Reading{Levels: 1, Data: s.want != nil, ACL: s.want != nil && s.want.ACL != nil}}
	n := &Node{Path: s.path}
	switch err := w.read(ctx, n); {
	case errors.Is(err, zk.ErrNoNode):
		return nil
	case errors.Is(err, zk.ErrNoAuth) && s.want == nil && !s.doomed: // a parent need not be readable
	case err != nil:
		return err
	}
	s.have = n
	return nil
}

type planner struct {
	Plan
	policy Policy
	slots  map[string]*slot
}

func (p *planner) slot(at string) *slot {
	s := p.slots[at]
	if s == nil {
		s = &slot{path: at}
		if p.slots[at] = s; at != "/" {
			s.parent = p.slot(path.Dir(at))
		}
	}
	return s
}

func (p *planner) remove(s *slot) error {
	switch {
	case !s.doomed || s.have == nil:
		return nil
	case s.have.Stat.NumChildren > 0:
		return &zk.Error{Op: "delete", Path: s.path, Code: zk.ErrNotEmpty}
	}
	p.Changes = append(p.Changes, Change{Action: Delete, Path: s.path, seen: versionsOf(s.have)})
	s.have = nil
	s.parent.have.Stat.NumChildren--
	return nil
}

func (p *planner) write(s *slot) error {
	switch {
	case s.needed && s.have == nil:
		ch := Change{Action: Create, Path: s.path}
		if s.want != nil {
			ch.data, ch.acl = s.want.Data, s.want.ACL
		}
		if ch.acl == nil {
			ch.acl = zk.OpenACL
		}
		p.Changes = append(p.Changes, ch)
	case s.want != nil:
		return p.update(s)
	}
	return nil
}

func (p *planner) update(s *slot) error {
	var changes []Change
	if !bytes.Equal(s.want.Data, s.have.Data) {
		changes = append(changes, Change{Action: Set, Path: s.path, data: s.want.Data, seen: versionsOf(s.have)})
	}
	if !slices.Equal(s.want.ACL, s.have.ACL) {
		changes = append(changes, Change{Action: SetACL, Path: s.path, acl: s.want.ACL, seen: versionsOf(s.have)})
	}
	switch {
	case s.have.Stat.EphemeralOwner != 0 && p.policy != Keep:
		return fmt.Errorf("%s is ephemeral: a copy there would end with its session", s.path)
	case len(changes) == 0 || p.policy == Keep:
		p.Unchanged++
	case p.policy == Refuse:
		return fmt.Errorf("%s: %w", s.path, ErrDiffers)
	default:
		p.Changes = append(p.Changes, changes...)
	}
	return nil
}
