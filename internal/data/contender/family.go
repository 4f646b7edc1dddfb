// SPDX-License-Identifier: Apache-2.0

package contender

import "fmt"

// A Family is a set of recipes whose callers wait for each other on one path. Curator and kazoo ignore the callers of
// every other family, so no name of a znode suits two families.
type Family string

// The families.
const (
	CuratorMutex     Family = "Curator's InterProcessMutex or LeaderSelector"
	CuratorLatch     Family = "Curator's LeaderLatch"
	CuratorReadWrite Family = "Curator's InterProcessReadWriteLock"
	CuratorSemaphore Family = "Curator's InterProcessSemaphoreMutex or InterProcessSemaphoreV2"
	KazooLock        Family = "kazoo's locks or Election"
	KazooSemaphore   Family = "kazoo's Semaphore"
)

// Family returns the family of the recipe that gives a znode the name of c.
func (c Contender) Family() Family {
	switch {
	case c.ByKazoo:
		return KazooLock
	case c.Marker == Lock:
		return CuratorMutex
	case c.Marker == Latch:
		return CuratorLatch
	}
	return CuratorReadWrite
}

// A FamilyError means that a path is in use by another family than the caller's.
type FamilyError struct {
	Path  string
	Found Family
}

func (e FamilyError) Error() string {
	return fmt.Sprintf("%s is in use with the layout of %s, which would ignore this caller", e.Path, e.Found)
}
