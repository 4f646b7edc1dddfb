// SPDX-License-Identifier: Apache-2.0

package certs

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"errors"
	"fmt"
	"slices"
	"strings"
)

var (
	oidAltName         = asn1.ObjectIdentifier{2, 5, 29, 17}
	oidNameConstraints = asn1.ObjectIdentifier{2, 5, 29, 30}
)

// The tags of a GeneralName (RFC 5280, section 4.2.1.6).
const tagEmail, tagDNS, tagDirectory, tagURI, tagIP = 1, 2, 4, 6, 7

// extension returns the value of an extension, and whether cert has it.
func extension(cert *x509.Certificate, oid asn1.ObjectIdentifier) ([]byte, bool) {
	for _, e := range cert.Extensions {
		if e.Id.Equal(oid) {
			return e.Value, true
		}
	}
	return nil, false
}

// parseName returns the parts of a directory name, the widest first, in a form for comparing.
// Case, repeated blanks and the type of a string do not count.
func parseName(der []byte) (parts []string, ok bool) {
	var name pkix.RDNSequence
	if !parses(der, &name) {
		return nil, false
	}
	for _, set := range name {
		var values []string
		for _, a := range set {
			text, isText := a.Value.(string)
			if !isText {
				return nil, false
			}
			values = append(values, fmt.Sprintf("%s=%q", a.Type, strings.ToLower(strings.ToUpper(strings.Join(strings.Fields(text), " ")))))
		}
		if len(values) == 0 { // it would shift the other parts past an exclusion
			return nil, false
		}
		slices.Sort(values)
		parts = append(parts, strings.Join(values, "+"))
	}
	return parts, true
}

// nameKey is equal for the encodings of one name.
func nameKey(der []byte) string {
	if parts, ok := parseName(der); ok {
		return "/" + strings.Join(parts, "/")
	}
	return string(der)
}

func selfIssued(cert *x509.Certificate) bool {
	return nameKey(cert.RawSubject) == nameKey(cert.RawIssuer)
}

// constraints holds the bases of an authority's name constraints, each a GeneralName.
type constraints struct{ permitted, excluded []asn1.RawValue }

var errConstraints = errors.New("the constraints are malformed, or use the unsupported minimum or maximum field")

func parseConstraints(der []byte) (c constraints, err error) {
	var lists []asn1.RawValue
	if !parses(der, &lists) {
		return c, errConstraints
	}
	for _, list := range lists {
		if list.Class != asn1.ClassContextSpecific || list.Tag > 1 {
			return c, errConstraints
		}
		for rest := list.Bytes; len(rest) > 0; {
			var subtree []asn1.RawValue
			if rest, err = asn1.Unmarshal(rest, &subtree); err != nil || len(subtree) == 0 {
				return c, errConstraints
			}
			const minimumZero = "\x80\x01\x00" // the default, which some authorities write out
			if slices.ContainsFunc(subtree[1:], func(v asn1.RawValue) bool { return string(v.FullBytes) != minimumZero }) {
				return c, errConstraints
			}
			if list.Tag == 0 {
				c.permitted = append(c.permitted, subtree[0])
			} else {
				c.excluded = append(c.excluded, subtree[0])
			}
		}
	}
	return c, nil
}

// checkConstraints applies the name constraints that crypto/x509 skips. Java ignores those of the trusted
// authority. Here they count, or adding a limited authority to the trust store would lift its limits.
func checkConstraints(chain []*x509.Certificate) error {
	for i, authority := range chain {
		der, has := extension(authority, oidNameConstraints)
		if i == 0 || !has {
			continue
		}
		limits, err := parseConstraints(der)
		if err != nil {
			return fmt.Errorf("the name constraints of the CA %q are not supported: %w", authority.Subject, err)
		}
		for j, cert := range chain[:i] {
			if j > 0 && selfIssued(cert) { // RFC 5280, section 6.1.3: an authority's step to a new key
				continue
			}
			err := limits.check(cert)
			if err == nil && i < len(chain)-1 { // Java's guesses would refuse names such as CN=billing below every limited root
				err = checkImpliedNames(authority, cert)
			}
			if err != nil {
				return fmt.Errorf("the name constraints of the CA %q refuse the certificate %q: %w", authority.Subject, cert.Subject, err)
			}
		}
	}
	return nil
}

func (c constraints) check(cert *x509.Certificate) error {
	if len(cert.Subject.Names) > 0 {
		if err := c.checkDirectory("its subject", cert.RawSubject); err != nil {
			return err
		}
	}
	var names []asn1.RawValue
	if der, has := extension(cert, oidAltName); has && !parses(der, &names) {
		return errors.New("its alternative names are malformed")
	}
	for _, name := range names {
		sameForm := func(base asn1.RawValue) bool { return base.Tag == name.Tag }
		switch name.Tag {
		case tagEmail, tagDNS, tagURI, tagIP: // crypto/x509 has checked them
		case tagDirectory:
			if err := c.checkDirectory("an alternative name", name.Bytes); err != nil {
				return err
			}
		default:
			if slices.ContainsFunc(c.permitted, sameForm) || slices.ContainsFunc(c.excluded, sameForm) {
				return fmt.Errorf("constraints on its alternative name of the type %d, such as a UPN, are not supported", name.Tag)
			}
		}
	}
	return nil
}

func (c constraints) checkDirectory(what string, der []byte) error {
	name, sound := parseName(der)
	search := func(bases []asn1.RawValue) (some, within bool) {
		for _, base := range bases {
			if base.Tag == tagDirectory {
				prefix, ok := parseName(base.Bytes)
				some, sound = true, sound && ok
				within = within || len(prefix) <= len(name) && slices.Equal(prefix, name[:len(prefix)])
			}
		}
		return some, within
	}
	permits, permitted := search(c.permitted)
	excludes, excluded := search(c.excluded)
	switch {
	case (permits || excludes) && !sound:
		return errors.New(what + " cannot be checked against the constraints")
	case excluded:
		return errors.New(what + " is excluded")
	case permits && !permitted:
		return errors.New(what + " is outside the permitted subtrees")
	}
	return nil
}
