// SPDX-License-Identifier: Apache-2.0

package conn

import (
	"context"
	"fmt"
	"net"

	"paddock/internal/sys/sock"
)

// maxUnsent bounds what the kernel buffers for a client that does not read. By default that is up to 4 MiB, which
// cgroup v2 charges to the server. Bytes in flight do not count, so a long round trip costs no throughput.
const maxUnsent = 64 << 10

// Listen opens a client port. A backlog above 0 is how many connections may
// wait to be accepted; otherwise the system's limit holds.
func Listen(network, addr string, backlog int) (net.Listener, error) {
	// No keepalive by default: sessions time out by themselves, and setting it
	// up costs more system calls than a short session has frames.
	lc := net.ListenConfig{KeepAlive: -1}
	lc.SetMultipathTCP(false) // its listeners do not reliably pass TCP options on
	ln, err := lc.Listen(context.Background(), network, addr)
	if err != nil {
		return nil, err
	}
	tcpLimitUnsent(ln.(*net.TCPListener), maxUnsent)
	if backlog <= 0 {
		return ln, nil
	}
	if err := sock.SetBacklog(ln.(*net.TCPListener), backlog); err != nil {
		ln.Close()
		return nil, fmt.Errorf("clientPortListenBacklog=%d: %w", backlog, err)
	}
	return ln, nil
}
