// SPDX-License-Identifier: Apache-2.0

package past

import (
	"bytes"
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
	return znodeOf(v, r)
}

func znodeOf(v tree.View, r tree.Ref) *Znode {
	return &Znode{v.Path(r), v.Stat(r), v.Persisted(r), v.ACL(r), bytes.Clone(v.Data(r))}
}

func newZnode(path string, st proto.StatPersisted, children int32, acl []proto.ACL, data []byte) *Znode {
	z := &Znode{Path: path, Stored: st, ACL: acl, Data: data}
	z.Stat = proto.Stat{Czxid: st.Czxid, Mzxid: st.Mzxid, Pzxid: st.Pzxid, Ctime: st.Ctime, Mtime: st.Mtime, Version: st.Version,
		Cversion: 2*st.Cversion - children, Aversion: st.Aversion, DataLength: int32(len(data)), NumChildren: children}
	if proto.IsEphemeral(st.EphemeralOwner) {
		z.Stat.EphemeralOwner = st.EphemeralOwner
	}
	return z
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
// parents first. It returns the points that it has compared. It holds one tree at a time.
func (f *Files) Diff(ctx context.Context, path string, since, until Moment, each func(Difference) error) (from, to Point, err error) {
	a, err := f.Tree(ctx, since)
	if err != nil {
		return from, to, err
	}
	existed := a.Znode(path) != nil
	saved, err := a.Save(ctx, path, ByName)
	if a.Close(); err != nil {
		return from, to, err
	}
	defer saved.Close()
	b, err := f.Tree(ctx, until)
	if err != nil {
		return from, to, err
	}
	defer b.Close()
	if !existed && b.Znode(path) == nil {
		f.Warnf("%s exists neither at %s nor at %s", path, a.Point, b.Point)
	}
	line := progress.Or(f.Progress)
	line.Start("comparing", 0, "znodes")
	defer line.Clear()
	return a.Point, b.Point, saved.Pair(ctx, b, func(old, new *Znode) error {
		line.Add(1)
		if kind := Compare(old, new); kind != Same && kind != Touched {
			return each(Difference{kind, old, new})
		}
		return nil
	})
}
