// SPDX-License-Identifier: Apache-2.0

package undo

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"

	"paddock/internal/ops/subtree"
	"paddock/zk"
)

// Transactions returns how many the plan takes. Each setACL is one, because a multi cannot have it.
func (p *Plan) Transactions() int {
	n := len(p.batches)
	for _, j := range p.jobs {
		n += j.aclSets
	}
	return n
}

// Apply writes the plan. It stops at the first failure, or between two transactions if ctx ends.
func (p *Plan) Apply(ctx context.Context) error {
	p.Progress.Start("writing", int64(p.Transactions()), "transactions")
	defer p.Progress.Clear()
	w := &writer{Plan: p}
	err := w.write(ctx)
	if err == nil {
		return nil
	}
	advice := "run the command again to finish"
	begun := w.done.Load() > 0 || errors.Is(err, zk.ErrConnectionLoss)
	if begun && slices.ContainsFunc(p.jobs, func(j *job) bool { return j.create && !slices.Equal(j.interimACL, j.acl) }) {
		advice += " with the same login: the ACLs of new znodes still have your credentials, and may refuse creates"
	}
	return fmt.Errorf("stopped after %d of %d transactions: %w; %s", w.done.Load(), p.Transactions(), withRemedy(err), advice)
}

type writer struct {
	*Plan
	done   atomic.Int64 // transactions that the server confirmed
	hashes []string     // of the key, without those that the server has refused
}

func (w *writer) write(ctx context.Context) error {
	if err := w.addKey(ctx); err != nil {
		return err
	}
	for _, batch := range w.batches {
		if err := w.writeBatch(ctx, batch); err != nil {
			return err
		}
	}
	// ACLs come last, because they may lock this session out.
	return subtree.Each(len(w.jobs), func(i int) error { return w.setACL(ctx, w.jobs[i]) })
}

func (w *writer) writeBatch(ctx context.Context, batch []piece) error {
	for ; ; w.hashes = w.hashes[1:] {
		guarded := w.nameKey(batch)
		var ops []zk.Op
		for _, piece := range batch {
			ops = piece.appendOps(ops)
		}
		if err := w.commit(ctx, ops...); !guarded || !errors.Is(err, zk.ErrNoAuth) || len(w.hashes) == 1 {
			return err
		}
	}
}

func (w *writer) setACL(ctx context.Context, j *job) error {
	for i := range j.aclSets {
		acl := j.interimACL
		if i == j.aclSets-1 {
			acl = j.acl
		}
		if err := w.commit(ctx, zk.SetACLOp(j.path, acl, j.have.Stat.Aversion+int32(i))); err != nil {
			return err
		}
	}
	return nil
}

// commit sends one transaction. An interrupt waits for its outcome; the end of the session bounds the wait.
func (w *writer) commit(ctx context.Context, ops ...zk.Op) (err error) {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	if ctx = context.WithoutCancel(ctx); len(ops) == 1 {
		_, err = w.c.Async(ctx, ops[0]).Wait()
	} else {
		_, err = w.c.Multi(ctx, ops...)
	}
	if err == nil {
		w.done.Add(1)
		w.Progress.Add(1)
	}
	return err
}

func withRemedy(err error) error {
	e, ok := errors.AsType[*zk.Error](err)
	if !ok {
		return err
	}
	switch e.Code {
	case zk.ErrNodeExists, zk.ErrNoNode, zk.ErrBadVersion, zk.ErrNotEmpty:
		return fmt.Errorf("%w (another client changed it meanwhile)", err)
	case zk.ErrNoAuth:
		return fmt.Errorf("%w (log in as a user whom the ACL allows, for example with --auth)", err)
	case zk.ErrUnimplemented:
		return fmt.Errorf("%w (TTL znodes need extendedTypesEnabled on the server)", err)
	case zk.ErrConnectionLoss:
		return fmt.Errorf("%w (the last request may have succeeded; --max-request must be below the server's jute.maxbuffer)", err)
	}
	return err
}
