// SPDX-License-Identifier: Apache-2.0

package visible

import (
	"context"
	"slices"
	"time"

	"paddock/internal/data/tree"
	"paddock/internal/ops/history/past"
	"paddock/internal/ops/znodes/subtree"
	"paddock/internal/security/acl"
	"paddock/proto"
	"paddock/zk"
)

// keepScene is how long a tree stays in memory, for a person who browses it.
const keepScene = time.Minute

// A scene is the tree at one transaction, and what became of its ACLs.
type scene struct {
	*past.State
	last lastACLs
	end  proto.Zxid // last has the changes up to this one
}

func (a *Archive) dropScene() {
	if a.scene != nil {
		a.timer.Stop()
		a.scene.Close()
		a.scene = nil
	}
}

// at calls use with the scene at m.
func (r *Reader) at(ctx context.Context, m past.Moment, use func(*scene) error) error {
	a := r.archive
	if err := a.take(ctx); err != nil {
		return err
	}
	defer func() { <-a.turn }()
	if a.scene != nil && m != past.AtZxid(a.scene.Zxid) {
		if p, err := r.files.Resolve(ctx, m); err != nil || p.Zxid != a.scene.Zxid {
			a.dropScene()
		}
	}
	if a.scene == nil {
		state, err := r.files.Tree(ctx, m)
		if err != nil {
			return err
		}
		a.scene, a.timer = &scene{state, lastACLs{}, state.Zxid}, time.AfterFunc(keepScene, a.free)
	}
	s := a.scene
	err := r.files.Changes(ctx, past.Query{Since: past.AtZxid(s.end + 1)}, func(c past.Change) error {
		s.last.note(c)
		s.end = c.Zxid
		return nil
	}, func(past.Gap) error { return nil })
	if err != nil {
		a.dropScene() // it may have half of a transaction
		return err
	}
	return use(s)
}

// check returns an error unless the session may read the znode that had these ACLs after transaction z.
func (r *Reader) check(ctx context.Context, last lastACLs, z proto.Zxid, at string, lists ...[]zk.ACL) error {
	refused := map[string]bool{}
	if err := r.askServer(ctx, refused, at); err != nil {
		return err
	}
	if refused[at] || r.lockedOut(last, at, z+1) || slices.ContainsFunc(lists, func(l []zk.ACL) bool { return !r.allows(l) }) {
		return denied(r.rel(at))
	}
	return nil
}

// read returns a znode that the session may read.
func (r *Reader) read(ctx context.Context, s *scene, path string) (*past.Znode, error) {
	at := r.abs(path)
	err := r.checkShared(ctx, at, s.Zxid, func(path string) (*past.Znode, error) { return s.Znode(path), nil })
	if err != nil {
		return nil, err
	}
	z := s.Znode(at)
	var listed *past.Znode
	if above := r.Subtrees.ListedAncestor(at); above != "" {
		listed = s.Znode(above)
	}
	if z != nil || listed != nil { // a listed znode also hides whether the path existed
		if err := r.check(ctx, s.last, s.Zxid, at, aclsOf(z, listed)...); err != nil {
			return nil, err
		}
	}
	if z == nil {
		return nil, &zk.Error{Op: "getData", Path: path, Code: zk.ErrNoNode}
	}
	return r.shown(z), nil
}

// Znode returns a znode as it was at m, and the transaction that m stands for.
func (r *Reader) Znode(ctx context.Context, path string, m past.Moment) (z *past.Znode, p past.Point, err error) {
	err = r.at(ctx, m, func(s *scene) (err error) {
		z, err = r.read(ctx, s, path)
		p = s.Point
		return err
	})
	return z, p, err
}

// Children returns the children that a znode had at m. It passes their sorted names to choose, and
// describes those that it returns. One that the session may not read has only a path.
func (r *Reader) Children(ctx context.Context, parent string, m past.Moment, choose func([]string) []string) (nodes []subtree.Node, err error) {
	err = r.at(ctx, m, func(s *scene) error {
		if _, err := r.read(ctx, s, parent); err != nil {
			return err
		}
		v := s.Tree.View(0)
		defer v.Close()
		var names, paths []string
		v.Children(v.Find(r.abs(parent)), func(child tree.Ref) { names = append(names, string(v.Name(child))) })
		slices.Sort(names)
		for _, name := range choose(names) {
			paths = append(paths, subtree.Join(r.abs(parent), name))
		}
		refused := map[string]bool{}
		if err := r.askServer(ctx, refused, paths...); err != nil {
			return err
		}
		for _, at := range paths {
			n, ref := subtree.Node{Path: r.rel(at)}, v.Find(at)
			if refused[at] || !r.allows(v.ACL(ref)) || r.lockedOut(s.last, at, s.Zxid+1) {
				n.Denied = denied(n.Path)
			} else {
				n.Stat = v.Stat(ref)
			}
			nodes = append(nodes, n)
		}
		return nil
	})
	return nodes, err
}

// shown gives z the session's path, and hides the hashes of passwords. The server shows them to an
// admin, but an old ACL may have those of other passwords.
func (r *Reader) shown(z *past.Znode) *past.Znode {
	if z != nil {
		z.Path, z.ACL = r.rel(z.Path), acl.Redact(z.ACL)
	}
	return z
}
