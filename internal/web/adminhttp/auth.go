// SPDX-License-Identifier: Apache-2.0

package adminhttp

import (
	"crypto/x509"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"time"

	"paddock/internal/security/acl"
	"paddock/internal/security/owner"
	"paddock/internal/server/access"
	"paddock/internal/web/httpport"
)

// authorize returns the caller of r, or a refusal if it lacks what the route needs.
func (s *Server) authorize(r *http.Request, need access.Need) (access.Caller, error) {
	if s.zk.Access().IsPublic(need) {
		return access.Caller{}, nil
	}
	// The owner does not wait, or any user of the host could slow it down with wrong passwords.
	if s.owners.Verify(r.Header.Get(owner.Header), httpport.Conn(r)) {
		c := s.identify(r)
		c.Owner = true
		return c, nil
	}
	if err := s.delay(r); err != nil {
		return access.Caller{}, err
	}
	c := s.identify(r)
	err := s.zk.Access().Check(c, need)
	switch {
	case err == nil && (c.Claimed != nil || need == access.Names || need == access.Admission):
		return c, nil
	case r.Header.Get("Authorization") == "" && err == access.ErrOperatorsOnly:
		return c, refusal{http.StatusUnauthorized, err.Error()}
	case r.Header.Get("Authorization") == "":
		return c, refusal{http.StatusUnauthorized, "Auth info is missing for the command"}
	case c.Claimed == nil:
		return c, s.refuse(r, refusal{http.StatusUnauthorized, "Not authenticated"})
	}
	return c, s.forbid(r, err)
}

func peerOf(r *http.Request) string { return acl.PeerIP(httpport.Conn(r).RemoteAddr()) }

// delay makes credentials wait after several failures from their address, as on the client port.
// Right ones wait too, or silence would be an answer.
func (s *Server) delay(r *http.Request) error {
	wait := min(s.failures.Delay(peerOf(r), time.Since(s.started)), s.cfg.AuthFailureMaxDelay)
	if wait == 0 || r.Header.Get("Authorization") == "" {
		return nil
	}
	select {
	case <-time.After(wait):
		return nil
	case <-r.Context().Done():
		return refusal{status: http.StatusServiceUnavailable}
	}
}

// forbid records a refusal of the rule, and returns it as the client gets it.
func (s *Server) forbid(r *http.Request, why error) error {
	return s.refuse(r, refusal{http.StatusForbidden, why.Error()})
}

func (s *Server) refuse(r *http.Request, refused refusal) error {
	if repeated := s.failures.Add(peerOf(r), "refused", time.Since(s.started)); !repeated {
		s.log.Warn("the admin server has refused a request", "peer", peerOf(r), "path", r.URL.Path, "why", refused.text)
	}
	return refused
}

// identify returns who has sent r. Its Claimed is nil unless the header
// "Authorization: scheme [credentials]" gives an identity.
func (s *Server) identify(r *http.Request) (c access.Caller) {
	var chain []*x509.Certificate
	if state := tlsOf(r); state != nil {
		chain = state.PeerCertificates // the handshake has verified any that it asked for
	}
	authority, address := s.zk.Authority(), s.clientIP(r)
	if c.Client, c.Connects = s.zk.AsClient(r.Context(), chain, httpport.Conn(r).RemoteAddr()); address != "" {
		c.Client = append(c.Client, acl.ID{Scheme: acl.IP, ID: address})
	}
	scheme, credentials, ok := parseAuthorization(r.Header.Get("Authorization"))
	if !ok || scheme == acl.IP && address == "" {
		return c
	}
	var ids []acl.ID
	if scheme == acl.X509 && len(chain) > 0 {
		ids = s.certificateIDs(r, chain)
	}
	if ids, outcome := authority.Authenticate(scheme, credentials, address, ids); outcome == acl.Granted {
		c.Claimed = ids
	}
	if scheme == acl.Digest {
		c.Client = append(c.Client, c.Claimed...)
	}
	return c
}

// certificateIDs returns the identities of an x509 login, or nil if the certificate is rejected.
func (s *Server) certificateIDs(r *http.Request, chain []*x509.Certificate) []acl.ID {
	stores, peer := s.zk.Credentials(), httpport.Conn(r).RemoteAddr()
	if !stores.Admin.Certs.AcceptsClient(r.Context(), chain, peer) { // a keep-alive connection can outlast a revocation
		return nil
	}
	ids := s.zk.Authority().WithCertificate(chain[0], nil)
	listed := slices.ContainsFunc(ids, func(id acl.ID) bool { return slices.Contains(s.cfg.Admin.Operators, id) })
	if listed || (stores.Logins != nil && stores.Logins.AcceptsClient(r.Context(), chain, peer)) {
		return ids
	}
	return nil
}

func parseAuthorization(header string) (scheme string, credentials []byte, ok bool) {
	scheme, text, given := strings.Cut(header, " ")
	if given {
		credentials = []byte(text)
	}
	return scheme, credentials, !strings.Contains(text, " ") && slices.Contains([]string{acl.Digest, acl.IP, acl.X509}, scheme)
}

// clientIP returns the client's address, or "" if a proxy has sent none that is valid. Any client
// can send X-Forwarded-For, so by default it does not count (CVE-2024-51504).
func (s *Server) clientIP(r *http.Request) string {
	forwarded := strings.Join(r.Header.Values("X-Forwarded-For"), ",")
	if !s.cfg.Admin.ForwardedFor || forwarded == "" {
		return peerOf(r)
	}
	return lastAddress(forwarded)
}

// lastAddress returns the last address of a list, or "". A proxy adds that one. Those before it
// are the client's own claim.
func lastAddress(list string) string {
	addr, err := netip.ParseAddr(strings.TrimSpace(list[strings.LastIndexByte(list, ',')+1:]))
	if err != nil {
		return ""
	}
	return acl.PeerIP(net.TCPAddrFromAddrPort(netip.AddrPortFrom(addr, 0)))
}
