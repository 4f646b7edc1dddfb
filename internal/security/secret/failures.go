// SPDX-License-Identifier: Apache-2.0

package secret

import (
	"sync"
	"time"
)

const (
	freeFailures  = 5                     // of one address, before its clients wait
	firstDelay    = 10 * time.Millisecond // doubles with each further failure
	failureMemory = time.Minute           // without a failure, after which an address starts anew
	maxAddresses  = 10000
)

// Failures records failed authentications by the client's address. Each guess at a
// password takes a new connection, so a record for each connection would slow nobody.
type Failures struct {
	mu        sync.Mutex
	byAddress map[string]streak
}

// streak is the recent failures of one address.
type streak struct {
	count int
	last  time.Duration // on the caller's clock
	why   string        // of the last
}

// Add records a failure, and reports whether the address's previous one had the same reason.
func (f *Failures) Add(address, why string, now time.Duration) (repeated bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.byAddress == nil {
		f.byAddress = map[string]streak{}
	}
	s := f.recent(address, now)
	f.byAddress[address] = streak{s.count + 1, now, why}
	for other := range f.byAddress { // in random order, so a peer cannot choose what is dropped
		if len(f.byAddress) <= maxAddresses {
			break
		}
		delete(f.byAddress, other)
	}
	return s.why == why
}

// Delay returns how long a client of the address waits before it authenticates. The caller caps it.
func (f *Failures) Delay(address string, now time.Duration) time.Duration {
	f.mu.Lock()
	defer f.mu.Unlock()
	const maxDoublings = 30 // more could overflow
	if n := f.recent(address, now).count - freeFailures; n >= 0 {
		return firstDelay << min(n, maxDoublings)
	}
	return 0
}

func (f *Failures) recent(address string, now time.Duration) streak {
	if s := f.byAddress[address]; now-s.last < failureMemory {
		return s
	}
	return streak{}
}
