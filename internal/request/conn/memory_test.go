// SPDX-License-Identifier: Apache-2.0

package conn_test

import (
	"strings"
	"testing"
	"testing/synctest"

	"paddock/internal/data/datalimit"
	"paddock/internal/test/servertest"
	"paddock/proto"
)

func TestConnectionsAreCounted(t *testing.T) {
	const plain, secure, record = datalimit.ConnectionBytes, datalimit.ConnectionBytes + datalimit.TLSBytes, 16 << 10
	for _, tc := range []struct {
		name        string
		mode        mode
		data        int // of a request
		least, most int64
	}{
		{"plain", plainLoop, 100_000, plain, plain},
		{"TLS", loopTLS, 10, secure, secure + 500},
		{"TLS after a large request", loopTLS, 100_000, secure + record, secure + 2*record},
	} {
		t.Run(tc.name, func(t *testing.T) {
			servertest.Bubble(t, func(t *testing.T) {
				s := servertest.Start(t, tc.mode.options(t))
				counted := func() int64 { return s.Local().Pipe().Memory().Use().Connections }
				c := dial(t, tc.mode.addr(s), 60000)
				call(t, c, proto.OpSetData, &proto.SetData{Path: "/", Data: make([]byte, tc.data), Version: -1})
				synctest.Wait()
				if got := counted(); got < tc.least || got > tc.most {
					t.Errorf("the connection counts for %d bytes, want %d to %d", got, tc.least, tc.most)
				}
				c.Close()
				servertest.Await(t, "an empty account", func() bool { return counted() == 0 })
			})
		})
	}
}

func TestTLSBuffersDoNotGrowInDanger(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		opt := loopTLS.options(t)
		opt.Hooks.Memory = func() int64 { return 256 << 20 }
		s := servertest.Start(t, opt)
		c := dial(t, loopTLS.addr(s), 60000)
		short := &proto.SetData{Path: "/", Version: -1}
		s.Local().Pipe().Memory().CountConnection(256 << 20)
		call(t, c, proto.OpSetData, short)
		c.Send(proto.OpExists, &proto.PathWatch{Path: "/" + strings.Repeat("x", 10_000)})
		c.Flush()
		servertest.Await(t, "the log", func() bool { return len(s.Log.Lines("no room for its TLS buffers")) == 1 })
	})
}
