// SPDX-License-Identifier: Apache-2.0

package recall

import (
	"context"
	"errors"
	"path"
	"slices"

	"paddock/internal/data/change"
	"paddock/internal/data/storage"
	"paddock/internal/data/tree"
	"paddock/internal/ops/history/past"
	"paddock/proto"
	"paddock/zk"
)

// A tracker follows the changes of a subtree, and knows which znodes the session could read at the time.
type tracker struct {
	*Reader
	root   string          // in the files
	closed map[string]bool // the znodes that it could not read; nil until a tree is loaded
	retry  proto.Zxid      // no tree can be loaded for a change up to this one
}

// load takes the ACLs from the tree at m.
func (t *tracker) load(ctx context.Context, m past.Moment) error {
	return t.archive.alone(ctx, func() error {
		state, err := t.files.Tree(ctx, m)
		if err != nil {
			return err
		}
		defer state.Close()
		v := state.Tree.View(0)
		defer v.Close()
		t.closed = map[string]bool{}
		var visit func(tree.Ref)
		visit = func(ref tree.Ref) {
			if !v.OpenACL(ref) && !t.allows(v.ACL(ref)) {
				t.closed[v.Path(ref)] = true
			}
			v.Children(ref, visit)
		}
		if ref := v.Find(t.root); ref != 0 {
			visit(ref)
		}
		return nil
	})
}

// note takes a change in the subtree, and reports whether the session could read its znode before and
// after it. The error is past.ErrNotCovered if no snapshot has the ACLs of that time.
func (t *tracker) note(ctx context.Context, c past.Change) (readable bool, err error) {
	if t.closed == nil {
		if c.Zxid <= t.retry {
			return false, past.ErrNotCovered
		}
		if err := t.load(ctx, past.AtZxid(c.Zxid).Before()); errors.Is(err, past.ErrNotCovered) {
			t.retry = t.nextSnapshot(ctx, c.Zxid)
			return false, err
		} else if err != nil {
			return false, err
		}
	}
	readable = !t.closed[c.Path]
	switch {
	case c.Op == change.SetData:
	case c.Op == change.Delete || t.allows(c.ACL):
		delete(t.closed, c.Path)
	default:
		t.closed[c.Path], readable = true, false
	}
	return readable, nil
}

// hides reports whether the session could not read a znode, or one between it and the root.
func (t *tracker) hides(at string) bool {
	return len(t.closed) > 0 && slices.ContainsFunc(line(t.root, at), func(at string) bool { return t.closed[at] })
}

func (t *tracker) nextSnapshot(ctx context.Context, z proto.Zxid) proto.Zxid {
	var snapshots []storage.File
	if src, err := t.files.Source(ctx); err == nil {
		snapshots, _ = src.Snapshots() // without them, nothing more is shown
	}
	if i := slices.IndexFunc(snapshots, func(f storage.File) bool { return f.Zxid >= z }); i >= 0 {
		return snapshots[i].Zxid
	}
	return storage.Latest
}

// line returns at and its ancestors, as far as root.
func line(root, at string) []string {
	paths := []string{at}
	for len(at) > len(root) {
		at = path.Dir(at)
		paths = append(paths, at)
	}
	return paths
}

// lastACLs are the ACLs that znodes had at their end, or at the end of the files, if a setACL gave them those.
type lastACLs map[string][]lastACL

type lastACL struct {
	list []zk.ACL
	end  proto.Zxid // of the znode's deletion, or storage.Latest
}

func (l lastACLs) note(c past.Change) {
	all := l[c.Path]
	alive := len(all) > 0 && all[len(all)-1].end == storage.Latest
	switch {
	case c.Op == change.SetACL && alive:
		all[len(all)-1].list = slices.Clone(c.ACL)
	case c.Op == change.SetACL:
		l[c.Path] = append(all, lastACL{slices.Clone(c.ACL), storage.Latest})
	case c.Op == change.Delete && alive:
		all[len(all)-1].end = c.Zxid
	}
}

// refusedNow reports whether the server or a last ACL refuses the znode of c, or one between it and root.
func (r *Reader) refusedNow(refused map[string]bool, l lastACLs, root string, c past.Change) bool {
	return slices.ContainsFunc(line(root, c.Path), func(at string) bool { return refused[at] || r.lockedOut(l, at, c.Zxid) })
}

// lockedOut reports whether a znode at that path ended, at or after z, with an ACL that refuses the session.
func (r *Reader) lockedOut(l lastACLs, at string, z proto.Zxid) bool {
	return slices.ContainsFunc(l[at], func(a lastACL) bool { return a.end >= z && !r.allows(a.list) })
}
