// SPDX-License-Identifier: Apache-2.0

// Package kerberos authenticates a [zk.Client] with Kerberos, using the GSSAPI SASL
// mechanism. It is separate so that package zk needs only the standard library.
package kerberos

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"net"
	"strconv"

	"paddock/internal/security/jaas"
	"paddock/internal/security/kerberos"
	"paddock/zk"
)

// Options configure a [Login]. The zero value uses the ticket that kinit stored.
type Options struct {
	// Principal is the client's name, such as "app" or "app/_HOST@EXAMPLE.COM", where
	// _HOST stands for this machine. It may be empty if a ticket cache is used.
	Principal string
	// Keytab is the path of a keytab file that contains AES keys for Principal.
	Keytab string
	// Cache is the path of a ticket cache, which is tried before Keytab. If both are
	// empty, it is $KRB5CCNAME or /tmp/krb5cc_UID.
	Cache string
	// Config is the path of krb5.conf, by default $KRB5_CONFIG or /etc/krb5.conf.
	Config string
	// Service is the servers' principal, by default "zookeeper/_HOST". Here _HOST
	// stands for the server's host in the connect string.
	Service string
	// CanonicalizeHost replaces the server's host in Service with the result of a reverse
	// DNS lookup, as Java's client does by default. DNS then decides which principal the
	// client trusts.
	CanonicalizeHost bool
	// Logger receives warnings and a message for each ticket renewal. If it is nil, nothing
	// is logged.
	Logger *slog.Logger
}

// A Login holds Kerberos tickets and renews them before they expire. Clients may share one.
type Login struct {
	tickets      *kerberos.Login
	service      string
	canonicalize bool
}

// New validates the files named in o and starts logging in, without waiting for the key
// distribution center (KDC). Errors from the KDC are reported when a client connects. The
// caller must close the Login.
func New(o Options) (*Login, error) {
	entry := jaas.Entry{Module: kerberos.Module, Options: map[string]string{
		"principal":      o.Principal,
		"keyTab":         o.Keytab,
		"ticketCache":    o.Cache,
		"useKeyTab":      strconv.FormatBool(o.Keytab != ""),
		"useTicketCache": strconv.FormatBool(o.Cache != "" || o.Keytab == ""),
	}}
	tickets, err := kerberos.NewLogin(entry, kerberos.Config{File: o.Config}, o.Logger)
	if err != nil {
		return nil, fmt.Errorf("kerberos: %w", err)
	}
	return &Login{tickets, cmp.Or(o.Service, "zookeeper/_HOST"), o.CanonicalizeHost}, nil
}

// Mechanism returns a GSSAPI mechanism that uses l's tickets. Pass it to [zk.WithSASL].
func (l *Login) Mechanism() zk.Mechanism {
	return func(ctx context.Context, server string) (zk.Exchange, error) {
		host, _, err := net.SplitHostPort(server)
		if err != nil {
			return nil, err
		}
		if l.canonicalize {
			host = kerberos.CanonicalHost(ctx, net.DefaultResolver, host)
		}
		return l.tickets.Client(ctx, kerberos.ReplaceHost(l.service, host)), nil
	}
}

// Principal returns the client's name with its realm.
func (l *Login) Principal() string { return l.tickets.Principal() }

// Close stops renewing the tickets. Clients keep their connections, but cannot open new ones.
func (l *Login) Close() { l.tickets.Close() }
