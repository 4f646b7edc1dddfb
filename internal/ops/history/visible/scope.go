// SPDX-License-Identifier: Apache-2.0

package visible

import (
	"context"
	"errors"

	"paddock/internal/data/change"
	"paddock/internal/data/tree"
	"paddock/internal/ops/history/past"
	"paddock/internal/ops/znodes/subtree"
	"paddock/internal/security/acl"
	"paddock/proto"
	"paddock/zk"
)

// The steps of a group share the questions to the server.
const groupSteps, groupBytes = 256, 1 << 20

// A Step is a change that a session may see.
type Step struct {
	Zxid  proto.Zxid
	Op    change.Op
	Path  string
	Data  []byte // shared, so nobody may change it
	Index int    // its place among the changes of its transaction in the Scope, from 1
	Last  bool   // no step of that transaction follows
}

// A Scope shows one session the changes of a znode or a subtree: those that a list would show, and the
// setACL that lets the session read a znode. It is safe for concurrent use.
type Scope struct {
	session   *Reader  // without files
	root      string   // in the files
	top       string   // see Reader.top
	outer     []string // see Reader.outer
	recursive bool
}

// NewScope returns a scope for the session of c, which has these rights. listed is the value of acl.subtrees.
func NewScope(c *zk.Client, rights subtree.Rights, listed *acl.Subtrees, path string, recursive bool) *Scope {
	session := &Reader{Subtrees: listed, client: c, rights: rights}
	root := session.abs(path)
	return &Scope{session, root, session.top(root), session.outer(root), recursive}
}

// WithSubtrees returns the same scope for another value of acl.subtrees.
func (sc *Scope) WithSubtrees(listed *acl.Subtrees) *Scope {
	return NewScope(sc.session.client, sc.session.rights, listed, sc.session.rel(sc.root), sc.recursive)
}

// Steps calls each with the steps of b, in whole transactions.
func (sc *Scope) Steps(ctx context.Context, b Batch, each func([]Step) error) error {
	var group []Step
	index, size := 0, 0
	for i, r := range b.records {
		index++
		unshared := r.zxid < b.sharedAt && sc.session.outerRefused(sc.outer, r.guards)
		if !unshared && sc.session.couldRead(sc.root, r.guards) != hidden {
			group = append(group, Step{Zxid: r.zxid, Op: r.op, Path: r.path, Data: r.data, Index: index})
			size += len(r.data)
		}
		more := i+1 < len(b.records)
		if more && b.records[i+1].zxid == r.zxid {
			continue
		}
		index = 0
		if more && len(group) < groupSteps && size < groupBytes {
			continue
		}
		steps, err := sc.mayReadNow(ctx, group, b.last)
		if err == nil && len(steps) > 0 {
			err = each(steps)
		}
		if err != nil {
			return err
		}
		group, size = nil, 0
	}
	return nil
}

func (sc *Scope) has(path string) bool {
	return path == sc.root || sc.recursive && tree.Contains(sc.root, path)
}

// mayReadNow returns the steps that the server and the last ACLs allow, with the session's paths.
func (sc *Scope) mayReadNow(ctx context.Context, group []Step, last lastACLs) (steps []Step, err error) {
	if len(group) == 0 {
		return nil, nil
	}
	// Another session may have found these changes. A server that lacks a setACL would refuse
	// what that has opened, and the change would be lost.
	if sc.session.client.LastZxid() < group[len(group)-1].Zxid {
		if _, err := Now(ctx, sc.session.client); err != nil {
			return nil, err
		}
	}
	var paths []string
	for _, s := range group {
		paths = append(paths, line(sc.root, s.Path)...)
	}
	refused := map[string]bool{}
	if err := sc.session.askServer(ctx, refused, paths...); err != nil {
		return nil, err
	}
	for _, s := range group {
		c := past.Change{Point: past.Point{Zxid: s.Zxid}, Change: change.Change{Path: s.Path}}
		if sc.session.refusedNow(refused, last, sc.root, c) {
			continue
		}
		if n := len(steps); n > 0 && steps[n-1].Zxid == s.Zxid {
			steps[n-1].Last = false
		}
		s.Path, s.Last = sc.session.rel(s.Path), true
		steps = append(steps, s)
	}
	return steps, nil
}

// Now returns a zxid that the session has seen, after all that was committed before the call. It waits for a connection.
func Now(ctx context.Context, c *zk.Client) (proto.Zxid, error) {
	for {
		if err := c.Sync(ctx, "/"); !errors.Is(err, zk.ErrConnectionLoss) {
			return c.LastZxid(), err
		}
	}
}
