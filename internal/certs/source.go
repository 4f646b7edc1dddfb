// SPDX-License-Identifier: Apache-2.0

// Package certs turns Apache's TLS settings and the stores that they name into
// configurations for crypto/tls.
//
// Load reports each mistake in a store with the file and the reason. A handshake
// uses the stores as they were last loaded without a mistake, and a reload does
// not touch open connections. No error and no log line contains a password.
package certs

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"log/slog"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"paddock/internal/tlsconf"
)

// checkTimeout bounds each request that a handshake makes: to DNS, to an OCSP responder, or for a revocation list.
const checkTimeout = 5 * time.Second

// A Source makes TLS configurations from a key store and a trust store. It is safe for concurrent use.
type Source struct {
	settings   tlsconf.Settings
	log        *slog.Logger
	template   *tls.Config
	resolver   resolver
	revocation revocation
	stores     atomic.Pointer[stores]

	stop    context.CancelFunc
	watcher sync.WaitGroup
}

// Load checks the settings and reads the stores. The caller must close the Source. A nil log discards the warnings.
func Load(settings tlsconf.Settings, log *slog.Logger) (*Source, error) {
	log = cmp.Or(log, slog.New(slog.DiscardHandler))
	template, err := settings.Template(log)
	if err != nil {
		return nil, err
	}
	if err := settings.RequireStores(template.ClientAuth); err != nil {
		return nil, err
	}
	s := &Source{settings: settings, log: log, template: template, resolver: net.DefaultResolver}
	s.revocation.crl, s.revocation.ocsp = settings.CRL, settings.OCSP
	w := &watcher{Source: s}
	if settings.Reload {
		w.loaded = fingerprintOf(&settings)
	}
	if err := s.load(); err != nil {
		return nil, err
	}
	var ctx context.Context
	ctx, s.stop = context.WithCancel(context.Background())
	s.watcher.Go(func() { w.run(ctx) })
	return s, nil
}

// Close ends reloads and warnings. The configurations stay usable.
func (s *Source) Close() {
	s.stop()
	s.watcher.Wait()
}

// NotAfter returns the time at which the key store's certificate or one of its issuers expires.
// It returns the zero time if there is no key store.
func (s *Source) NotAfter() time.Time {
	if first := s.stores.Load().first; first != nil {
		return first.NotAfter
	}
	return time.Time{}
}

// Server returns a configuration for accepted connections. It follows reloads. Use one for all connections
// of a port, so that clients can resume their sessions. The caller may set further fields before the first use.
func (s *Source) Server() *tls.Config {
	shared := s.template.Clone()
	shared.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		st, c := s.stores.Load(), shared.Clone()
		ctx, peer := hello.Context(), hello.Conn.RemoteAddr()
		c.Certificates, c.ClientCAs = st.own, st.roots
		// Unlike VerifyPeerCertificate, this also runs for a resumed session.
		c.VerifyConnection = func(cs tls.ConnectionState) error {
			if err := s.verifyClient(ctx, cs, peer); err != nil {
				return &tls.CertificateVerificationError{UnverifiedCertificates: cs.PeerCertificates, Err: err}
			}
			return nil
		}
		return c, nil
	}
	return shared
}

// verifyClient runs after crypto/tls has applied ClientAuth and verified the chain.
func (s *Source) verifyClient(ctx context.Context, cs tls.ConnectionState, peer net.Addr) error {
	if len(cs.PeerCertificates) == 0 {
		return nil
	}
	if s.settings.HostnameVerification && s.settings.ClientHostnameVerification {
		host, _, _ := net.SplitHostPort(peer.String()) // no certificate is valid for ""
		if err := s.verifyHost(ctx, cs.PeerCertificates[0], host); err != nil {
			return fmt.Errorf("%w (%s)", err, s.settings.Key("clientHostnameVerification"))
		}
	}
	return s.revocation.check(ctx, cs.VerifiedChains)
}

// Client returns a configuration for connections to host, a name or an IP address without a port. It follows reloads.
func (s *Source) Client(host string) *tls.Config {
	c := s.template.Clone()
	c.ServerName = host
	c.GetClientCertificate = s.clientCertificate
	// The verification of crypto/tls has fixed roots and its own rules for names, so verifyServer replaces it.
	c.InsecureSkipVerify = true
	c.VerifyConnection = func(cs tls.ConnectionState) error {
		if err := s.verifyServer(context.Background(), cs.PeerCertificates, host); err != nil {
			return &tls.CertificateVerificationError{UnverifiedCertificates: cs.PeerCertificates, Err: err}
		}
		return nil
	}
	return c
}

// clientCertificate returns a certificate that the server accepts, or an empty one, with which the server may go on.
func (s *Source) clientCertificate(request *tls.CertificateRequestInfo) (*tls.Certificate, error) {
	for _, own := range s.stores.Load().own {
		if request.SupportsCertificate(&own) == nil {
			return &own, nil
		}
	}
	return &tls.Certificate{}, nil
}

func (s *Source) verifyServer(ctx context.Context, sent []*x509.Certificate, host string) error {
	options := x509.VerifyOptions{Roots: s.stores.Load().roots, Intermediates: x509.NewCertPool()}
	for _, cert := range sent[1:] {
		options.Intermediates.AddCert(cert)
	}
	chains, err := sent[0].Verify(options)
	if err != nil {
		return err
	}
	if s.settings.HostnameVerification {
		if err := s.verifyHost(ctx, sent[0], host); err != nil {
			return fmt.Errorf("%w (%s)", err, s.settings.Key("hostnameVerification"))
		}
	}
	return s.revocation.check(ctx, chains)
}
