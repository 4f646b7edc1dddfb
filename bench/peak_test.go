// SPDX-License-Identifier: Apache-2.0

package main

import (
	"net"
	"testing"
)

func TestSocketBytes(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	defer listener.Close()
	client, err := net.Dial("tcp", listener.Addr().String())
	must(t, err)
	defer client.Close()
	server, err := listener.Accept()
	must(t, err)
	defer server.Close()

	_, err = client.Write(make([]byte, 1001))
	must(t, err)
	_, err = server.Read(make([]byte, 1)) // waits for the segment
	must(t, err)
	got, err := socketBytes(listener.Addr().(*net.TCPAddr).Port)
	must(t, err)
	if got != 1000 {
		t.Errorf("%v bytes are queued, want 1000", got)
	}
}
