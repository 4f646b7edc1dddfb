// SPDX-License-Identifier: Apache-2.0

package server

import (
	"errors"
	"fmt"
	"log/slog"
	"regexp"
	"time"

	"paddock/internal/config"
	"paddock/internal/request/conn"
	"paddock/internal/security/acl"
	"paddock/internal/security/tlsconf"
	"paddock/internal/server/admin"
)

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

// portTLS returns the TLS options of the secure port or the other one, or nil.
func (s *Server) portTLS(secure bool) *conn.TLS {
	cfg := s.cfg
	if s.credentials.clients == nil || !secure && !cfg.Secure.Unified {
		return nil
	}
	opt := &conn.TLS{Config: s.credentials.clients.Server(), Optional: !secure, MaxHandshakes: cfg.Secure.MaxHandshakes,
		Timeout: time.Duration(cfg.Number("ssl.handshakeDetectionTimeoutMillis", 0)) * time.Millisecond}
	if secure && cfg.Secure.EarlyDrop {
		opt.Serving = func() bool { return s.Health().Serving }
	}
	return opt
}

func sanRule(x config.X509) *acl.SANRule {
	if !x.FromSAN() {
		return nil
	}
	return &acl.SANRule{Type: x.SANType, Match: regexp.MustCompile(x.SANMatch),
		Extract: regexp.MustCompile(x.SANExtract), Group: x.SANGroup}
}

func (s *Server) tlsStatus() admin.TLS {
	n := &s.ports.counts
	status := admin.TLS{Addr: s.SecureClientAddr(),
		Handshakes: n.Handshakes.Load(), Failed: n.Failed.Load(), Exceeded: n.Exceeded.Load(), NotServing: n.NotServing.Load(),
		PlainLocal: n.PlainLocal.Load(), PlainRemote: n.PlainRemote.Load()}
	if s.credentials.clients != nil {
		status.ClientNotAfter, status.ClientTrustNotAfter = s.credentials.clients.NotAfter(), s.credentials.clients.TrustNotAfter()
	}
	if s.credentials.peers.certs != nil {
		status.QuorumNotAfter, status.QuorumTrustNotAfter = s.credentials.peers.certs.NotAfter(), s.credentials.peers.certs.TrustNotAfter()
	}
	return status
}
