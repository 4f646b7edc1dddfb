// SPDX-License-Identifier: Apache-2.0

package subtree

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"paddock/internal/security/acl"
	"paddock/zk"
)

// A ForbiddenError means that the server would refuse some of a command's writes, so none was sent.
// It wraps the error that the server gave to a trial.
type ForbiddenError struct {
	Reasons []string // each names znodes and their ACL
	trial   error
}

func (e *ForbiddenError) Error() string {
	return "nothing was written: " + strings.Join(e.Reasons, "; ")
}
func (e *ForbiddenError) Unwrap() error { return e.trial }

// impossibleVersion makes a setACL fail after the server's other checks.
const impossibleVersion = -2

// confirm returns a *ForbiddenError if the server finds an ACL invalid, or denies one of the doubtful permissions.
func (p *permits) confirm(ctx context.Context) error {
	if p.verdict == nil {
		p.verdict = p.unusual.try(ctx, p.site.Client)
	}
	if p.verdict == nil {
		p.verdict = tryAll(ctx, p.site.Client, p.doubts)
	}
	p.doubts, p.unusual = nil, unusual{}
	return p.verdict
}

// tryAll sends the trials of all doubts at once.
func tryAll(ctx context.Context, c *zk.Client, doubts []*doubt) error {
	denials := make([]error, len(doubts))
	err := Each(len(doubts), func(i int) (err error) {
		denials[i], err = try(ctx, c, doubts[i].perm, doubts[i].write)
		return err
	})
	first := slices.IndexFunc(denials, func(denial error) bool { return denial != nil })
	if err != nil || first < 0 {
		return err
	}
	refusal := &ForbiddenError{trial: denials[first]}
	for i, d := range doubts {
		isTelling := denials[i] != nil && !d.guessed && d.acl != nil
		if i == first || isTelling && len(refusal.Reasons) < maxReasons {
			refusal.Reasons = append(refusal.Reasons, d.String())
		}
	}
	return refusal
}

// try returns the server's refusal if it does not permit a write, and an error if it does not tell.
func try(ctx context.Context, c *zk.Client, perm int32, path string) (refusal, err error) {
	err = sendTrial(ctx, c, perm, path)
	switch {
	case InDoubt(err), ctx.Err() != nil:
		return nil, errors.Join(ctx.Err(), err)
	case errors.Is(err, zk.ErrNoAuth):
		return err, nil
	}
	return nil, nil
}

// sendTrial sends a write in a form that cannot commit, and returns the error of that write.
func sendTrial(ctx context.Context, c *zk.Client, perm int32, path string) error {
	var op zk.Op
	switch perm {
	case zk.PermAdmin: // a multi cannot have a setACL, but a server checks the permission before the version
		_, err := c.SetACL(ctx, path, []zk.ACL{{Scheme: acl.World, ID: "anyone"}}, impossibleVersion)
		return err
	case zk.PermCreate:
		op = zk.CreateOp(path, nil, zk.OpenACL, 0)
	case zk.PermDelete:
		op = zk.DeleteOp(path, zk.AnyVersion)
	default:
		op = zk.SetOp(path, nil, zk.AnyVersion)
	}
	results, err := c.Multi(ctx, op, zk.CheckOp("/", 0), zk.CheckOp("/", 1)) // no znode has both versions
	if len(results) > 0 && results[0].Err == nil {
		return nil
	}
	return err
}

func (d *doubt) String() string {
	znodes := strings.Join(d.named, ", ")
	if more := d.count - len(d.named); more > 0 {
		znodes += fmt.Sprintf(" and %d more", more)
	}
	var entries []string
	for _, entry := range acl.Redact(d.acl) {
		entries = append(entries, acl.EntryText(entry))
	}
	if entries == nil {
		entries = []string{"unreadable"}
	}
	what := map[int32]string{zk.PermCreate: "create children", zk.PermDelete: "delete children",
		zk.PermWrite: "set data", zk.PermAdmin: "set ACLs"}[d.perm]
	return fmt.Sprintf("the ACL of %s (%s) does not let this session %s", znodes, strings.Join(entries, ","), what)
}
