// SPDX-License-Identifier: Apache-2.0

// Package certs turns Apache's TLS settings and the stores that they name into
// configurations for crypto/tls.
//
// Load reports each mistake in a store with the file and the reason. A handshake
// uses the stores as they were last loaded without a mistake, and a reload does
// not touch open connections. Peers are verified by the rules of Java
// (docs/security/certificates.md#certificate-validation). No error and no log line
// contains a password.
package certs

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"paddock/internal/security/tlsconf"
	"paddock/internal/security/tlsqueue"
)

// checkTimeout bounds each request that a handshake makes: to DNS, to an OCSP responder, or for a revocation list.
const checkTimeout = 5 * time.Second

// A Source makes TLS configurations from a key store and a trust store. It is safe for concurrent use.
type Source struct {
	settings   tlsconf.Settings
	log        *slog.Logger
	template   *tls.Config
	resolver   Resolver
	revocation revocation
	stores     atomic.Pointer[storeSet]
	used       inUse
	selfTest   atomic.Int64 // see SelfTestResult
	warned     sync.Map     // the certificates of whose end the log has warned today
	withheld   sync.Once    // logs that a server accepts none of the client's certificates

	stop    context.CancelFunc
	watcher sync.WaitGroup
}

// Load checks the settings and reads the stores. The caller must close the Source. A nil log discards the warnings.
func Load(settings tlsconf.Settings, log *slog.Logger) (*Source, error) {
	s, err := newSource(settings, log)
	if err != nil {
		return nil, err
	}
	w := &watcher{Source: s}
	if err := w.start(); err != nil {
		return nil, err
	}
	var ctx context.Context
	ctx, s.stop = context.WithCancel(context.Background())
	s.watcher.Go(func() { w.run(ctx) })
	return s, nil
}

func newSource(settings tlsconf.Settings, log *slog.Logger) (*Source, error) {
	log = cmp.Or(log, slog.New(slog.DiscardHandler))
	template, err := settings.Template(log)
	if err != nil {
		return nil, err
	}
	if err := settings.RequireStores(template.ClientAuth); err != nil {
		return nil, err
	}
	s := &Source{settings: settings, log: log, template: template, resolver: net.DefaultResolver}
	if settings.Resolver != nil {
		s.resolver = settings.Resolver
	}
	s.revocation.crl, s.revocation.ocsp = settings.CRL, settings.OCSP
	return s, nil
}

// Close ends reloads and warnings. The configurations stay usable.
func (s *Source) Close() {
	s.stop()
	s.watcher.Wait()
}

// Server returns a configuration for accepted connections. It follows reloads. Use one for all connections
// of a port, so that clients can resume their sessions. The caller may set further fields before the first use.
//
// After a handshake, PeerCertificates is empty or verified. VerifiedChains is always empty.
func (s *Source) Server() *tls.Config {
	shared := s.template.Clone()
	shared.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		yield, err := tlsqueue.Begin(hello)
		if err != nil {
			return nil, err
		}
		st, c := s.stores.Load(), shared.Clone()
		ctx, peer := hello.Context(), hello.Conn.RemoteAddr()
		c.Certificates, c.ClientCAs = st.server.serverCertificates(time.Now()), st.client.trust.names
		// VerifyConnection replaces the verification of crypto/tls. Unlike VerifyPeerCertificate, it also runs for a resumed session.
		switch c.ClientAuth {
		case tls.RequireAndVerifyClientCert:
			c.ClientAuth = tls.RequireAnyClientCert
		case tls.VerifyClientCertIfGiven:
			c.ClientAuth = tls.RequestClientCert
		}
		verify := func(sent []*x509.Certificate) error {
			if len(sent) == 0 && c.ClientAuth != tls.RequireAnyClientCert {
				return nil
			}
			yield()                                        // the checks can wait for DNS, OCSP or a CRL
			host, _, _ := net.SplitHostPort(peer.String()) // no certificate is valid for ""
			return s.verifyPeer(ctx, sent, asClient, host)
		}
		c.VerifyConnection = func(cs tls.ConnectionState) error { return verify(cs.PeerCertificates) }
		resumeOnlyIf(verify, c, shared)
		return c, nil
	}
	return shared
}

// resumeOnlyIf makes c ask for a certificate again if the one in a ticket no longer passes. The client may have a new one.
// A refusal would last: TLS 1.3 hands out the next ticket before VerifyConnection runs. keys seals the tickets.
func resumeOnlyIf(verify func([]*x509.Certificate) error, c, keys *tls.Config) {
	c.WrapSession = func(cs tls.ConnectionState, session *tls.SessionState) ([]byte, error) {
		session.Extra = nil // the session hides its own copy of the chain
		for _, cert := range cs.PeerCertificates {
			session.Extra = append(session.Extra, cert.Raw)
		}
		return keys.EncryptTicket(cs, session)
	}
	c.UnwrapSession = func(ticket []byte, cs tls.ConnectionState) (*tls.SessionState, error) {
		session, err := keys.DecryptTicket(ticket, cs)
		if session == nil {
			return nil, err
		}
		if sent, err := x509.ParseCertificates(slices.Concat(session.Extra...)); err != nil || verify(sent) != nil {
			return nil, nil
		}
		return session, nil
	}
}

// Client returns a configuration for connections to host, a name or an IP address without a port. It follows reloads.
func (s *Source) Client(host string) *tls.Config {
	c := s.template.Clone()
	c.ServerName = host
	c.GetClientCertificate = func(request *tls.CertificateRequestInfo) (*tls.Certificate, error) {
		st := s.stores.Load().client
		cert := st.clientCertificate(request, time.Now())
		if cert.Leaf == nil && len(st.own) > 0 && s.settings.Role == tlsconf.Client {
			s.withheld.Do(func() { // the server's error is the same as without a key store
				s.log.Warn("sending no client certificate, because the server does not accept its CA or its key type",
					"keyStore", st.files.Keys.Location)
			})
		}
		return cert, nil
	}
	c.InsecureSkipVerify = true // VerifyConnection replaces the verification of crypto/tls
	c.VerifyConnection = func(cs tls.ConnectionState) error {
		return s.verifyPeer(context.Background(), cs.PeerCertificates, serving(cs.CipherSuite), host)
	}
	return c
}

// verifyPeer is the one check of every port and every client.
func (s *Source) verifyPeer(ctx context.Context, sent []*x509.Certificate, p purpose, host string) error {
	checkHost, key := s.settings.HostnameVerification, "hostnameVerification"
	if p.role == asClient.role {
		checkHost, key = checkHost && s.settings.ClientHostnameVerification, "clientHostnameVerification"
	}
	chains, err := s.stores.Load().of(p).trust.verify(sent, p, time.Now())
	if err == nil && checkHost {
		if err = s.verifyHostOf(ctx, sent[0], chains, host); err != nil {
			err = fmt.Errorf("%w (%s)", err, s.settings.Key(key))
		}
	}
	if err == nil {
		err = s.revocation.check(ctx, chains)
	}
	if err != nil {
		return &tls.CertificateVerificationError{UnverifiedCertificates: sent, Err: err}
	}
	s.noteUse(chains)
	return nil
}
