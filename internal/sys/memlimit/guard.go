// SPDX-License-Identifier: Apache-2.0

package memlimit

import (
	"errors"
	"os"
	"time"
)

const (
	guardReserve  = 32 << 20 // bytes; more than a tree grows in guardInterval
	guardInterval = 5 * time.Millisecond
	smallJob      = 1 << 20 // bytes
)

// ErrLow is the error of a Guard.
var ErrLow = errors.New("too little memory is free to load the tree: run the command outside the server's container, " +
	"or on a copy of the files (GOMEMLIMIT=off skips this check)")

// ErrFull is the error of a Guard for loads other than a tree.
var ErrFull = errors.New("too little memory is free: run the command outside the server's container, " +
	"and set TMPDIR to a directory on a disk (GOMEMLIMIT=off skips this check)")

// A Guard stops a command before the machine or the container runs out of memory. The kernel would then
// kill the largest process, which may be a server. The zero value is ready for use by one goroutine.
type Guard struct {
	Available func() int64 // nil is the function Available

	most   int64 // the highest result of Available
	looked time.Time
	taken  int64
	err    error
}

// Check returns ErrLow once memory is nearly gone, and from then on. It is cheap enough to call for each znode.
func (g *Guard) Check() error {
	if g.err != nil || time.Since(g.looked) < guardInterval {
		return g.err
	}
	if g.Available == nil {
		g.Available = Available
	}
	free := g.Available()
	g.most, g.looked = max(g.most, free), time.Now()
	// The reserve grows with what was taken, because a larger table grows by larger steps.
	if free < guardReserve+(g.most-free)/8 && os.Getenv("GOMEMLIMIT") != "off" {
		g.err = ErrLow
	}
	return g.err
}

// Take counts n more bytes that the caller keeps in memory, or in a file that may be on a tmpfs. It
// returns ErrFull where Check fails. A small job always passes.
func (g *Guard) Take(n int) error {
	if g.taken += int64(n); g.taken > smallJob && g.Check() != nil {
		return ErrFull
	}
	return nil
}

// Err returns the result of the last Check.
func (g *Guard) Err() error { return g.err }
