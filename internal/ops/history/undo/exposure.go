// SPDX-License-Identifier: Apache-2.0

package undo

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"paddock/internal/ops/znodes/subtree"
	"paddock/internal/security/acl"
	"paddock/zk"
)

// An old value must never be written where anyone can read it, unless anyone could when it was replaced.

func isPublic(list []zk.ACL) bool {
	admitsAnyAddress := func(a zk.ACL) bool {
		return a.Scheme == acl.IP && strings.HasSuffix(a.ID, "/0") && a.Perms&zk.PermRead != 0
	}
	return acl.PermsOfWorld(list)&zk.PermRead != 0 || slices.ContainsFunc(list, admitsAnyAddress)
}

// mayBeListed reports whether acl.subtrees may list a path. A zoo.cfg does not show a value from another source.
func (p *Plan) mayBeListed(path string) bool {
	return p.target.listed(path) || p.opt.Listed != nil && p.opt.Listed(path)
}

// guards returns the jobs of the znodes whose ACL kept old from the public: j itself, and ancestors that acl.subtrees
// may list. Ancestors matter only if j's planned ACL lets anyone read.
func (p *Plan) guards(j *job, old *znode) (guards []*job) {
	if !isPublic(old.acl) {
		guards = append(guards, j)
	}
	for above := j.parent; above != nil && len(old.closedAbove) > 0; above = above.parent {
		if slices.Contains(old.closedAbove, above.path) && p.mayBeListed(above.path) {
			guards = append(guards, above)
		}
	}
	if len(guards) > 0 && !isPublic(j.ACL) {
		return []*job{j}
	}
	return guards
}

// exposer returns the job whose planned ACL would let anyone read old if it were written to j, or nil.
func (p *Plan) exposer(j *job, old *znode) *job {
	for _, guard := range p.guards(j, old) {
		if isPublic(guard.ACL) && !p.reopens(guard, old, old == j.deleted) {
			return guard
		}
	}
	return nil
}

// reopens reports whether only selected changes of guard's ACL had closed old, and they are reverted. That covers
// a value from before those changes, and the last value, which a reverted ACL would open in an existing znode too.
//
// For example, the author closes the open /a, and then someone writes v2 over v1, and v3 over v2. Once the ACL is
// reverted, v1 may return, because it was public, and v3, which /a would still have. v2 may not.
func (p *Plan) reopens(guard *job, old *znode, isLast bool) bool {
	t := guard.acl
	if !p.target.kinds.ACLs || !t.edited || !slices.Equal(guard.ACL, t.before.acl) {
		return false
	}
	closedAt := t.before.ended
	endedInTheRun := closedAt <= old.ended && (t.after == nil || old.ended < t.after.ended)
	return endedInTheRun && (isLast || old.mzxid < closedAt)
}

// protect plans to restore the ACLs that close j's old value before that value is written, and not last as usual.
func (p *Plan) protect(j *job) {
	if j.source == nil || j.have == nil && !j.Create {
		return
	}
	for _, guard := range p.guards(j, j.source) {
		switch {
		case guard.have != nil && isPublic(guard.have.acl) && !isPublic(guard.ACL):
			guard.closesFirst = true
		case p.target.rollback && isPublic(guard.ACL):
			p.warn(warnOpenAbove, guard.Path)
		}
	}
}

// prepareClosing gives the session a temporary entry in each ACL that is closed first and might lock it out.
func (p *Plan) prepareClosing(ctx context.Context) error {
	for _, j := range p.jobs {
		if !j.closesFirst {
			continue
		}
		if err := p.Identify(ctx); err != nil {
			return err
		}
		switch {
		case p.Rights.Allow(j.ACL, zk.PermAll):
			j.Interim = j.ACL
		case p.Rights.LoggedIn():
			j.Interim = append(slices.Clip(j.ACL), zk.ACL{Perms: zk.PermAll, Scheme: acl.Auth})
			j.ACLSets = max(j.ACLSets, 2)
		default:
			return &subtree.AnonymousError{Path: j.Path}
		}
	}
	return nil
}

// closeFirst sends the first setACL of each job that protect has marked, and returns how many it has sent.
func (p *Plan) closeFirst(ctx context.Context) (done int, err error) {
	for _, j := range p.jobs {
		if !j.closesFirst {
			continue
		}
		_, stat, err := p.Client.GetACL(ctx, j.Path)
		if err != nil {
			return done, err
		}
		if stat.Czxid != j.Seen.Czxid {
			return done, fmt.Errorf("%s: %w", j.Path, subtree.ErrReplaced)
		}
		if _, err := p.Client.SetACL(context.WithoutCancel(ctx), j.Path, j.Interim, j.Seen.ACL); err != nil {
			return done, err
		}
		j.Seen.ACL++
		j.ACLSets--
		done++
	}
	return done, nil
}
