// SPDX-License-Identifier: Apache-2.0

package certs

import (
	"context"
	"crypto/x509"
	"fmt"
	"net/netip"
	"slices"
	"strings"
)

// resolver is the part of net.Resolver that the checks of names use.
type resolver interface {
	LookupHost(ctx context.Context, host string) ([]string, error)
	LookupAddr(ctx context.Context, addr string) ([]string, error)
}

// verifyHost checks that cert is for host, which is the name or address that was dialled, or a client's address.
func (s *Source) verifyHost(ctx context.Context, cert *x509.Certificate, host string) error {
	if validFor(cert, host) || host != "" && s.validThroughDNS(ctx, cert, host) {
		return nil
	}
	names := slices.Clone(hostNames(cert))
	for _, ip := range cert.IPAddresses {
		names = append(names, ip.String())
	}
	return fmt.Errorf("the certificate %q is valid for %q, not for the host %q (%s)",
		cert.Subject, names, host, s.settings.key("hostnameVerification"))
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
		return !s.settings.FIPSMode && slices.ContainsFunc(addresses(host), func(a string) bool { return validFor(cert, a) })
	}
	if !s.settings.AllowReverseDNSLookup {
		return false
	}
	// The owner of an address can give it any name, so the name must lead back to the address.
	host = addr.WithZone("").Unmap().String()
	names, _ := s.resolver.LookupAddr(ctx, host)
	return slices.ContainsFunc(names, func(name string) bool { return validFor(cert, name) && slices.Contains(addresses(name), host) })
}

func validFor(cert *x509.Certificate, host string) bool {
	host, _, _ = strings.Cut(host, "%") // the zone of an IPv6 address
	if host == "" {
		return false
	}
	if len(cert.DNSNames) == 0 && len(cert.IPAddresses) == 0 && cert.Subject.CommonName == host {
		return true // also for an address
	}
	names := x509.Certificate{DNSNames: hostNames(cert), IPAddresses: cert.IPAddresses}
	return names.VerifyHostname(host) == nil
}

// hostNames returns the DNS names of cert, or its common name if it has no alternative names. Go ignores the
// common name, but the certificates from the instructions in Apache's guide have no other.
func hostNames(cert *x509.Certificate) []string {
	if len(cert.DNSNames) == 0 && len(cert.IPAddresses) == 0 {
		return []string{cert.Subject.CommonName}
	}
	return cert.DNSNames
}
