// SPDX-License-Identifier: Apache-2.0

package server

import (
	"paddock/internal/request/conn"
	"paddock/internal/server/admin"
)

// portTLS returns the TLS options of the secure port or the other one, or nil.
func (s *Server) portTLS(secure bool) *conn.TLS {
	cfg := s.cfg
	if s.credentials.Clients == nil || !secure && !cfg.Secure.Unified {
		return nil
	}
	opt := &conn.TLS{Config: s.credentials.Clients.Server(), Optional: !secure, MaxHandshakes: cfg.Secure.MaxHandshakes,
		Timeout: cfg.Secure.HandshakeTimeout}
	if secure && cfg.Secure.EarlyDrop {
		opt.Serving = func() bool { return s.Health().Serving }
	}
	return opt
}

func (s *Server) tlsStatus() admin.TLS {
	n := &s.ports.counts
	status := admin.TLS{Addr: s.SecureClientAddr(),
		Handshakes: n.Handshakes.Load(), Failed: n.Failed.Load(), Exceeded: n.Exceeded.Load(), NotServing: n.NotServing.Load(),
		PlainLocal: n.PlainLocal.Load(), PlainRemote: n.PlainRemote.Load()}
	if s.credentials.Clients != nil {
		status.ClientNotAfter, status.ClientTrustNotAfter = s.credentials.Clients.NotAfter(), s.credentials.Clients.TrustNotAfter()
	}
	if s.credentials.Members.Certs != nil {
		status.QuorumNotAfter, status.QuorumTrustNotAfter = s.credentials.Members.Certs.NotAfter(), s.credentials.Members.Certs.TrustNotAfter()
		status.QuorumSelfTest = s.credentials.Members.Certs.SelfTestResult()
	}
	return status
}
