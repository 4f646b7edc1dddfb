// SPDX-License-Identifier: Apache-2.0

package conn

import (
	"net"
	"os"
	"syscall"
	"testing"

	"paddock/internal/request/pipeline"
	"paddock/internal/sys/sock"
)

// This test must not be parallel: it changes a limit of the process.
func TestLocalPeersUsePartOfTheReservedFiles(t *testing.T) {
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	for range 200 { // the reserve is a share of the limit
		f, err := os.Open(os.DevNull)
		check(err)
		defer f.Close()
	}
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	check(err)
	defer ln.Close()
	tcp, err := net.DialTCP("tcp", nil, ln.Addr().(*net.TCPAddr))
	check(err)
	defer tcp.Close()
	var old syscall.Rlimit
	check(syscall.Getrlimit(syscall.RLIMIT_NOFILE, &old))
	defer syscall.Setrlimit(syscall.RLIMIT_NOFILE, &old)
	open, _, _ := sock.OpenFiles(tcp)
	for name, tt := range map[string]struct {
		percentUsed uint64
		refused     bool
	}{
		"in the reserve":      {89, false},
		"deep in the reserve": {95, true},
	} {
		check(syscall.Setrlimit(syscall.RLIMIT_NOFILE, &syscall.Rlimit{Cur: open * 100 / tt.percentUsed, Max: old.Max}))
		conns := table{byAddress: map[string]map[*conn]struct{}{}}
		limit := conns.add(&conn{tcp: tcp, client: new(pipeline.Client)}, new(Options))
		if (limit != "") != tt.refused {
			t.Errorf("%s: the limit is %q", name, limit)
		}
	}
}
