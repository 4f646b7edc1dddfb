// SPDX-License-Identifier: Apache-2.0

package conn

import (
	"net"
	"strings"
	"testing"
	"time"

	"paddock/internal/test/testutil"
)

// TestPortableTransport runs the transport of other systems. A single byte must come
// through alone, because it may end a TLS record.
func TestPortableTransport(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	ln, err := Listen("tcp", "127.0.0.1:0", 0)
	must(err)
	defer ln.Close()
	end := func(nc net.Conn, err error) *portable {
		must(err)
		t.Cleanup(func() { nc.Close() })
		nc.SetDeadline(time.Now().Add(testutil.Patience))
		return &portable{socket: socket{stream: nc.(*net.TCPConn), progress: func() {}}}
	}
	from, to := end(net.Dial("tcp", ln.Addr().String())), end(ln.Accept())
	in := input{tight: func() bool { return false }}
	for _, sent := range []string{"a", "b", strings.Repeat("0123456789", 10000), "c"} {
		go from.Write([]byte(sent))
		got := ""
		for len(got) < len(sent) {
			data, err := to.Receive(&in)
			must(err)
			got += string(data)
		}
		if got != sent {
			t.Errorf("%d bytes have changed", len(sent))
		}
	}
}
