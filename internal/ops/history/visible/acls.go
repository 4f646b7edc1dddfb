// SPDX-License-Identifier: Apache-2.0

package visible

import (
	"context"
	"errors"
	"path"
	"slices"

	"paddock/internal/data/change"
	"paddock/internal/data/storage"
	"paddock/internal/ops/history/past"
	"paddock/internal/ops/znodes/subtree"
	"paddock/proto"
	"paddock/zk"
)

// A tracker follows the ACLs through the changes of a subtree, for a list.
type tracker struct {
	*Reader
	root  string     // in the files
	acls  *past.ACLs // nil until a change needs them, and after a gap
	retry proto.Zxid // the files have no ACLs for a change up to this one

	outer       []string   // see Reader.outer
	lastRefused proto.Zxid // the last change at whose time one of those refused the session
	isEphemeral bool       // the znode of the last change
}

// note takes a change in the subtree, and judges it. The error is past.ErrNotCovered if no snapshot has
// the ACLs of that time.
func (t *tracker) note(ctx context.Context, c past.Change) (sight, error) {
	if t.acls == nil {
		if err := t.load(ctx, c.Zxid); err != nil {
			return hidden, err
		}
	}
	t.isEphemeral = t.acls.IsEphemeral(c.Path)
	if c.Op == change.Create {
		t.isEphemeral = proto.IsEphemeral(c.Owner)
	}
	all := applyChange(t.acls, c.Change)
	if t.outerRefused(t.outer, all) {
		t.lastRefused = c.Zxid
	}
	return t.couldRead(t.root, all), nil
}

// dropUnshared removes the entries from before the subtree was shared. found is in ascending order.
func (t *tracker) dropUnshared(ctx context.Context, found []Entry) ([]Entry, error) {
	if len(found) == 0 || t.lastRefused == 0 {
		return found, nil
	}
	shared, err := t.sharedAt(ctx, t.root, found[0].Zxid)
	return slices.DeleteFunc(found, func(e Entry) bool { return e.Zxid < shared && e.Zxid <= t.lastRefused }), err
}

// load reads the ACLs before the transaction z.
func (t *tracker) load(ctx context.Context, z proto.Zxid) error {
	if z <= t.retry {
		return past.ErrNotCovered
	}
	err := t.archive.alone(ctx, func() (err error) { // files without digests make it load a tree
		t.acls, err = t.files.ProvenACLs(ctx, past.AtZxid(z).Before())
		return err
	})
	if errors.Is(err, past.ErrNotCovered) {
		t.retry = t.nextSnapshot(ctx, z)
	}
	return err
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

// survived reports whether the server still has the znodes that were at these paths after z. The server
// then checks their present ACLs, and the logs after z have no last ACL for them.
func (r *Reader) survived(ctx context.Context, z proto.Zxid, paths ...string) bool {
	paths = slices.Compact(slices.Sorted(slices.Values(paths)))
	return subtree.Each(len(paths), func(i int) error {
		stat, exists, err := r.client.Exists(ctx, r.rel(paths[i]))
		if err == nil && (!exists || stat.Czxid > z) {
			return zk.ErrNoNode
		}
		return err
	}) == nil
}

// noteLater adds to last the changes after z of the ACLs that apply at or below root.
func (r *Reader) noteLater(ctx context.Context, last lastACLs, root string, z proto.Zxid) error {
	return r.files.Changes(ctx, past.Query{Path: r.top(root), Since: past.AtZxid(z + 1)}, func(c past.Change) error {
		last.note(c)
		return nil
	}, func(past.Gap) error { return nil })
}

// refusedNow reports whether the server or a last ACL refuses the znode of c, or one between it and root.
func (r *Reader) refusedNow(refused map[string]bool, l lastACLs, root string, c past.Change) bool {
	return slices.ContainsFunc(line(root, c.Path), func(at string) bool { return refused[at] || r.lockedOut(l, at, c.Zxid) })
}

// lockedOut reports whether a znode at that path, or the listed one above it, ended at or after z with an ACL
// that refuses the session.
func (r *Reader) lockedOut(l lastACLs, at string, z proto.Zxid) bool {
	refuses := func(a lastACL) bool { return a.end >= z && !r.allows(a.list) }
	return slices.ContainsFunc(l[at], refuses) || slices.ContainsFunc(l[r.top(at)], refuses)
}
