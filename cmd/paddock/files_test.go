// SPDX-License-Identifier: Apache-2.0

//go:build unix

package main

import (
	"context"
	"fmt"
	"net"
	"testing"

	"paddock/zk"
)

// However many clients connect, the server can create logs and snapshots, and serves its
// existing clients.
func TestMoreClientsThanFiles(t *testing.T) {
	t.Parallel()
	const files, writes = 100, 500
	server := paddock("server", "--set", "snapCount=100", "--set", "maxClientCnxns=0")
	addr := startServer(t, afterShell(fmt.Sprint("ulimit -n ", files), server)).Addr()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	c, err := zk.Connect(ctx, addr)
	must(t, err)
	defer c.Detach()
	for range 2 * files {
		nc, err := net.Dial("tcp", addr)
		must(t, err)
		defer nc.Close()
	}
	for i := range writes {
		ctx, cancel := context.WithTimeout(t.Context(), patience) // on a busy machine, all writes together take longer
		_, err := c.Set(ctx, "/", nil, -1)
		cancel()
		if err != nil {
			t.Fatalf("write %d: %v", i, err)
		}
	}
}
