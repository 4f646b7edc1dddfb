// SPDX-License-Identifier: Apache-2.0

package sock

import (
	"net"
	"net/netip"
)

// ListenNetwork returns the network to pass to net.Listen for addr. With "tcp", Go accepts IPv6 connections on
// every wildcard, even 0.0.0.0. ipv4Only prevents that, unless the wildcard is written as an IPv6 address.
func ListenNetwork(addr string, ipv4Only bool) string {
	host, _, _ := net.SplitHostPort(addr) // listening reports a bad address
	if ipv4Only && (host == "" || net.ParseIP(host).Equal(net.IPv4zero)) {
		return "tcp4"
	}
	return "tcp"
}

// IsIPv6 reports whether host is an IPv6 literal without brackets. An IPv4-mapped address counts as IPv4.
func IsIPv6(host string) bool {
	ip, err := netip.ParseAddr(host)
	return err == nil && ip.Unmap().Is6()
}
