// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"context"
	"fmt"

	"paddock/zk"
)

// An IDGenerator returns numbers that are unique among all users of its path. It
// reserves them in blocks from a [Counter], which must never be lowered or
// deleted. It is safe for concurrent use.
type IDGenerator struct {
	counter *Counter
	block   int64

	turn      gate
	last, end int64 // the ids after last and up to end are reserved and unused
}

// NewIDGenerator returns a generator that reserves ids from the counter at path, in
// batches of size block, which must be at least 1. Each generator returns increasing ids.
// If block is 1, ids also increase across generators.
func NewIDGenerator(c *zk.Client, path string, block int, opts ...Option) *IDGenerator {
	return &IDGenerator{counter: NewCounter(c, path, opts...), block: int64(block), turn: newGate()}
}

// Next returns a new id, starting from 1. It contacts the server only when it needs a new
// block. Failed calls and partly used blocks leave gaps in the sequence.
//
// Next returns [zk.ErrBadArguments] if the block size is less than 1. Reserving a block
// can fail with any error from [Counter.Add].
func (g *IDGenerator) Next(ctx context.Context) (int64, error) {
	if g.block < 1 {
		return 0, fmt.Errorf("recipes: a block of %d ids: %w", g.block, zk.ErrBadArguments)
	}
	if err := g.turn.enter(ctx); err != nil {
		return 0, err
	}
	defer g.turn.leave()
	if g.last == g.end {
		end, err := g.counter.Add(ctx, g.block)
		if err != nil {
			return 0, err
		}
		g.last, g.end = end-g.block, end
	}
	g.last++
	return g.last, nil
}
