// SPDX-License-Identifier: Apache-2.0

package undo

import (
	"cmp"
	"context"
	"errors"
	"path"
	"slices"
	"time"

	"paddock/internal/ops/history/past"
	"paddock/internal/ops/znodes/subtree"
	"paddock/zk"
)

// survey lists the subtree of a rollback, to find its running sessions and the znodes that the target lacks.
func (p *Plan) survey(ctx context.Context) error {
	if !p.target.overwrite {
		return nil
	}
	p.opt.Progress.Start("listing", 0, "znodes")
	var found []*subtree.Node
	var denied error
	err := subtree.Walk(ctx, p.Client, p.target.root, subtree.Reading{}, func(n *subtree.Node) error {
		p.opt.Progress.Add(1)
		if reserved(n.Path) {
			n.Children = nil
			return nil
		}
		if owner := n.Stat.EphemeralOwner; owner != 0 {
			created := past.Point{Zxid: n.Stat.Czxid, Time: time.UnixMilli(n.Stat.Ctime)}
			p.running.touch(owner, &znode{path: n.Path}, created).ephemeral++
			then := p.target.ephemerals[n.Path]
			if n.Stat.Aversion != 0 && (then == nil || then.czxid != n.Stat.Czxid || then.aversion != n.Stat.Aversion) {
				p.warn(warnEphemeralACL, n.Path)
			}
		}
		if p.target.znodes[n.Path] == nil && !p.opt.KeepNew {
			found = append(found, n)
		}
		denied = cmp.Or(denied, n.Denied)
		return p.target.memory.Check()
	})
	err = cmp.Or(err, denied)
	switch {
	case err == nil, errors.Is(err, zk.ErrNoNode):
		p.deleteNew(found)
	case p.opt.KeepNew && ctx.Err() == nil: // the writes do not depend on the list
		p.notef("the check for running applications is incomplete: %v", err)
	default:
		return err
	}
	return nil
}

// deleteNew plans to delete znodes, which are listed parents first. Ephemeral znodes stay, and so do their parents.
func (p *Plan) deleteNew(found []*subtree.Node) {
	stays := map[string]bool{}
	var kept string
	for _, n := range slices.Backward(found) {
		if stays[n.Path] {
			kept = n.Path
		}
		if n.Stat.EphemeralOwner != 0 || stays[n.Path] {
			stays[path.Dir(n.Path)] = true
		} else {
			p.Writes = append(p.Writes, &subtree.Write{Path: n.Path, Seen: n.Versions(), Delete: true})
		}
	}
	if kept != "" {
		p.notef("znodes created after the restore point, such as %s, are kept if they have ephemeral descendants; "+
			"their other descendants are deleted", kept)
	}
}
