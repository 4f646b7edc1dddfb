// SPDX-License-Identifier: Apache-2.0

package past

import (
	"bytes"
	"cmp"
	"context"
	"slices"
	"strings"

	"paddock/internal/data/tree"
	"paddock/internal/sys/spool"
	"paddock/proto"
)

// An Order is one of paths. In both, a parent comes before its children.
type Order int

// The orders.
const (
	ByName Order = iota // depth first, siblings by name: /a, /a/b, /a-b
	ByPath              // as strings: /a, /a-b, /a/b
)

func (o Order) compare(a, b string) int {
	if o == ByPath {
		return strings.Compare(a, b)
	}
	return tree.ComparePaths(a, b)
}

// Walk calls each for the znodes at and below path.
func (s *State) Walk(ctx context.Context, path string, order Order, each func(*Znode) error) error {
	v := s.Tree.View(0)
	defer v.Close()
	visit := func(r tree.Ref) error { return cmp.Or(each(znodeOf(v, r)), ctx.Err()) }
	var below func(parent tree.Ref) error
	below = func(parent tree.Ref) (err error) {
		children := make([]tree.Ref, 0, v.NumChildren(parent))
		v.Children(parent, func(r tree.Ref) { children = append(children, r) })
		slices.SortFunc(children, func(a, b tree.Ref) int { return bytes.Compare(v.Name(a), v.Name(b)) })
		var waiting []tree.Ref // their subtrees come after siblings that extend their names
		for i := 0; err == nil && (i < len(children) || len(waiting) > 0); {
			if n := len(waiting) - 1; n >= 0 && (i == len(children) || order == ByName || string(v.Name(waiting[n]))+"/" < string(v.Name(children[i]))) {
				err, waiting = below(waiting[n]), waiting[:n]
				continue
			}
			if err = visit(children[i]); v.NumChildren(children[i]) > 0 {
				waiting = append(waiting, children[i])
			}
			i++
		}
		return err
	}
	root := v.Find(path)
	if root == 0 {
		return nil
	}
	if err := visit(root); err != nil {
		return err
	}
	return below(root)
}

// Saved is a subtree of a State in a temporary file, so that a comparison needs one tree at a time.
// The caller must call Close.
type Saved struct {
	path   string
	order  Order
	znodes *spool.List[savedZnode]
}

type savedZnode struct {
	Path     string
	Stored   proto.StatPersisted
	Children int32
	ACL      []proto.ACL
	Data     spool.Bytes
}

// Save copies the znodes at and below path.
func (s *State) Save(ctx context.Context, path string, order Order) (*Saved, error) {
	znodes := spool.NewList(func(z *savedZnode) int { return len(z.Path) + len(z.Data) + 64*len(z.ACL) })
	err := s.Walk(ctx, path, order, func(z *Znode) error {
		return znodes.Add(savedZnode{z.Path, z.Stored, z.Stat.NumChildren, z.ACL, z.Data})
	})
	if err != nil {
		znodes.Close()
		return nil, err
	}
	return &Saved{path, order, znodes}, nil
}

// Close frees the file.
func (old *Saved) Close() { old.znodes.Close() }

// Pair calls each for the paths of the subtree in old or in s. A znode is nil where it is missing.
func (old *Saved) Pair(ctx context.Context, s *State, each func(old, new *Znode) error) error {
	c, err := old.znodes.First()
	if err != nil {
		return err
	}
	take := func(new *Znode) error {
		z := c.Item
		if err := each(newZnode(z.Path, z.Stored, z.Children, z.ACL, z.Data), new); err != nil {
			return err
		}
		if err := ctx.Err(); err != nil {
			return err
		}
		return c.Next()
	}
	err = s.Walk(ctx, old.path, old.order, func(new *Znode) error {
		for c.Item != nil && old.order.compare(c.Item.Path, new.Path) < 0 {
			if err := take(nil); err != nil {
				return err
			}
		}
		if c.Item != nil && c.Item.Path == new.Path {
			return take(new)
		}
		return each(nil, new)
	})
	for err == nil && c.Item != nil {
		err = take(nil)
	}
	return err
}
