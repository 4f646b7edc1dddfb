// SPDX-License-Identifier: Apache-2.0

// Package kerberos is the SASL mechanism GSSAPI (RFC 4752) with Kerberos 5, without a
// security layer. A Login gets tickets and presents them; an Acceptor checks them. Both
// are configured by a JAAS entry of Java's Krb5LoginModule. Names maps principals to the
// identities of ACLs.
//
// Messages and cryptography are gokrb5's. No error or log line
// of this package contains a key, and no token makes it panic.
package kerberos

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/jcmturner/gokrb5/v8/types"

	"paddock/internal/security/jaas"
	"paddock/internal/sys/hostnames"
)

// Module is the name of the JAAS login module for Kerberos.
const Module = "com.sun.security.auth.module.Krb5LoginModule"

func enabled(e jaas.Entry, option string) bool { return strings.EqualFold(e.Options[option], "true") }

// Split returns the parts of "name/host@REALM". Missing parts are empty.
func Split(principal string) (name, host, realm string) {
	name, realm, _ = strings.Cut(principal, "@")
	name, host, _ = strings.Cut(name, "/")
	return name, host, realm
}

// ReplaceHost puts host, in lower case, into a principal whose host part is _HOST.
func ReplaceHost(principal, host string) string {
	if _, part, _ := Split(principal); part != "_HOST" {
		return principal
	}
	return strings.Replace(principal, "/_HOST", "/"+strings.ToLower(host), 1)
}

// CanonicalHost returns the name that the address of host maps back to. It returns host
// if there is none, or if that name does not have the address.
func CanonicalHost(ctx context.Context, dns hostnames.Resolver, host string) string {
	addrs, _ := dns.LookupHost(ctx, host)
	if len(addrs) == 0 {
		return host
	}
	names, _ := dns.LookupAddr(ctx, addrs[0])
	if len(names) == 0 {
		return host
	}
	confirmed, _ := dns.LookupHost(ctx, names[0])
	if slices.Contains(confirmed, addrs[0]) {
		return strings.TrimSuffix(names[0], ".")
	}
	return host
}

func fullName(name types.PrincipalName, realm string) string {
	return name.PrincipalNameString() + "@" + realm
}

// ownPrincipal returns the principal of e with its host and realm. "" and "*" stay.
func ownPrincipal(e jaas.Entry, host, defaultRealm string) (string, error) {
	machine, _ := os.Hostname()
	principal := ReplaceHost(e.Options["principal"], cmp.Or(host, machine))
	if principal == "" || principal == anyPrincipal || strings.Contains(principal, "@") {
		return principal, nil
	}
	if defaultRealm == "" {
		return "", fmt.Errorf("principal %s has no realm, and krb5.conf has no default_realm", principal)
	}
	return principal + "@" + defaultRealm, nil
}

var errMalformed = errors.New("malformed Kerberos data")

// guarded calls f, which passes untrusted bytes to gokrb5. That library panics on some
// short inputs, such as a ciphertext without room for its checksum.
func guarded(f func() error) (err error) {
	defer func() {
		if recover() != nil {
			err = errMalformed
		}
	}()
	return f()
}
