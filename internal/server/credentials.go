// SPDX-License-Identifier: Apache-2.0

package server

import (
	"errors"
	"fmt"
	"log/slog"

	"paddock/internal/config"
	"paddock/internal/request/pipeline"
	"paddock/internal/security/acl"
)

// Credentials holds what a server reads from its files of security: stores, password files,
// the JAAS file, key tabs, krb5.conf and the files of added schemes.
type Credentials struct {
	Admin, Metrics HTTPCerts

	authority *acl.Authority
	clients   Certs // nil if no client port speaks TLS
	sasl      pipeline.SASL
	peers     quorumSecurity
}

// HTTPCerts are the stores of an HTTP port. They matter only if it speaks TLS. An
// error closes only that port, since the clients matter more.
type HTTPCerts struct {
	Certs Certs
	Err   error
}

// LoadCredentials loads every file of security that cfg names. It opens no port and asks no KDC,
// so the doctor calls it too. It returns all reasons for which the server does not start. The
// caller must close the result, even then.
func LoadCredentials(cfg *config.Config, security Security, log *slog.Logger) (c *Credentials, refusals []error) {
	c = &Credentials{peers: quorumSecurity{security: security}}
	var err error
	if c.authority, err = newAuthority(cfg, log); err != nil {
		refusals = append(refusals, err)
	}
	if c.clients, err = loadClientCerts(cfg, security, log); err != nil {
		refusals = append(refusals, fmt.Errorf("TLS for clients: %w", err))
	}
	refusals = append(refusals, c.peers.load(cfg, log)...)
	if c.sasl, err = clientSASL(cfg, security, log); err != nil {
		refusals = append(refusals, err)
	}
	if set := cfg.Admin; !set.Enabled {
		c.Admin.Err = errors.New("admin.enableServer is false, so its stores are not loaded")
	} else if set.ForceHTTPS || set.PortUnification {
		stores := cfg.QuorumTLS                   // as in Apache's server
		stores.ClientHostnameVerification = false // an operator's certificate names no host
		stores.Member = false                     // no member dials this port
		if stores.ClientAuth = "none"; set.NeedClientAuth {
			stores.ClientAuth = "need"
		}
		c.Admin.Certs, c.Admin.Err = security.LoadCerts(stores, log)
	}
	if _, secure := cfg.MetricsAddrs(); secure != "" {
		c.Metrics.Certs, c.Metrics.Err = security.LoadCerts(cfg.Metrics.TLS(), log)
	}
	return c, refusals
}

// Close ends the reloads of stores and the renewals of tickets.
func (c *Credentials) Close() {
	for _, certs := range []Certs{c.clients, c.peers.certs, c.Admin.Certs, c.Metrics.Certs} {
		if certs != nil {
			certs.Close()
		}
	}
	if c.peers.login != nil {
		c.peers.login.Close()
	}
}
