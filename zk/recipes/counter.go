// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"paddock/zk"
)

// ErrOverflow is returned when a result does not fit in a [Counter]. The counter is left
// unchanged.
var ErrOverflow = errors.New("recipes: the counter would overflow")

// A Counter is a shared integer that is updated atomically, with the same guarantees as a
// [Value]. It starts at 0. Its methods return [ErrMalformed] if the znode's data is not a
// number in the counter's format.
type Counter struct {
	value  *Value
	format numberFormat
}

// NewCounter returns the 64-bit counter at path. It is compatible with Curator's
// DistributedAtomicLong, or kazoo's Counter.
func NewCounter(c *zk.Client, path string, opts ...Option) *Counter {
	v := NewValue(c, path, opts...)
	if v.layout == Kazoo {
		return &Counter{v, decimal}
	}
	return &Counter{v, binary64}
}

// NewCounter32 returns the 32-bit counter at path. It is compatible with Curator's
// SharedCount and DistributedAtomicInteger, or kazoo's Counter with support_curator.
func NewCounter32(c *zk.Client, path string, opts ...Option) *Counter {
	return &Counter{NewValue(c, path, opts...), binary32}
}

// Get returns the counter's current value.
func (c *Counter) Get(ctx context.Context) (int64, error) {
	data, err := c.value.Get(ctx)
	if err != nil {
		return 0, err
	}
	return c.format.decode(data)
}

// Set sets the counter to n. It replaces malformed data, unless that is a valid counter in
// another format, which other programs may depend on.
func (c *Counter) Set(ctx context.Context, n int64) error {
	return c.value.update(ctx, false, func(old []byte) ([]byte, error) {
		_, err := c.format.decode(old)
		if err != nil && isNumber(old) {
			return nil, err
		}
		return c.format.encode(n)
	})
}

// Add adds delta, which may be negative, and returns the new value. It returns
// [ErrOverflow] if the result does not fit in the counter.
func (c *Counter) Add(ctx context.Context, delta int64) (int64, error) {
	return c.update(ctx, func(n int64) (int64, error) {
		if (n+delta > n) != (delta > 0) {
			return 0, ErrOverflow
		}
		return n + delta, nil
	})
}

// CompareAndSwap sets the counter to n if it equals old, and reports whether it did.
func (c *Counter) CompareAndSwap(ctx context.Context, old, n int64) (bool, error) {
	_, err := c.update(ctx, func(current int64) (int64, error) {
		if current != old {
			return 0, errDiffers
		}
		return n, nil
	})
	return err == nil, ignore(err, errDiffers)
}

func (c *Counter) update(ctx context.Context, f func(int64) (int64, error)) (n int64, err error) {
	err = c.value.update(ctx, false, func(data []byte) ([]byte, error) {
		old, err := c.format.decode(data)
		if err != nil {
			return nil, err
		}
		if n, err = f(old); err != nil {
			return nil, err
		}
		return c.format.encode(n)
	})
	if err != nil {
		return 0, err
	}
	return n, nil
}

// A numberFormat is how a znode stores a number. Its text is for errors.
type numberFormat string

const (
	binary64 numberFormat = "an integer of 8 bytes"
	binary32 numberFormat = "an integer of 4 bytes"
	decimal  numberFormat = "a decimal integer"
)

// isNumber reports whether data is valid in any format.
func isNumber(data []byte) bool {
	return slices.ContainsFunc([]numberFormat{binary64, binary32, decimal}, func(f numberFormat) bool {
		_, err := f.decode(data)
		return err == nil
	})
}

func (f numberFormat) encode(n int64) ([]byte, error) {
	switch {
	case f == decimal:
		return strconv.AppendInt(nil, n, 10), nil
	case f == binary64:
		return binary.BigEndian.AppendUint64(nil, uint64(n)), nil
	case n != int64(int32(n)):
		return nil, ErrOverflow
	}
	return binary.BigEndian.AppendUint32(nil, uint32(n)), nil
}

func (f numberFormat) decode(data []byte) (int64, error) {
	switch {
	case len(data) == 0:
		return 0, nil
	case f == binary64 && len(data) == 8:
		return int64(binary.BigEndian.Uint64(data)), nil
	case f == binary32 && len(data) == 4:
		return int64(int32(binary.BigEndian.Uint32(data))), nil
	case f == decimal:
		if n, err := strconv.ParseInt(string(data), 10, 64); err == nil {
			return n, nil
		}
	}
	return 0, fmt.Errorf("%w: %.32q is not %s", ErrMalformed, data, f)
}
