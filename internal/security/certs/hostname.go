// SPDX-License-Identifier: Apache-2.0

package certs

import (
	"context"
	"crypto/x509"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"

	"paddock/internal/sys/hostnames"
)

// Resolver is the part of net.Resolver that the checks of names use.
type Resolver = hostnames.Resolver

// verifyHost checks that cert is for host, which is the name or address that was dialled, or a client's address.
func (s *Source) verifyHost(ctx context.Context, cert *x509.Certificate, host string) error {
	if host != "" && (s.validFor(cert, host) || s.validThroughDNS(ctx, cert, host)) {
		return nil
	}
	names := slices.Clone(s.hostNames(cert))
	for _, ip := range cert.IPAddresses {
		names = append(names, ip.String())
	}
	return fmt.Errorf("the certificate %q is valid for %q, not for the host %q", cert.Subject, names, host)
}

// validThroughDNS tries the addresses of a name, as Apache's server does outside FIPS mode, or the names of an address.
func (s *Source) validThroughDNS(ctx context.Context, cert *x509.Certificate, host string) bool {
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	addresses := func(name string) []string {
		found, _ := s.resolver.LookupHost(ctx, name) // a failed lookup matches nothing
		return found
	}
	addr, err := netip.ParseAddr(host)
	if err != nil {
		return !s.settings.FIPSMode && slices.ContainsFunc(addresses(host), func(a string) bool { return s.validFor(cert, a) })
	}
	if !s.settings.AllowReverseDNSLookup {
		return false
	}
	// The owner of an address can give it any name, so the name must lead back to the address.
	host = addr.WithZone("").Unmap().String()
	names, _ := s.resolver.LookupAddr(ctx, host)
	return slices.ContainsFunc(names, func(name string) bool { return s.validFor(cert, name) && slices.Contains(addresses(name), host) })
}

func (s *Source) validFor(cert *x509.Certificate, host string) bool {
	if addr, err := netip.ParseAddr(host); err == nil {
		ip := net.IP(addr.AsSlice())
		return slices.ContainsFunc(cert.IPAddresses, ip.Equal) || onlyCommonName(cert) && ip.Equal(net.ParseIP(cert.Subject.CommonName))
	}
	return slices.ContainsFunc(s.hostNames(cert), func(pattern string) bool { return matchName(pattern, host) })
}

// hostNames returns the DNS names of cert, or else its common name where Apache's server takes that.
// Go ignores the common name, but the certificates from the instructions in Apache's guide have no other.
func (s *Source) hostNames(cert *x509.Certificate) []string {
	if onlyCommonName(cert) || s.settings.FIPSMode && len(cert.DNSNames) == 0 {
		return []string{cert.Subject.CommonName}
	}
	return cert.DNSNames
}

func onlyCommonName(cert *x509.Certificate) bool {
	return len(cert.DNSNames)+len(cert.IPAddresses) == 0
}

// matchName ignores case and a final dot. As in Java, a star stands for a label or a part of one.
func matchName(pattern, host string) bool {
	pattern, host = strings.ToLower(strings.TrimSuffix(pattern, ".")), strings.ToLower(strings.TrimSuffix(host, "."))
	prefix, suffix, wild := strings.Cut(pattern, "*")
	rest, begins := strings.CutPrefix(host, prefix)
	rest, ends := strings.CutSuffix(rest, suffix)
	return begins && ends && (rest == "" || wild && !strings.Contains(rest, "."))
}
