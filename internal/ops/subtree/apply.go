// SPDX-License-Identifier: Apache-2.0

package subtree

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"paddock/internal/security/acl"
	"paddock/zk"
)

// Errors of [Plan.Apply].
var (
	ErrReplaced     = errors.New("another client created the znode again or changed its ACL")
	ErrStillGranted = errors.New("some new znodes may still have your credentials in their ACL")
)

// InDoubt reports whether the server may have applied a write that failed with err.
func InDoubt(err error) bool {
	return errors.Is(err, zk.ErrConnectionLoss) || errors.Is(err, zk.ErrSessionExpired)
}

// Apply writes the plan, and schedules it first if need be. It stops at the first failure, or
// between two transactions if ctx ends. For each confirmed transaction it calls done, perhaps
// concurrently, with the number of znodes written; that is 0 for a setACL that is no [Change].
func (p *Plan) Apply(ctx context.Context, done func(znodes int)) (err error) {
	if p.batches == nil {
		err = p.Schedule(ctx)
	}
	s := &sender{Plan: p, done: done}
	for i := 0; i < len(p.batches) && err == nil; i++ {
		err = s.sendBatch(ctx, p.batches[i])
	}
	if !p.Resumable {
		if failed := s.narrow(context.WithoutCancel(ctx), InDoubt(err)); failed != nil {
			return errors.Join(err, failed, ErrStillGranted)
		}
	}
	if err != nil {
		return err
	}
	// ACLs come last, because they may lock this session out.
	acls := slices.DeleteFunc(slices.Clone(p.Writes), func(w *Write) bool { return w.ACLSets == 0 || w.widened && !p.Resumable })
	if err := s.check(ctx, acls); err != nil {
		return err
	}
	return Each(len(acls), func(i int) error { return s.setACLs(ctx, acls[i], false) })
}

type sender struct {
	*Plan
	done    func(znodes int)
	created []*Write // that the server may have applied
}

func (s *sender) sendBatch(ctx context.Context, batch []piece) error {
	var writes, created []*Write
	for _, p := range batch {
		if writes = append(writes, p.w); p.create {
			created = append(created, p.w)
		}
	}
	err := s.check(ctx, writes)
	for again := err == nil; again; {
		var ops []zk.Op
		for _, p := range batch {
			ops = p.appendOps(ops)
		}
		if err = s.commit(ctx, ops...); err == nil || InDoubt(err) {
			s.created = append(s.created, created...)
		}
		again = err != nil && s.Retry != nil && s.Retry(err, created)
	}
	if err == nil {
		s.done(len(batch))
	}
	return err
}

// check looks for the changes that a version does not show: a znode that was created again, and
// a new ACL on one that is to be deleted. A transaction cannot test for them, so one that comes
// between this check and the transaction is still missed.
func (s *sender) check(ctx context.Context, writes []*Write) error {
	writes = slices.DeleteFunc(slices.Clone(writes), func(w *Write) bool { return w.Create })
	if len(writes) == 0 {
		return nil
	}
	if err := s.Client.Sync(ctx, writes[0].Path); err != nil {
		return err
	}
	return Each(len(writes), func(i int) error {
		w := writes[i]
		stat, exists, err := s.Client.Exists(ctx, w.Path)
		if exists && (stat.Czxid != w.Seen.Czxid || w.Delete && stat.Aversion != w.Seen.ACL) {
			return fmt.Errorf("%s: %w", w.Path, ErrReplaced)
		}
		return err
	})
}

// commit sends one transaction. An interrupt waits for its outcome; the end of the session bounds the wait.
func (s *sender) commit(ctx context.Context, ops ...zk.Op) (err error) {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if ctx = context.WithoutCancel(ctx); len(ops) == 1 { // the largest znode does not fit into a multi
		_, err = s.Client.Async(ctx, ops[0]).Wait()
	} else {
		_, err = s.Client.Multi(ctx, ops...)
	}
	return err
}

// narrow gives the new znodes their final ACLs. One failure does not stop it.
func (s *sender) narrow(ctx context.Context, inDoubt bool) error {
	failures := make([]error, len(s.created))
	Each(len(s.created), func(i int) error {
		if w := s.created[i]; w.widened {
			failures[i] = s.setACLs(ctx, w, inDoubt)
		}
		return nil
	})
	return cmp.Or(failures...)
}

// aclTries bounds the attempts on a connection that keeps breaking.
const aclTries = 3

// setACLs raises the version of an ACL, and ends with the final one. With inDoubt the znode may not exist.
func (s *sender) setACLs(ctx context.Context, w *Write, inDoubt bool) error {
	for i := range w.ACLSets {
		list, version, znodes := w.Interim, w.Seen.ACL+int32(i), 0
		if i == w.ACLSets-1 {
			if list = w.ACL; w.NewACL {
				znodes = 1
			}
		}
		err := s.setACL(ctx, w, list, version, inDoubt)
		for try := 1; try < aclTries && errors.Is(err, zk.ErrConnectionLoss); try++ {
			err = s.setACL(ctx, w, list, version, true)
		}
		if err != nil {
			return err
		}
		s.done(znodes)
	}
	return nil
}

// setACL reads first if a lost reply hides the outcome of the create or of an earlier attempt.
func (s *sender) setACL(ctx context.Context, w *Write, list []zk.ACL, version int32, inDoubt bool) error {
	if inDoubt {
		if err := s.Client.Sync(ctx, w.Path); err != nil {
			return err
		}
		have, stat, err := s.Client.GetACL(ctx, w.Path)
		granted := func(a zk.ACL) bool { return a.Perms == w.Interim[len(w.Interim)-1].Perms }
		switch {
		case errors.Is(err, zk.ErrNoNode) && w.Create, errors.Is(err, zk.ErrNoAuth): // the earlier ACL allowed the read
			return nil
		case err != nil:
			return err
		case stat.Aversion > version && slices.Equal(acl.Redact(have), acl.Redact(list)):
			return nil
		case w.widened && !slices.ContainsFunc(have, granted): // it is final, or another client's znode
			return nil
		}
	}
	return s.commit(ctx, zk.SetACLOp(w.Path, list, version))
}
