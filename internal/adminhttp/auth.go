// SPDX-License-Identifier: Apache-2.0

package adminhttp

import (
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"time"

	"paddock/internal/acl"
)

// authorize returns a refusal unless r has every permission on the root. After several failures
// an address waits, as on the client port. Right credentials wait too, or silence would be an answer.
func (s *Server) authorize(r *http.Request) error {
	if r.Header.Get("Authorization") == "" {
		return refusal{http.StatusUnauthorized, "Auth info is missing for the command"}
	}
	peer := acl.PeerIP(connOf(r).RemoteAddr())
	select {
	case <-time.After(min(s.failures.Delay(peer, time.Since(s.started)), s.cfg.AuthFailureMaxDelay)):
	case <-r.Context().Done():
		return refusal{status: http.StatusServiceUnavailable}
	}
	refused := refusal{http.StatusUnauthorized, "Not authenticated"}
	if ids, ok := s.authenticate(r); ok {
		if s.zk.IsOperator(ids) {
			return nil
		}
		refused = refusal{http.StatusForbidden, "Not authorized"}
	}
	if repeated := s.failures.Add(peer, "refused", time.Since(s.started)); !repeated {
		s.log.Warn("the admin server has refused a request", "peer", peer, "path", r.URL.Path, "why", refused.text)
	}
	return refused
}

// authenticate returns the identities for the header "Authorization: scheme [credentials]".
func (s *Server) authenticate(r *http.Request) (ids []acl.ID, ok bool) {
	scheme, credentials, given := strings.Cut(r.Header.Get("Authorization"), " ")
	if strings.Contains(credentials, " ") || !slices.Contains([]string{acl.Digest, acl.IP, acl.X509}, scheme) {
		return nil, false
	}
	var data []byte
	if given {
		data = []byte(credentials)
	}
	authority, address := s.zk.Authority(), s.clientIP(r)
	if scheme == acl.IP && address == "" {
		return nil, false
	}
	if state := tlsOf(r); scheme == acl.X509 && state != nil && len(state.VerifiedChains) > 0 {
		ids = authority.WithCertificate(state.PeerCertificates[0], nil)
	}
	ids, outcome := authority.Authenticate(scheme, data, address, ids)
	return ids, outcome == acl.Granted
}

// clientIP returns the client's address, or "" if a proxy has sent none that is valid. Any client
// can send X-Forwarded-For, so by default it does not count (CVE-2024-51504).
func (s *Server) clientIP(r *http.Request) string {
	forwarded := r.Header.Get("X-Forwarded-For")
	if !s.cfg.Admin.ForwardedFor || forwarded == "" {
		return acl.PeerIP(connOf(r).RemoteAddr())
	}
	first, _, _ := strings.Cut(forwarded, ",")
	addr, err := netip.ParseAddr(strings.TrimSpace(first))
	if err != nil {
		return ""
	}
	return acl.PeerIP(net.TCPAddrFromAddrPort(netip.AddrPortFrom(addr, 0)))
}
