// SPDX-License-Identifier: Apache-2.0

// Package testport has ports for servers of tests that must know them before they
// listen.
package testport

import (
	"fmt"
	"net"
	"os"
	"sync"
	"testing"
)

// Systems do not give these ports to outgoing connections. Each process claims a part
// of the range, since the tests of several packages run at once. It claims a second part
// when the first is used up: a port looks free while the server that it belongs to is down.
const (
	first = 10_000
	parts = 30
	each  = 500
)

var (
	mu     sync.Mutex
	claims []net.Listener // hold the first ports of this process's parts until it exits
	next   int            // counts the ports that Free has tried
)

func listen(port int) (net.Listener, error) {
	return net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", port))
}

// Free returns a loopback port that is not in use and was not returned lately.
func Free(t testing.TB) int {
	t.Helper()
	mu.Lock()
	defer mu.Unlock()
	for range each {
		if next == len(claims)*(each-1) && (len(claims) == 2 || !claim()) {
			next = 0
		}
		if claims == nil {
			t.Fatal("no free range of ports")
		}
		port := claims[next/(each-1)].Addr().(*net.TCPAddr).Port + 1 + next%(each-1)
		next++
		if isFree(port) {
			return port
		}
	}
	t.Fatal("no free port")
	return 0
}

// claim adds a part to claims, and reports whether one was left.
func claim() bool {
	for i := range parts {
		if ln, err := listen(first + (os.Getpid()+i)%parts*each); err == nil {
			claims = append(claims, ln)
			return true
		}
	}
	return false
}

func isFree(port int) bool {
	ln, err := listen(port)
	if err != nil {
		return false
	}
	ln.Close()
	// A child process between its fork and its exec keeps the socket open.
	c, err := net.Dial("tcp", ln.Addr().String())
	if err == nil {
		c.Close()
	}
	return err != nil
}
