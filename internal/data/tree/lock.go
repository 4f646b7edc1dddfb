// SPDX-License-Identifier: Apache-2.0

package tree

import (
	"runtime"
	"sync"
)

// shardedLock is a read-write lock whose readers share no cache line with
// readers on other slots, so that reads scale over cores. The writer takes
// every slot, once per batch.
type shardedLock struct {
	slots []lockSlot
	mask  uint32
}

type lockSlot struct {
	sync.RWMutex
	_ [128 - 24]byte
}

// processors is read at start-up, since an idle server lowers GOMAXPROCS later.
var processors = runtime.GOMAXPROCS(0)

func newShardedLock() shardedLock {
	n := 1
	for n < processors && n < 64 {
		n *= 2
	}
	return shardedLock{slots: make([]lockSlot, n), mask: uint32(n - 1)}
}

func (l *shardedLock) rlock(slot uint32) { l.slots[slot&l.mask].RLock() }
func (l *shardedLock) tryRLock(slot uint32) bool {
	return l.slots[slot&l.mask].TryRLock()
}
func (l *shardedLock) runlock(slot uint32) { l.slots[slot&l.mask].RUnlock() }

func (l *shardedLock) lock() {
	for i := range l.slots {
		l.slots[i].Lock()
	}
}

func (l *shardedLock) unlock() {
	for i := range l.slots {
		l.slots[i].Unlock()
	}
}
