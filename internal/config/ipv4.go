// SPDX-License-Identifier: Apache-2.0

package config

import (
	"net/netip"
	"strings"

	"paddock/internal/consensus/quorum"
	"paddock/internal/sys/sock"
)

// PreferIPv4Key is the Java property behind Config.IPv4Only.
const PreferIPv4Key = "java.net.preferIPv4Stack"

// resolveIPv4Only sets IPv4Only. self is this server's own line, or the zero Member if it has none.
func (l *loader) resolveIPv4Only(self quorum.Member) {
	value, _ := l.given(PreferIPv4Key)
	if !strings.EqualFold(value, "true") { // as in Java, any other value means false
		return
	}
	for _, a := range self.Addrs {
		if sock.IsIPv6(a.Host) {
			l.warn("%s: -D%s is ignored, because server.%d has the IPv6 address %s",
				l.cfg.Given[PreferIPv4Key].Origin, PreferIPv4Key, self.ID, a.Host)
			return
		}
	}
	l.cfg.IPv4Only = true
}

// ListenHost returns the host to listen on for a client address of a server line. Both wildcards become "", for
// every interface. With ipv4Only they stay as written, because only [::] then accepts IPv6.
func ListenHost(addr quorum.HostPort, ipv4Only bool) string {
	if a, err := netip.ParseAddr(addr.Host); err == nil && a.IsUnspecified() && !ipv4Only {
		return ""
	}
	return addr.Host
}

// ownListenHost is ListenHost for a port whose host may also be configured by a key such as clientPortAddress.
// A line that ends in just ";2181" stands for 0.0.0.0, which must not override an explicit IPv6 address.
func (c *Config) ownListenHost(line quorum.HostPort, configured string) string {
	configured = strings.Trim(configured, "[]")
	if c.IPv4Only && line.Host == "0.0.0.0" && sock.IsIPv6(configured) {
		return configured
	}
	return ListenHost(line, c.IPv4Only)
}
