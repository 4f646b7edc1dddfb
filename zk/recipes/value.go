// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"bytes"
	"context"
	"errors"

	"paddock/zk"
)

// A Value is a shared byte string that is updated atomically, like Curator's SharedValue
// and DistributedAtomicValue. A missing znode reads as an empty value. Use [WatchNode] to
// watch for changes. A Value is safe for concurrent use.
//
// A successful update was applied exactly once. If the context is done or the session
// ends first, the update was applied at most once.
//
// An update requires only read and write permission. To recover from a lost reply, it
// also creates a receipt (a temporary child znode). Without permission to create and
// delete children, it may return [ErrUnknownOutcome] when a reply is lost.
type Value struct {
	base
	receipts *receipts
}

// NewValue returns the value at path.
func NewValue(c *zk.Client, path string, opts ...Option) *Value {
	b := newBase(c, path, opts)
	return &Value{b, &receipts{base: b}}
}

// Get returns the value. It sees every change that was complete before the call, unless
// the client is connected to a read-only server.
func (v *Value) Get(ctx context.Context) (data []byte, err error) {
	err = Retry(ctx, func() error {
		if err = ignore(v.c.Sync(ctx, v.path), zk.ErrNotReadOnly); err == nil {
			data, _, err = v.c.Get(ctx, v.path)
		}
		return err
	})
	return data, ignore(err, zk.ErrNoNode)
}

// Set replaces the value.
func (v *Value) Set(ctx context.Context, data []byte) error {
	return v.update(ctx, false, func([]byte) ([]byte, error) { return data, nil })
}

// errDiffers ends the Update of a CompareAndSwap.
var errDiffers = errors.New("recipes: the value differs")

// CompareAndSwap replaces the value if it equals old, and reports whether it did.
func (v *Value) CompareAndSwap(ctx context.Context, old, data []byte) (bool, error) {
	err := v.update(ctx, false, func(current []byte) ([]byte, error) {
		if !bytes.Equal(current, old) {
			return nil, errDiffers
		}
		return data, nil
	})
	return err == nil, ignore(err, errDiffers)
}

// Update calls f with the current value and atomically stores the result. If another
// writer changes the value first, Update backs off and calls f again, so f must be safe
// to repeat. If f returns an error, Update changes nothing and returns that error.
func (v *Value) Update(ctx context.Context, f func(old []byte) ([]byte, error)) error {
	return v.update(ctx, true, f)
}

// update is Update. If f may be slow, the znode may be replaced meanwhile by one with the same version.
func (v *Value) update(ctx context.Context, slow bool, f func(old []byte) ([]byte, error)) error {
	for pace := newBackoff(); ; {
		old, stat, err := v.read(ctx)
		missing := errors.Is(err, zk.ErrNoNode)
		if err != nil && !missing {
			return err
		}
		data, err := f(old)
		if err != nil {
			return err
		}
		conflict, err := v.write(ctx, data, stat, missing, slow)
		if !conflict {
			return err
		}
		if err := pace.wait(ctx); err != nil {
			return err
		}
	}
}

func (v *Value) read(ctx context.Context) (data []byte, stat zk.Stat, err error) {
	err = Retry(ctx, func() error {
		data, stat, err = v.latest(ctx, v.path)
		return err
	})
	return data, stat, err
}

// write creates or sets the znode. A conflict means that it changed after the read.
func (v *Value) write(ctx context.Context, data []byte, read zk.Stat, missing, slow bool) (conflict bool, err error) {
	if data == nil {
		data = []byte{} // Curator does not expect null
	}
	if missing {
		err = v.withParents(ctx, v.path, func() error {
			return v.receipts.commit(ctx, change{op: zk.CreateOp(v.path, data, v.acl, 0), size: len(data)})
		})
		return errors.Is(err, zk.ErrNodeExists), err
	}
	target := identity{v.path, read.Czxid}
	if slow {
		err = Retry(ctx, func() error { return target.verify(ctx, v.c) })
	}
	if err == nil {
		op := zk.SetOp(v.path, data, read.Version)
		err = v.receipts.commit(ctx, change{op: op, size: len(data), versioned: true, target: target})
	}
	return errors.Is(err, zk.ErrBadVersion) || errors.Is(err, zk.ErrNoNode), err
}
