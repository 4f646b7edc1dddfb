// SPDX-License-Identifier: Apache-2.0

package certs

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"net"
)

// AcceptsClient reports whether a handshake of Server would ask peer for a certificate and accept
// the chain sent. Another port must have seen that peer holds its key.
func (s *Source) AcceptsClient(ctx context.Context, sent []*x509.Certificate, peer net.Addr) bool {
	if len(sent) == 0 || s.template.ClientAuth == tls.NoClientCert {
		return false
	}
	options := x509.VerifyOptions{Roots: s.stores.Load().roots, Intermediates: x509.NewCertPool(),
		KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}}
	for _, cert := range sent[1:] {
		options.Intermediates.AddCert(cert)
	}
	chains, err := sent[0].Verify(options)
	return err == nil && s.verifyClient(ctx, tls.ConnectionState{PeerCertificates: sent, VerifiedChains: chains}, peer) == nil
}
