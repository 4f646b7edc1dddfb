// SPDX-License-Identifier: Apache-2.0

// Package certs loads TLS key stores and trust stores for the client in package zk. It
// reads the same formats as paddock's shell and server: PEM, PKCS#12 and JKS, or a key
// and its certificate in separate PEM files.
//
// It verifies server certificates by Java's rules
// (docs/security/certificates.md#certificate-validation). Unlike crypto/tls, these
// enforce key usage and name constraints on subjects.
//
// Changed files are reloaded automatically. New connections use them after about two
// seconds, provided that they are completely written and match each other.
package certs

import (
	"crypto/tls"
	"log/slog"

	"paddock/internal/security/certs"
	"paddock/internal/security/tlsconf"
)

// Options names the files to load. Each file's format is detected from its contents.
type Options struct {
	KeyStore             string // the client's key and certificate; if empty, no certificate is presented
	Certificate          string // a PEM file with the certificate and its issuers, if KeyStore has only the key
	KeyStorePasswordFile string

	TrustStore             string // the trusted certificates; by default the system's root CAs
	TrustStorePasswordFile string

	// Logger receives messages about reloads, reload failures, unusable store entries and
	// certificates that expire soon. By default nothing is logged.
	Logger *slog.Logger
}

// Stores holds the keys and certificates from the last successful load. It is safe for
// concurrent use by any number of clients.
type Stores struct{ source *certs.Source }

// Load reads the files named in o, and reloads them when they change until [Stores.Close]
// is called. If loading fails, the error names the file and the reason.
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

// Config returns a TLS configuration for connecting to a server, whose certificate must
// be valid for host. Pass this method to zk.WithTLSFunc. Do not replace the result's
// VerifyConnection field: nothing else verifies the server.
func (s *Stores) Config(host string) *tls.Config { return s.source.Client(host) }

// Close stops reloading the files. Clients can still connect with the keys and
// certificates already loaded.
func (s *Stores) Close() { s.source.Close() }
