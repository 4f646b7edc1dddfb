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
// of the range, since the tests of several packages run at once.
const (
	first = 10_000
	parts = 30
	each  = 500
)

var (
	mu    sync.Mutex
	claim net.Listener // holds the first port of this process's part until it exits
	next  int
)

func listen(port int) (net.Listener, error) {
	return net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", port))
}

// Free returns a loopback port that is not in use and was not returned lately.
func Free(t testing.TB) int {
	t.Helper()
	mu.Lock()
	defer mu.Unlock()
	for i := 0; claim == nil; i++ {
		if i == parts {
			t.Fatal("no free range of ports")
		}
		claim, _ = listen(first + (os.Getpid()+i)%parts*each)
	}
	for range each {
		next = next%(each-1) + 1
		port := claim.Addr().(*net.TCPAddr).Port + next
		if isFree(port) {
			return port
		}
	}
	t.Fatal("no free port")
	return 0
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
