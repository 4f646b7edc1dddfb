// SPDX-License-Identifier: Apache-2.0

package subtree

import (
	"bytes"
	"cmp"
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

// maxZnodes bounds the transactions of a copy.
const maxZnodes = 1000

// A Copy is a plan for cp, mv or import. It fits into one transaction if it is small, except for its ACLs.
type Copy struct {
	Plan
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

// NewCopy returns the writes that put d at target, with any missing parents. It only reads.
func NewCopy(ctx context.Context, c *zk.Client, d *Dump, target string, policy Policy, line progress.Reporter) (*Copy, error) {
	if err := c.Sync(ctx, target); err != nil {
		return nil, err
	}
	p := planner{policy: policy, slots: map[string]*slot{}}
	p.Plan = Plan{Client: c, MaxRequest: MaxRequest, MaxZnodes: maxZnodes}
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
	return new(p.Copy), nil
}

// NewMove returns the writes that move the subtree at source to target, which must not exist.
// The whole copy comes before the first deletion.
func NewMove(ctx context.Context, c *zk.Client, source, target string, line progress.Reporter) (*Copy, error) {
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
	if len(d.Ephemerals) > 0 {
		return nil, fmt.Errorf("cannot move %s: an ephemeral znode belongs to its session", d.Ephemerals[0])
	}
	p, err := NewCopy(ctx, c, d, target, Refuse, line)
	if err != nil {
		return nil, err
	}
	p.Move = true
	for _, z := range slices.Backward(d.Znodes) {
		p.Writes = append(p.Writes, &Write{Path: z.Path, Seen: z.seen, Delete: true})
	}
	return p, nil
}

// ErrReserved refuses a write to the server's own znodes.
var ErrReserved = errors.New("/zookeeper belongs to the server")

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
			return ErrReserved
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
	Copy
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
	p.Writes = append(p.Writes, &Write{Path: s.path, Seen: s.have.Versions(), Delete: true})
	s.have = nil
	s.parent.have.Stat.NumChildren--
	return nil
}

func (p *planner) write(s *slot) error {
	switch {
	case s.needed && s.have == nil:
		want := cmp.Or(s.want, &Znode{})
		w := &Write{Path: s.path, Data: want.Data, ACL: want.ACL, Create: true}
		if w.ACL == nil {
			w.ACL = zk.OpenACL
		}
		p.Writes = append(p.Writes, w)
	case s.want != nil:
		return p.update(s)
	}
	return nil
}

func (p *planner) update(s *slot) error {
	w := &Write{Path: s.path, Data: s.want.Data, ACL: s.want.ACL, Seen: s.have.Versions()}
	w.Replace(!bytes.Equal(s.want.Data, s.have.Data), !slices.Equal(s.want.ACL, s.have.ACL))
	switch {
	case s.have.Stat.EphemeralOwner != 0 && p.policy != Keep:
		return fmt.Errorf("%s is ephemeral: a copy there would end with its session", s.path)
	case !w.newData && !w.newACL || p.policy == Keep:
		p.Unchanged++
	case p.policy == Refuse:
		return fmt.Errorf("%s: %w", s.path, ErrDiffers)
	default:
		p.Writes = append(p.Writes, w)
	}
	return nil
}
