// SPDX-License-Identifier: Apache-2.0

package members

import (
	"io"
	"net"
	"slices"
	"testing"
	"time"

	"paddock/internal/ops/probe/words"
	"paddock/internal/test/testdns"
)

// listen plays a server at addr, and returns its port.
func listen(t *testing.T, addr string, server apache) string {
	ln, err := net.Listen("tcp", addr)
	if err != nil {
		t.Skipf("needs several loopback addresses: %v", err)
	}
	t.Cleanup(func() { ln.Close() })
	go func() {
		for {
			conn, err := ln.Accept()
			if err != nil {
				return
			}
			word := make([]byte, 4)
			io.ReadFull(conn, word)
			io.WriteString(conn, server.respond(string(word)))
			conn.Close()
		}
	}()
	_, port, _ := net.SplitHostPort(ln.Addr().String())
	return port
}

func TestNameWithSeveralAddresses(t *testing.T) {
	port := listen(t, "127.0.0.2:0", one)
	listen(t, "127.0.0.3:"+port, one)
	listen(t, "127.0.0.4:"+port, two)
	defer func(old *net.Resolver) { net.DefaultResolver = old }(net.DefaultResolver)
	name := "zk.test.:" + port
	for _, tt := range []struct {
		what        string
		ips         []string
		isOneServer bool
	}{
		{"two servers", []string{"127.0.0.2", "127.0.0.4"}, false},
		{"two servers and a stopped one", []string{"127.0.0.5", "127.0.0.2", "127.0.0.4"}, false},
		{"one server with two addresses", []string{"127.0.0.2", "127.0.0.3"}, true},
		{"one server and a dead address", []string{"127.0.0.5", "127.0.0.2"}, true},
	} {
		net.DefaultResolver = testdns.A(tt.ips...)
		own, _ := OwnAddrs(t.Context(), words.Client{Timeout: time.Minute}, []string{name})
		if slices.Contains(own, name) != tt.isOneServer {
			t.Errorf("%s: the members' own addresses are %v", tt.what, own)
		}
	}
}
