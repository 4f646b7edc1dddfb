// SPDX-License-Identifier: Apache-2.0

// Package credentials loads the files of security that a configuration names, for a server's start
// and for the doctor.
package credentials

import (
	"errors"
	"fmt"
	"log/slog"
	"strings"

	"paddock/internal/config"
	"paddock/internal/security/acl"
	"paddock/internal/security/sasl"
	"paddock/internal/security/tlsconf"
)

// Set holds what a server reads from its files of security: stores, password files,
// the JAAS file, keytabs, krb5.conf and the files of added schemes.
type Set struct {
	Admin, Metrics HTTPCerts

	Authority *acl.Authority
	Clients   Certs // nil if no client port speaks TLS
	Logins    Certs // verifies x509 logins on the admin server; may be nil or the same as Clients
	SASL      sasl.Policy
	Members   Members
}

// HTTPCerts are the stores of an HTTP port. They matter only if it speaks TLS. An
// error closes only that port, since the clients matter more.
type HTTPCerts struct {
	Certs Certs
	Err   error
}

// Load loads every file of security that cfg names. It opens no port and asks no KDC,
// so the doctor calls it too. It returns all reasons for which the server does not start. The
// caller must close the result, even then.
func Load(cfg *config.Config, security Security, log *slog.Logger) (c *Set, refusals []error) {
	c = &Set{Members: Members{security: security}}
	var err error
	if c.Authority, err = newAuthority(cfg, log); err != nil {
		refusals = append(refusals, err)
	} else {
		announceFIPS(c.Authority, log)
	}
	if c.Clients, err = loadClientCerts(cfg, security, log); err != nil {
		refusals = append(refusals, fmt.Errorf("TLS for clients: %w", err))
	}
	if cfg.Distributed() {
		refusals = append(refusals, c.Members.load(cfg, log)...)
	}
	if c.SASL, err = clientSASL(cfg, security, log); err != nil {
		refusals = append(refusals, err)
	}
	if set := cfg.Admin; !set.Enabled {
		c.Admin.Err = errors.New("admin.enableServer is false, so its key store and trust store are not loaded")
	} else if set.ForceHTTPS || set.PortUnification {
		c.Admin.Certs, c.Admin.Err = security.LoadCerts(adminTLS(cfg), log)
		if set.NeedClientAuth && c.Admin.Err == nil {
			c.Logins, c.Admin.Err = loadLoginCerts(cfg, c.Clients, security, log)
		}
	}
	if _, secure := cfg.MetricsAddrs(); secure != "" {
		c.Metrics.Certs, c.Metrics.Err = security.LoadCerts(cfg.Metrics.TLS(), log)
	}
	return c, refusals
}

// adminTLS returns the admin server's settings. As in Apache's server, it uses only the common quorum stores.
func adminTLS(cfg *config.Config) tlsconf.Settings {
	stores := cfg.QuorumTLS
	stores.ClientKeyStore, stores.ServerTrustStore = tlsconf.Store{}, tlsconf.Store{}
	stores.ClientHostnameVerification = false // an operator's certificate names no host
	stores.Member = false                     // no member dials this port
	stores.ClientAuth = "none"
	if cfg.Admin.NeedClientAuth {
		stores.ClientAuth = "need"
	}
	return stores
}

// loadLoginCerts returns the clients' trust store, or nil if there is none. As in Apache's server, it applies to
// x509 logins even if no client port asks for certificates.
func loadLoginCerts(cfg *config.Config, clients Certs, security Security, log *slog.Logger) (Certs, error) {
	set, trust := cfg.TLS, cfg.TLS.ClientCertStores().Trust
	if clients != nil && !strings.EqualFold(set.ClientAuth, "none") {
		return clients, nil
	}
	if trust.Location == "" {
		return nil, nil
	}
	return security.LoadCerts(tlsconf.Settings{TrustStore: trust.Store, Reload: set.Reload, CRL: set.CRL, OCSP: set.OCSP}, log)
}

// Close ends the reloads of stores and the renewals of tickets.
func (c *Set) Close() {
	for _, certs := range []Certs{c.Clients, c.Logins, c.Admin.Certs, c.Metrics.Certs} {
		if certs != nil {
			certs.Close()
		}
	}
	c.Members.Close()
}

// loadClientCerts returns the certificates of the client ports, or nil if none speaks TLS.
func loadClientCerts(cfg *config.Config, security Security, log *slog.Logger) (Certs, error) {
	if !cfg.Secure.Enabled() {
		return nil, nil
	}
	if p := cfg.X509.Provider; p != acl.X509 { // such a class may refuse clients that the trust store accepts
		return nil, fmt.Errorf("%s: ssl.authProvider=%s: a Java class cannot be loaded; only x509 exists here",
			cfg.Given["ssl.authProvider"].Origin, p)
	}
	source, err := security.LoadCerts(cfg.TLS, log)
	if errors.Is(err, tlsconf.ErrNoCipherSuite) && cfg.ClientAddr != "" { // such a file works for plain clients
		log.Warn("no client can use TLS: only plain connections are served", "err", err)
		return nil, nil
	}
	return source, err
}
