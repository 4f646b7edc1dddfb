// SPDX-License-Identifier: Apache-2.0

package testnet

import (
	"context"
	"fmt"
	"net"
	"runtime/debug"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// timeLimit bounds the virtual time of a test. Heartbeats keep the clock of a stuck test running, so
// synctest never reports a deadlock.
const timeLimit = 3 * time.Hour

// bubbles maps each test that runs in a Bubble to its network.
var bubbles sync.Map

// watchdogs maps each test that runs in a Bubble to the timer that enforces timeLimit.
var watchdogs sync.Map

// readyResolver makes the first lookup of a name. Package net creates channels in it that every
// later lookup uses, so they must not belong to a bubble.
var readyResolver = sync.OnceFunc(func() { net.LookupHost("localhost") })

// Bubble runs a test on the virtual time of package synctest, with a network of its own in memory.
// Time passes only while every goroutine of the test waits, so a timeout costs nothing and a slow
// machine changes no result. A goroutine that works in a loop must therefore sleep between its steps.
//
// The test panics after three hours of virtual time. Use SkipTime to go further.
//
// The test cannot call t.Run or t.Parallel. Give each row of a table its own Bubble.
func Bubble(t *testing.T, test func(*testing.T)) {
	t.Helper()
	readyResolver()
	synctest.Test(t, func(t *testing.T) {
		n := New(false)
		bubbles.Store(t, n)
		watchdog := time.AfterFunc(timeLimit, func() {
			// Only a panic can end a test from another goroutine. The stacks show where it waits.
			debug.SetTraceback("all")
			panic(fmt.Sprintf("%s is still running after %v of virtual time", t.Name(), timeLimit))
		})
		watchdogs.Store(t, watchdog)
		t.Cleanup(func() {
			bubbles.Delete(t)
			n.Close()
			watchdogs.Delete(t)
			watchdog.Stop()
		})
		test(t)
	})
}

// SkipTime sleeps for d, however long, and then restarts the time limit of the test's Bubble, if any.
func SkipTime(t testing.TB, d time.Duration) {
	if watchdog, ok := watchdogs.Load(t); ok {
		watchdog.(*time.Timer).Reset(d + timeLimit)
	}
	time.Sleep(d)
}

// Of returns the network of a test in a Bubble, or nil for a test on real time.
func Of(t testing.TB) *Network {
	found, _ := bubbles.Load(t)
	n, _ := found.(*Network)
	return n
}

// Dialer returns the function with which the clients of a test connect: in memory inside a Bubble,
// and by TCP outside.
func Dialer(t testing.TB) func(ctx context.Context, addr string) (net.Conn, error) {
	if n := Of(t); n != nil {
		return n.Dial
	}
	return func(ctx context.Context, addr string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "tcp", addr)
	}
}

// Listen opens a port for a server that the test plays itself: in memory inside a Bubble, and by
// TCP outside. The port 0 stands for a free port.
func Listen(t testing.TB, addr string) (net.Listener, error) {
	if n := Of(t); n != nil {
		return n.clients.Listen(addr)
	}
	return net.Listen("tcp", addr)
}
