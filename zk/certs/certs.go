// SPDX-License-Identifier: Apache-2.0

// Package certs gives the client of package zk the key and trust stores of the shell and the server:
// PEM, PKCS#12 and JKS, or a key and its certificate in two PEM files.
//
// It verifies a server by the rules of Java (docs/security/certificates.md#certificate-validation).
// Unlike crypto/tls, these enforce key usage and name constraints on subjects. New connections
// use changed files after about two seconds, once they are whole and belong together.
package certs

import (
	"crypto/tls"
	"log/slog"

	"paddock/internal/security/certs"
	"paddock/internal/security/tlsconf"
)

// Options names the files. The format of each is found from its content.
type Options struct {
	KeyStore             string // the client's key and certificate; without it the client shows none
	Certificate          string // a PEM file with the certificate and its issuers, if KeyStore has only the key
	KeyStorePasswordFile string

	TrustStore             string // the trusted certificates; by default the system's authorities
	TrustStorePasswordFile string

	// Logger gets reloads and their failures, entries that cannot be used, and certificates that end soon.
	// By default nothing is logged.
	Logger *slog.Logger
}

// Stores holds what the files had when they were last sound. It is safe for concurrent use, by any number of clients.
type Stores struct{ source *certs.Source }

// Load reads the files, and follows them until [Stores.Close]. An error names the file and the reason.
func Load(o Options) (*Stores, error) {
	source, err := certs.Load(tlsconf.Settings{
		Role:       tlsconf.Client,
		KeyStore:   tlsconf.Store{Location: o.KeyStore, CertificatePath: o.Certificate, PasswordPath: o.KeyStorePasswordFile},
		TrustStore: tlsconf.Store{Location: o.TrustStore, PasswordPath: o.TrustStorePasswordFile},
		Reload:     true, HostnameVerification: true, FIPSMode: true,
	}, o.Logger)
	if err != nil {
		return nil, err
	}
	return &Stores{source}, nil
}

// Config returns the configuration for a server, whose certificate must name host. Pass the method to zk.WithTLSFunc.
// Do not replace the field VerifyConnection of the result: it is the only check of the server.
func (s *Stores) Config(host string) *tls.Config { return s.source.Client(host) }

// Close ends the reloads. Clients can still connect with what was loaded.
func (s *Stores) Close() { s.source.Close() }
