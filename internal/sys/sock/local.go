// SPDX-License-Identifier: Apache-2.0

package sock

import (
	"net"
	"net/netip"
)

// IsLocal reports whether both ends of c are on this host. That says nothing of the other end's
// user, and the other end may be a proxy.
func IsLocal(c net.Conn) bool {
	own, err1 := netip.ParseAddrPort(c.LocalAddr().String())
	peer, err2 := netip.ParseAddrPort(c.RemoteAddr().String())
	if err1 != nil || err2 != nil {
		return false
	}
	return own.Addr() == peer.Addr() || own.Addr().IsLoopback() && peer.Addr().IsLoopback()
}
