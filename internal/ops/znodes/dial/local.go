// SPDX-License-Identifier: Apache-2.0

package dial

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
	"time"

	"paddock/internal/config"
)

// lookupTime limits the DNS lookups of one handshake.
const lookupTime = 2 * time.Second

// ExpectLocalServer declares that the tool has chosen the server's address itself. See LocalTLS. cfg may be nil.
func (s *Settings) ExpectLocalServer(cfg *config.Config) { s.local, s.localConfig = true, cfg }

// ServerTLS is like TLS. After ExpectLocalServer, it applies LocalTLS to every address of this machine.
func (s *Settings) ServerTLS() func(host string) *tls.Config {
	if s.local {
		return LocalTLS(s.TLS(), s.localConfig)
	}
	return s.TLS()
}

// LocalTLS wraps secure for an address that the tool has chosen, such as 127.0.0.1, which certificates rarely list.
// If that address is on this machine, the certificate may instead be valid for another name of this machine.
// cfg is the server's configuration, or nil. Among addresses that the user has given, use it only for loopback.
func LocalTLS(secure func(host string) *tls.Config, cfg *config.Config) func(host string) *tls.Config {
	if secure == nil {
		return nil
	}
	m := machine{names: []string{"localhost"}, lookup: net.DefaultResolver.LookupNetIP}
	m.hostname, _ = os.Hostname() // without it, the other names remain
	if cfg != nil {
		own, _ := cfg.Ensemble.Members.Member(cfg.Ensemble.ServerID)
		for _, addr := range own.Addrs {
			m.names = append(m.names, addr.Host)
		}
	}
	addrs, _ := net.InterfaceAddrs() // without them, loopback remains
	for _, addr := range addrs {
		if prefix, err := netip.ParsePrefix(addr.String()); err == nil {
			m.addrs = append(m.addrs, prefix.Addr())
		}
	}
	return func(host string) *tls.Config { return m.config(secure, host) }
}

// IsLoopback reports whether host is localhost or a loopback address. It does not trust DNS.
func IsLoopback(host string) bool {
	return strings.EqualFold(host, "localhost") || net.ParseIP(host).IsLoopback()
}

// A machine is the one that the tool runs on. It is immutable.
type machine struct {
	hostname string
	names    []string // its other names, which need not resolve
	addrs    []netip.Addr
	lookup   func(ctx context.Context, network, host string) ([]netip.Addr, error)
}

// config repeats the whole verification for each name, so the chain and its revocation are always checked.
func (m machine) config(secure func(host string) *tls.Config, host string) *tls.Config {
	c := secure(host)
	verify := c.VerifyConnection
	if verify == nil { // crypto/tls verifies the name
		return c
	}
	c.VerifyConnection = func(state tls.ConnectionState) error {
		err := verify(state)
		if err == nil || len(state.PeerCertificates) == 0 {
			return err
		}
		ctx, cancel := context.WithTimeout(context.Background(), lookupTime)
		defer cancel()
		if !m.has(ctx, host) {
			return err
		}
		for _, name := range m.candidates(state.PeerCertificates[0]) {
			if name != "" && secure(name).VerifyConnection(state) == nil && m.has(ctx, name) {
				return nil
			}
		}
		return err
	}
	return c
}

// candidates returns the names that cert may have for this machine. A wildcard stands for the short hostname.
func (m machine) candidates(cert *x509.Certificate) []string {
	names := append([]string{m.hostname}, m.names...)
	for _, ip := range cert.IPAddresses {
		names = append(names, ip.String())
	}
	label, _, _ := strings.Cut(m.hostname, ".")
	for _, name := range append([]string{cert.Subject.CommonName}, cert.DNSNames...) {
		names = append(names, strings.Replace(name, "*", label, 1))
	}
	return names
}

// has reports whether host, a name or an IP address, is this machine.
func (m machine) has(ctx context.Context, host string) bool {
	if host == m.hostname || slices.Contains(m.names, host) {
		return true
	}
	ips, _ := m.lookup(ctx, "ip", host) // a failed lookup matches nothing
	return slices.ContainsFunc(ips, func(ip netip.Addr) bool {
		return ip.IsLoopback() || slices.Contains(m.addrs, ip.Unmap())
	})
}
