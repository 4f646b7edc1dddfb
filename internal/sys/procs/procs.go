// SPDX-License-Identifier: Apache-2.0

// Package procs runs the process on one processor (GOMAXPROCS) while one is enough.
//
// A server mostly waits, and each message brings little work. With several processors
// a message wakes threads that look for more work and find none. A small machine misses
// that CPU time; a large one does not, and keeps Go's default
// (docs/internals/decisions/0012-processors-follow-the-load.md).
package procs

import (
	"context"
	"os"
	"runtime"
	"sync"
	"time"
)

const (
	window       = 100 * time.Millisecond // between two samples of the load
	smallMachine = 4                      // with more processors, GOMAXPROCS is left alone
)

// state is global because GOMAXPROCS is.
var state struct {
	sync.Mutex
	rule    rule
	busy    int  // calls of Busy that have not ended
	lowered bool // this package has set GOMAXPROCS to 1
}

// Follow switches GOMAXPROCS between 1 and Go's default until ctx ends. It does nothing
// if the environment sets GOMAXPROCS or the system does not report CPU time.
//
// Code that sizes something by GOMAXPROCS must read it before Follow starts.
func Follow(ctx context.Context) { follow(ctx, cpuTime) }

func follow(ctx context.Context, cpuTime func() (time.Duration, bool)) {
	before, ok := cpuTime()
	if !ok || os.Getenv("GOMAXPROCS") != "" {
		return
	}
	defer update(func() { state.rule = rule{} })
	for {
		began := time.Now()
		select {
		case <-ctx.Done():
			return
		case <-time.After(window):
		}
		after, _ := cpuTime()
		update(func() {
			if state.busy == 0 { // else the sample is not the clients' load
				state.rule.observe((after - before).Seconds() / time.Since(began).Seconds())
			}
		})
		before = after
	}
}

// Busy keeps all processors until done is called. It is for long computations that
// requests must not wait behind.
func Busy() (done func()) {
	update(func() { state.busy++ })
	return sync.OnceFunc(func() { update(func() { state.busy-- }) })
}

// update calls change with state locked, then sets GOMAXPROCS to match. It stores no
// count of processors: Go's default follows a container's CPU limit, which may change.
func update(change func()) {
	state.Lock()
	defer state.Unlock()
	change()
	single := state.rule.single && state.busy == 0
	switch n := runtime.GOMAXPROCS(0); {
	case single && 1 < n && n <= smallMachine:
		runtime.GOMAXPROCS(1)
		state.lowered = true
	case !single && state.lowered:
		runtime.SetDefaultGOMAXPROCS()
		state.lowered = false
	}
}
