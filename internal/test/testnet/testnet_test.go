// SPDX-License-Identifier: Apache-2.0

package testnet

import (
	"net"
	"testing"

	"golang.org/x/net/nettest"
)

// The tests of package zktest cover the faults.
func TestConn(t *testing.T) {
	for name, withSockets := range map[string]bool{"memory": false, "relayed": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			nettest.TestConn(t, func() (server, client net.Conn, stop func(), err error) {
				n := New(withSockets)
				host := n.Host(1)
				port, err := n.ClientPort()
				if err != nil {
					return nil, nil, nil, err
				}
				ln, err := host.ListenForClients(loopback(port).String())
				if err == nil {
					client, err = n.Dial(t.Context(), ln.Addr().String())
				}
				if err == nil {
					server, err = ln.Accept()
				}
				return server, client, func() { client.Close(); host.Close(); n.Close() }, err
			})
		})
	}
}
