// SPDX-License-Identifier: Apache-2.0

package sock

import (
	"errors"
	"net"
	"testing"
)

func TestProbeLoopback(t *testing.T) {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	addr := ln.Addr().String()
	if err := probeLoopback(addr); !errors.Is(err, ErrAddrInUse) {
		t.Errorf("a served port: %v", err)
	}
	ln.Close()
	if err := probeLoopback(addr); err != nil {
		t.Errorf("a free port: %v", err)
	}
}
