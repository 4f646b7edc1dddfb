// SPDX-License-Identifier: Apache-2.0

// Package seclibs connects a server to the packages certs and kerberos, which need other modules.
package seclibs

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"strings"

	"paddock/internal/config"
	"paddock/internal/config/credentials"
	"paddock/internal/consensus/peernet"
	"paddock/internal/consensus/quorum"
	"paddock/internal/security/certs"
	"paddock/internal/security/jaas"
	"paddock/internal/security/kerberos"
	"paddock/internal/security/sasl"
	"paddock/internal/security/tlsconf"
	"paddock/internal/sys/hostnames"
)

// Libraries implements credentials.Security.
type Libraries struct{}

func (Libraries) LoadCerts(settings tlsconf.Settings, log *slog.Logger) (credentials.Certs, error) {
	source, err := certs.Load(settings, log)
	if err != nil {
		return nil, err
	}
	return source, nil
}

func (Libraries) Identities(cfg *config.Config) (func(string) (string, error), error) {
	names, err := kerberos.NewNames(cfg.SASL.NameRules, cfg.SASL.RemoveHost, cfg.SASL.RemoveRealm, kerberosConfig(cfg))
	if err != nil {
		return nil, err
	}
	return names.Identity, nil
}

func (Libraries) AcceptClients(cfg *config.Config, entry jaas.Entry, log *slog.Logger) (func() sasl.Server, error) {
	acceptor, err := kerberos.NewAcceptor(entry, kerberosConfig(cfg), log)
	if err != nil {
		return nil, err
	}
	return func() sasl.Server { return acceptor.Server() }, nil
}

func (Libraries) AcceptMembers(cfg *config.Config, entry jaas.Entry, names hostnames.Resolver,
	log *slog.Logger) (credentials.MemberAcceptor, error) {
	acceptor, err := kerberos.NewAcceptor(entry, memberKerberos(cfg), log)
	if err != nil {
		return nil, err
	}
	return func(ctx context.Context, hosts func() []string) sasl.Server {
		return membersOnly{acceptor.Server(), func(host string) bool {
			return slices.ContainsFunc(hosts(), func(h string) bool { return strings.EqualFold(principalHost(ctx, cfg, names, h), host) })
		}}
	}, nil
}

func (Libraries) LoginAsMember(cfg *config.Config, entry jaas.Entry, names hostnames.Resolver,
	log *slog.Logger) (credentials.MemberLogin, error) {
	login, err := kerberos.LoadLogin(entry, memberKerberos(cfg), log)
	if err != nil {
		return nil, err
	}
	return memberLogin{login, cfg, names}, nil
}

type memberLogin struct {
	*kerberos.Login
	cfg   *config.Config
	names hostnames.Resolver
}

func (m memberLogin) Client(ctx context.Context, host string) sasl.Client {
	host = principalHost(ctx, m.cfg, m.names, host)
	return m.Login.Client(ctx, kerberos.ReplaceHost(m.cfg.Ensemble.Security.ServicePrincipal, host))
}

func kerberosConfig(cfg *config.Config) kerberos.Config {
	return kerberos.Config{File: cfg.SASL.Krb5Conf, Realm: cfg.SASL.Krb5Realm, KDC: cfg.SASL.Krb5KDC}
}

// memberKerberos makes _HOST in this server's own principal the host that the others expect.
func memberKerberos(cfg *config.Config) kerberos.Config {
	k := kerberosConfig(cfg)
	if own, ok := cfg.Ensemble.Members.Member(cfg.Ensemble.ServerID); ok && own.Reach() != quorum.Nowhere {
		k.Host = principalHost(context.Background(), cfg, net.DefaultResolver, peernet.ServiceHost(own))
	}
	return k
}

// principalHost returns the name that the host of a server line has in a principal.
func principalHost(ctx context.Context, cfg *config.Config, names hostnames.Resolver, host string) string {
	if cfg.SASL.CanonicalizeHostNames {
		return kerberos.CanonicalHost(ctx, names, host)
	}
	return host
}

// membersOnly accepts only the principals of members' hosts. A valid ticket is not enough,
// since every user of the realm can get one.
type membersOnly struct {
	*kerberos.Server
	isMember func(host string) bool
}

func (m membersOnly) Next(response []byte) ([]byte, error) {
	challenge, err := m.Server.Next(response)
	if err != nil || !m.Done() {
		return challenge, err
	}
	return challenge, authorizePeer(m.Identity(), m.AuthorizationID(), m.isMember)
}

func authorizePeer(principal, actsAs string, isMember func(host string) bool) error {
	_, host, _ := kerberos.Split(principal)
	switch {
	case actsAs != principal:
		return fmt.Errorf("the principal %s requested a different authorization ID", principal)
	case host == "" || strings.Count(principal, "@") != 1:
		return fmt.Errorf("the principal %s is not of the form name/host@REALM", principal)
	case !isMember(host):
		return fmt.Errorf("the host of the principal %s is in no server line", principal)
	}
	return nil
}
