// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"sync/atomic"
	"time"

	"paddock/zk"
)

// ErrMalformed means that a znode's data or children are not in the format that the
// recipe expects.
var ErrMalformed = errors.New("recipes: malformed data")

// ErrUnknownOutcome means that the reply to a write was lost and the recipe cannot
// determine whether the server applied it. The write was applied at most once.
//
// This happens when an ACL or a quota forbids creating a receipt, the temporary znode
// that records a successful write (see the package documentation). It also happens when a
// write may exceed jute.maxbuffer, because a server rejects an oversized request by
// closing the connection. A write of about 1 MiB or more is therefore never retried, and
// one above 1 KiB is abandoned after ten lost connections.
var ErrUnknownOutcome = errors.New("recipes: the outcome of the write is unknown")

// A change is a write that must not be applied twice.
type change struct {
	op        zk.Op
	size      int  // of op's data
	versioned bool // op fails if it has been applied before

	target identity // of the znode that op is meant for, if it was read
}

// receipts apply changes exactly once, even if replies are lost. The transaction of a change
// also creates a receipt: an ephemeral znode in the directory at path. That makes a
// repetition fail, and shows that an earlier attempt succeeded.
type receipts struct {
	base
	deletable atomic.Bool               // the directory has let a receipt be deleted
	refused   atomic.Pointer[time.Time] // when it last refused one
}

const (
	receiptPrefix = "receipt-"
	// refusalLife is how long changes go without a receipt after one was refused.
	refusalLife = time.Minute
)

// commit applies ch. Where no receipt is allowed, a lost reply may give ErrUnknownOutcome.
func (r *receipts) commit(ctx context.Context, ch change) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	if at := r.refused.Load(); at == nil || time.Since(*at) > refusalLife {
		if refused, err := r.commitWith(ctx, ch); !refused {
			return err
		}
		r.refuse()
	}
	return r.commitWithout(ctx, ch)
}

func (r *receipts) refuse() { r.refused.Store(new(time.Now())) }

// commitWith applies ch with a receipt, or reports that only the receipt was refused.
func (r *receipts) commitWith(ctx context.Context, ch change) (refused bool, err error) {
	create := func() (string, zk.Op) {
		path := r.child(receiptPrefix + r.layout.uuid())
		return path, zk.CreateOp(path, nil, zk.ReadACL, zk.Ephemeral)
	}
	ops := []zk.Op{ch.op}
	if !r.deletable.Load() { // receipts that cannot be deleted would pile up
		trial, op := create()
		ops = append(ops, op, zk.DeleteOp(trial, zk.AnyVersion))
	}
	receipt, op := create()
	ops = append(ops, op)
	unknown := false // whether a failed attempt may have been applied
	size := sizeCheck{size: ch.size}
	err = Retry(ctx, func() error {
		if unknown { // the znode may have been replaced during the outage
			err := ch.target.verify(ctx, r.c)
			if ignore(err, zk.ErrNoAuth) != nil {
				return err
			}
		}
		results, err := r.c.Multi(ctx, ops...)
		if transient(err) || ctx.Err() != nil {
			unknown = true
			return size.check(err)
		}
		if err != nil && unknown {
			// The refusal came after the earlier attempts, so this read sees them.
			if _, applied, err := r.c.Exists(ctx, receipt); applied || err != nil {
				return err
			}
		}
		refused = len(results) > 0 && results[0].Err == nil && forbidden(err)
		return err
	})
	if err == nil || unknown && !refused {
		applied := err == nil
		cleanUp(func(ctx context.Context) { r.deletable.Store(r.remove(ctx, receipt) == nil && applied) })
	}
	return refused, err
}

func (r *receipts) commitWithout(ctx context.Context, ch change) error {
	var lost error // of an attempt that may have been applied
	size := sizeCheck{size: ch.size}
	return Retry(ctx, func() error {
		if lost != nil {
			err := ch.target.verify(ctx, r.c)
			if errors.Is(err, zk.ErrNoNode) {
				return r.unknownOutcome(lost)
			}
			if ignore(err, zk.ErrNoAuth) != nil {
				return err
			}
		}
		results, err := r.c.Multi(ctx, ch.op)
		if transient(err) && !errors.Is(err, zk.ErrNotReadOnly) && !errors.Is(err, zk.ErrThrottled) {
			if lost = err; ch.versioned {
				return size.check(err)
			}
		} else if err == nil || lost == nil || len(results) == 0 {
			return err
		}
		return r.unknownOutcome(lost)
	})
}

func (r *receipts) unknownOutcome(lost error) error {
	return fmt.Errorf("%w: cannot create a receipt znode under %s to verify the write: %v",
		ErrUnknownOutcome, r.path, lost)
}

// forbidden reports whether err means that a directory has no room for an ephemeral znode
// of this client.
func forbidden(err error) bool {
	return errors.Is(err, zk.ErrNoAuth) || errors.Is(err, zk.ErrQuotaExceeded) ||
		errors.Is(err, zk.ErrNoChildrenForEphemeral) || errors.Is(err, zk.ErrEphemeralOnLocal)
}

var bookkeepingName = regexp.MustCompile(`/(` + receiptPrefix + `[0-9a-f-]{32,36}|` + placePrefix + `[0-9a-f-]{32,36}-+\d+)$`)

// isBookkeeping reports whether n is a receipt, or a place in the line of a queue's consumers.
func isBookkeeping(n Node) bool {
	return n.Stat.EphemeralOwner != 0 && len(n.Data) == 0 && bookkeepingName.MatchString(n.Path)
}

const (
	// safeSize is the default of jute.maxbuffer, less some room for paths and ACLs.
	safeSize = 1<<20 - 4096
	// A write above smallSize is given up after lossesMax lost connections, since a server may have a lower limit.
	smallSize, lossesMax = 1 << 10, 10
)

// A sizeCheck follows the attempts at one write. A server refuses a request that is too
// large by closing the connection, on every attempt.
type sizeCheck struct{ size, losses int }

// check makes the loss of a connection final if the size is its likely cause.
func (s *sizeCheck) check(err error) error {
	if !errors.Is(err, zk.ErrConnectionLoss) {
		return err
	}
	if s.losses++; s.size > safeSize || s.size > smallSize && s.losses >= lossesMax {
		return fmt.Errorf("%w: %d bytes may exceed the server's jute.maxbuffer: %v", ErrUnknownOutcome, s.size, err)
	}
	return err
}

// removeOwn deletes a znode whose name others may use next, if own accepts it. It
// applies changes in the same transaction, and reports whether it found the znode.
// Only the first change may have a target.
func (b base) removeOwn(ctx context.Context, path string, own func([]byte, zk.Stat) bool, changes ...change) (found bool, err error) {
	var ops []zk.Op
	var size sizeCheck
	for _, ch := range changes {
		ops, size.size = append(ops, ch.op), size.size+ch.size
	}
	var target identity
	if len(changes) > 0 {
		target = changes[0].target
	}
	err = Retry(ctx, func() error {
		err := b.c.Sync(ctx, path)
		if err != nil {
			return err
		}
		awaitCheck := target.startCheck(ctx, b.c)
		data, stat, err := b.c.Get(ctx, path)
		targetErr := awaitCheck()
		if err != nil || !own(data, stat) {
			return ignore(err, zk.ErrNoNode)
		}
		if targetErr != nil {
			return targetErr
		}
		found = true
		_, err = b.c.Multi(ctx, append(ops, zk.DeleteOp(path, zk.AnyVersion))...)
		return size.check(err)
	})
	return found, err
}

// latest reads a znode after the server has caught up with its leader.
func (b base) latest(ctx context.Context, path string) ([]byte, zk.Stat, error) {
	if err := b.c.Sync(ctx, path); err != nil {
		return nil, zk.Stat{}, err
	}
	return b.c.Get(ctx, path)
}

// complete runs f without a deadline, and waits for it until ctx is done.
func complete(ctx context.Context, f func(context.Context) error) error {
	done := make(chan error, 1)
	go func() { done <- f(context.WithoutCancel(ctx)) }()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}
