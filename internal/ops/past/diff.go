// SPDX-License-Identifier: Apache-2.0

package past

import (
	"bytes"
	"cmp"
	"context"
	"slices"

	"paddock/internal/data/tree"
	"paddock/internal/ops/progress"
	"paddock/proto"
)

// A Znode is a copy of a znode of a State.
type Znode struct {
	Path   string
	Stat   proto.Stat          // as clients see it
	Stored proto.StatPersisted // its owner also marks a container or a TTL
	ACL    []proto.ACL
	Data   []byte
}

// Znode returns the znode at path, or nil.
func (s *State) Znode(path string) *Znode {
	v := s.Tree.View(0)
	defer v.Close()
	r := v.Find(path)
	if r == 0 {
		return nil
	}
	return &Znode{path, v.Stat(r), v.Persisted(r), v.ACL(r), bytes.Clone(v.Data(r))}
}

// Walk calls each for path, and for its descendants in any of the states. A parent comes
// before its children, which are sorted.
func Walk(ctx context.Context, path string, states []*State, each func(path string) error) error {
	if err := cmp.Or(ctx.Err(), each(path)); err != nil {
		return err
	}
	var children []string
	for _, s := range states {
		v := s.Tree.View(0)
		if r := v.Find(path); r != 0 {
			v.Children(r, func(child tree.Ref) { children = append(children, v.Path(child)) })
		}
		v.Close()
	}
	slices.Sort(children)
	for _, child := range slices.Compact(children) {
		if err := Walk(ctx, child, states, each); err != nil {
			return err
		}
	}
	return nil
}

// A Kind says how a znode differs between two states.
type Kind string

// The kinds.
const (
	Same      Kind = "same"
	Created   Kind = "created"
	Deleted   Kind = "deleted"
	Changed   Kind = "changed"   // the data or the ACL
	Rewritten Kind = "rewritten" // with the same data and ACL
	Touched   Kind = "touched"   // only the rest of the stat, as by a new child, or null against empty data
)

// Compare says how b differs from a. Either may be nil.
func Compare(a, b *Znode) Kind {
	switch {
	case a == nil && b == nil:
		return Same
	case a == nil:
		return Created
	case b == nil:
		return Deleted
	case !bytes.Equal(a.Data, b.Data) || !slices.Equal(a.ACL, b.ACL):
		return Changed
	case a.Path == proto.ConfigPath: // each server stamps it without a transaction
	case a.Stat.Czxid != b.Stat.Czxid || a.Stat.Mzxid != b.Stat.Mzxid || a.Stat.Aversion != b.Stat.Aversion:
		return Rewritten
	case a.Stored != b.Stored:
		return Touched
	}
	if (a.Data == nil) != (b.Data == nil) {
		return Touched
	}
	return Same
}

// A Difference is a znode in two states. Old or New is nil if that state lacks it.
type Difference struct {
	Kind     Kind
	Old, New *Znode
}

// Diff calls each for the znodes at and below path that were written between two moments,
// parents first. It returns the points that it has compared.
func (f *Files) Diff(ctx context.Context, path string, since, until Moment, each func(Difference) error) (from, to Point, err error) {
	a, err := f.Tree(ctx, since)
	if err != nil {
		return from, to, err
	}
	defer a.Close()
	b, err := f.Tree(ctx, until)
	if err != nil {
		return from, to, err
	}
	defer b.Close()
	if a.Znode(path) == nil && b.Znode(path) == nil {
		f.Warnf("%s exists neither at %s nor at %s", path, a.Point, b.Point)
	}
	line := progress.Or(f.Progress)
	line.Start("comparing", 0, "znodes")
	defer line.Clear()
	return a.Point, b.Point, Walk(ctx, path, []*State{a, b}, func(path string) error {
		line.Add(1)
		d := Difference{Old: a.Znode(path), New: b.Znode(path)}
		if d.Kind = Compare(d.Old, d.New); d.Kind == Same || d.Kind == Touched {
			return nil
		}
		return each(d)
	})
}
