// SPDX-License-Identifier: Apache-2.0

package credentials

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"log/slog"
	"net"
	"time"

	"paddock/internal/config"
	"paddock/internal/security/jaas"
	"paddock/internal/security/sasl"
	"paddock/internal/security/tlsconf"
	"paddock/internal/sys/hostnames"
)

// Security has the parts of TLS and SASL that need other modules. Package seclibs implements
// it, so that a test binary without TLS and SASL does not link these modules.
type Security interface {
	LoadCerts(tlsconf.Settings, *slog.Logger) (Certs, error)

	// Identities returns the function that maps a name of any SASL mechanism to its identity in ACLs.
	Identities(*config.Config) (func(name string) (string, error), error)

	// These set up Kerberos from an entry of the JAAS file.
	AcceptClients(*config.Config, jaas.Entry, *slog.Logger) (func() sasl.Server, error)
	AcceptMembers(*config.Config, jaas.Entry, hostnames.Resolver, *slog.Logger) (MemberAcceptor, error)
	LoginAsMember(*config.Config, jaas.Entry, hostnames.Resolver, *slog.Logger) (MemberLogin, error)
}

// Certs is a loaded key store and trust store. See certs.Source.
type Certs interface {
	Server() *tls.Config
	Client(host string) *tls.Config
	AcceptsClient(ctx context.Context, sent []*x509.Certificate, peer net.Addr) bool
	NotAfter() time.Time
	TrustNotAfter() time.Time
	SelfTestResult() int64
	Close()
}

// A MemberAcceptor begins an exchange with a peer, which must prove that it is one of hosts.
type MemberAcceptor func(ctx context.Context, hosts func() []string) sasl.Server

// A MemberLogin authenticates this server to the other members. It asks no KDC before Start.
type MemberLogin interface {
	Start()
	Client(ctx context.Context, host string) sasl.Client
	Close()
}

// errNoSecurity ends the start of a server whose settings need Options.Security. Only a test can see it.
var errNoSecurity = errors.New("TLS and SASL are not linked in: import paddock/zktest/secure, " +
	"and pass its Enable option when you start the test server")

// NoSecurity fails where a setting is used, so no list of such settings can be incomplete.
type NoSecurity struct{}

func (NoSecurity) LoadCerts(tlsconf.Settings, *slog.Logger) (Certs, error) { return nil, errNoSecurity }

func (NoSecurity) Identities(*config.Config) (func(string) (string, error), error) {
	return nil, errNoSecurity
}

func (NoSecurity) AcceptClients(*config.Config, jaas.Entry, *slog.Logger) (func() sasl.Server, error) {
	return nil, errNoSecurity
}

func (NoSecurity) AcceptMembers(*config.Config, jaas.Entry, hostnames.Resolver, *slog.Logger) (MemberAcceptor, error) {
	return nil, errNoSecurity
}

func (NoSecurity) LoginAsMember(*config.Config, jaas.Entry, hostnames.Resolver, *slog.Logger) (MemberLogin, error) {
	return nil, errNoSecurity
}
