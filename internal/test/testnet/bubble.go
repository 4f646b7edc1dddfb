// SPDX-License-Identifier: Apache-2.0

package testnet

import (
	"context"
	"net"
	"sync"
	"testing"

	"paddock/internal/test/testutil"
)

// bubbles maps each test that runs in a Bubble to its network.
var bubbles sync.Map

// readyResolver makes the first lookup of a name. Package net creates channels in it that every
// later lookup uses, so they must not belong to a bubble.
var readyResolver = sync.OnceFunc(func() { net.LookupHost("localhost") })

// Bubble runs a test on the virtual time of package synctest, with a network of its own in memory.
// Time passes only while every goroutine of the test waits, so a timeout costs nothing and a slow
// machine changes no result. A goroutine that works in a loop must therefore sleep between its steps.
//
// The test cannot call t.Run or t.Parallel. Give each row of a table its own Bubble.
func Bubble(t *testing.T, test func(*testing.T)) {
	t.Helper()
	readyResolver()
	testutil.VirtualTime(t, func(t *testing.T) {
		n := New(false)
		bubbles.Store(t, n)
		t.Cleanup(func() {
			bubbles.Delete(t)
			n.Close()
		})
		test(t)
	})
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
