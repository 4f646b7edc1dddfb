// SPDX-License-Identifier: Apache-2.0

package testutil

import (
	"fmt"
	"runtime/debug"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// timeLimit bounds the virtual time of a test. Heartbeats keep the clock of a stuck test running, so
// synctest never reports a deadlock.
const timeLimit = 3 * time.Hour

// watchdogs maps each test that runs in VirtualTime to the timer that enforces timeLimit.
var watchdogs sync.Map

// VirtualTime is like synctest.Test, but panics with the test's name after three hours of virtual time.
// Use SkipTime to go further.
func VirtualTime(t *testing.T, test func(*testing.T)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		watchdog := time.AfterFunc(timeLimit, func() {
			// Only a panic can end a test from another goroutine. The stacks show where it waits.
			debug.SetTraceback("all")
			panic(fmt.Sprintf("%s is still running after %v of virtual time", t.Name(), timeLimit))
		})
		watchdogs.Store(t, watchdog)
		t.Cleanup(func() {
			watchdogs.Delete(t)
			watchdog.Stop()
		})
		test(t)
	})
}

// SkipTime sleeps for d, however long, and then restarts the test's time limit, if it has one.
func SkipTime(t testing.TB, d time.Duration) {
	if watchdog, ok := watchdogs.Load(t); ok {
		watchdog.(*time.Timer).Reset(d + timeLimit)
	}
	time.Sleep(d)
}
