// SPDX-License-Identifier: Apache-2.0

package sock

import (
	"net"
	"runtime"
	"time"
)

// CheckNotServed returns ErrAddrInUse if addr is a loopback address on which a program accepts connections.
// Call it before listening. With SO_REUSEADDR, which Go sets, macOS and the BSDs let a socket bind beside
// another program's wildcard socket and take over its local clients.
func CheckNotServed(addr string) error {
	if runtime.GOOS == "linux" || runtime.GOOS == "windows" {
		return nil
	}
	return probeLoopback(addr)
}

func probeLoopback(addr string) error {
	tcp, err := net.ResolveTCPAddr("tcp", addr)
	if err != nil || !tcp.IP.IsLoopback() || tcp.Port == 0 {
		return nil // listening reports a bad address
	}
	c, err := net.DialTimeout("tcp", tcp.String(), time.Second)
	if err != nil {
		return nil
	}
	c.Close()
	return &net.OpError{Op: "listen", Net: "tcp", Addr: tcp, Err: ErrAddrInUse}
}
