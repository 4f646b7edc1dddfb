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
	host, _, _ := net.SplitHostPort(peer.String())
	return s.verifyPeer(ctx, sent, asClient, host) == nil
}
