// SPDX-License-Identifier: Apache-2.0

package certs

import (
	"context"
	"crypto/x509"
	"encoding/asn1"
	"fmt"
	"net"
	"regexp"
	"slices"
	"strings"
)

// A subject can stand in for alternative names, to which alone crypto/x509 applies name constraints.
// Without the checks here, an authority for one domain could certify any host by its common name.

var (
	oidEmail = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 9, 1}
	hostLike = regexp.MustCompile(`^[[:alnum:]][[:alnum:]-]*(\.[[:alnum:]][[:alnum:]-]*)*$`)
)

// checkImpliedNames takes the parts of a subject for host names and addresses where Java does.
func checkImpliedNames(authority, cert *x509.Certificate) error {
	if _, has := extension(cert, oidAltName); !has {
		for _, a := range cert.Subject.Names {
			address, _ := a.Value.(string)
			within := func(base string) bool {
				domain := address[strings.LastIndex(address, "@")+1:]
				return strings.EqualFold(address, base) || strings.EqualFold(domain, base) || strings.HasPrefix(base, ".") && inDomain(domain, base)
			}
			if a.Type.Equal(oidEmail) && !allowed(authority.PermittedEmailAddresses, authority.ExcludedEmailAddresses, within) {
				return fmt.Errorf("the address %q in its subject is not permitted", address)
			}
		}
	}
	name := cert.Subject.CommonName
	if isIP := net.ParseIP(name) != nil; isIP && len(cert.IPAddresses) == 0 || !isIP && len(cert.DNSNames) == 0 && hostLike.MatchString(name) {
		return checkCommonName(authority, name)
	}
	return nil
}

func checkCommonName(authority *x509.Certificate, name string) error {
	var ok bool
	if ip := net.ParseIP(name); ip != nil {
		ok = allowed(authority.PermittedIPRanges, authority.ExcludedIPRanges, func(n *net.IPNet) bool { return n.Contains(ip) })
	} else {
		ok = allowed(authority.PermittedDNSDomains, authority.ExcludedDNSDomains, func(base string) bool { return inDomain(name, base) }) &&
			!slices.ContainsFunc(authority.ExcludedDNSDomains, func(base string) bool { return matchName(name, base) }) // a star could stand for it
	}
	if !ok {
		return fmt.Errorf("the certificate has no subject alternative name of the required type, "+
			"so its common name %q is checked as a hostname and is not permitted", name)
	}
	return nil
}

func allowed[T any](permitted, excluded []T, within func(T) bool) bool {
	return (len(permitted) == 0 || slices.ContainsFunc(permitted, within)) && !slices.ContainsFunc(excluded, within)
}

// inDomain reports whether name is domain or below it. A domain that begins with a dot has only the names below it.
func inDomain(name, domain string) bool {
	name, domain = strings.ToLower(strings.TrimSuffix(name, ".")), strings.ToLower(domain)
	return domain == "" || name == domain || strings.HasSuffix(name, "."+strings.TrimPrefix(domain, "."))
}

// verifyHostOf is verifyHost for the holder of verified chains. A common name stands for no host that a constraint forbids.
func (s *Source) verifyHostOf(ctx context.Context, leaf *x509.Certificate, chains [][]*x509.Certificate, host string) error {
	var forbidden error
	for _, chain := range chains {
		forbidden = nil
		for _, authority := range chain[1:] {
			if err := checkCommonName(authority, leaf.Subject.CommonName); err != nil {
				forbidden = fmt.Errorf("the name constraints of the CA %q refuse the certificate %q: %w", authority.Subject, leaf.Subject, err)
			}
		}
		if forbidden == nil {
			break
		}
	}
	err := s.verifyHost(ctx, leaf, host)
	if err != nil || forbidden == nil {
		return err
	}
	nameless := *leaf
	nameless.Subject.CommonName = ""
	if s.verifyHost(ctx, &nameless, host) != nil {
		return forbidden
	}
	return nil
}
