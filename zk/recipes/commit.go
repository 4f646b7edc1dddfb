// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"context"
	"errors"
	"fmt"

	"paddock/zk"
)

// ErrMalformed means that the data of a znode does not have the recipe's format.
var ErrMalformed = errors.New("recipes: malformed data")

// commit applies op exactly once, even if replies are lost. The transaction also
// creates a receipt: an ephemeral znode in dir. That makes a repetition fail, and
// shows that an earlier attempt succeeded. Size is the length of op's data.
func (b base) commit(ctx context.Context, dir string, op zk.Op, size int) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	receipt := b.at(dir).child("receipt-" + b.layout.uuid())
	unknown := false // whether a failed attempt may have been applied
	err := retry(ctx, func() error {
		_, err := b.c.Multi(ctx, op, zk.CreateOp(receipt, nil, zk.ReadACL, zk.Ephemeral))
		if transient(err) || ctx.Err() != nil {
			unknown = true
			return checkSize(err, size)
		}
		if err != nil && unknown {
			// The refusal came after the earlier attempts, so this read sees them.
			if _, applied, err := b.c.Exists(ctx, receipt); applied || err != nil {
				return err
			}
		}
		return err
	})
	if err == nil || unknown {
		b.discard(receipt)
	}
	return err
}

// safeSize is the default of jute.maxbuffer, less some room for paths and ACLs.
const safeSize = 1<<20 - 4096

// checkSize makes the loss of a connection final if it followed a large write. A
// server refuses such a request by closing the connection, on every attempt.
func checkSize(err error, size int) error {
	if size > safeSize && errors.Is(err, zk.ErrConnectionLoss) {
		return fmt.Errorf("recipes: %d bytes may exceed the server's jute.maxbuffer: %v", size, err)
	}
	return err
}

// removeOwn deletes a znode whose name others may use next, if own accepts it. It
// applies ops in the same transaction, and reports whether it found the znode.
func (b base) removeOwn(ctx context.Context, path string, own func([]byte, zk.Stat) bool, ops ...zk.Op) (found bool, err error) {
	err = retry(ctx, func() error {
		data, stat, err := b.latest(ctx, path)
		if err != nil || !own(data, stat) {
			return ignore(err, zk.ErrNoNode)
		}
		found = true
		_, err = b.c.Multi(ctx, append(ops, zk.DeleteOp(path, zk.AnyVersion))...)
		return err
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
