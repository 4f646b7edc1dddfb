// SPDX-License-Identifier: Apache-2.0

package server

import (
	"context"
	"crypto/x509"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"strings"
	"time"

	"paddock/internal/consensus/quorum"
	"paddock/internal/data/storage"
	"paddock/internal/data/tree"
	"paddock/internal/request/pipeline"
	"paddock/internal/security/acl"
	"paddock/internal/server/access"
	"paddock/internal/server/ensemble"
	"paddock/internal/sys/memlimit"
	"paddock/internal/sys/vfs"
	"paddock/proto"
)

// The methods of this file must return before Shutdown is called.

// Authority returns what authenticates the server's clients.
func (s *Server) Authority() *acl.Authority { return s.credentials.Authority }

// Access returns the rule for requests that do not come through a client port.
func (s *Server) Access() access.Rule {
	return access.Rule{Authority: s.credentials.Authority, Tree: s.tree, Operators: s.cfg.Admin.Operators,
		OperatorsOnly: s.cfg.Admin.OperatorsOnly}
}

// AsClient reports whether a client port would accept a connection from peer, and returns the
// identities that its certificate would get there. chain is empty, or peer has proved that it holds the key.
func (s *Server) AsClient(ctx context.Context, chain []*x509.Certificate, peer net.Addr) (ids []acl.ID, connects bool) {
	speaksTLS := s.SecureClientAddr() != nil || s.cfg.Secure.Unified
	if speaksTLS && s.credentials.Clients != nil && s.credentials.Clients.AcceptsClient(ctx, chain, peer) {
		return s.credentials.Authority.WithCertificate(chain[0], nil), true
	}
	optional := strings.EqualFold(s.cfg.TLS.ClientAuth, "want") || strings.EqualFold(s.cfg.TLS.ClientAuth, "none")
	return nil, s.ClientAddr() != nil || s.SecureClientAddr() != nil && optional
}

// Backup writes a snapshot that shows exactly one zxid, and opens it. It also returns the ACLs in it.
func (s *Server) Backup() (vfs.File, proto.Zxid, []tree.SnapshotACL, error) {
	return s.snapshotter.Backup()
}

// MayRestore returns an error that wraps ensemble.ErrNotLeader if a restore must go elsewhere.
func (s *Server) MayRestore() error {
	switch h := s.Health(); {
	case s.driver == nil || h.Mode == "leader":
		return nil
	case h.Leader == 0:
		return ensemble.ErrNotLeader
	default:
		return fmt.Errorf("%w: send the snapshot to server %d, the leader, which restores the data on all members",
			ensemble.ErrNotLeader, h.Leader)
	}
}

// Restore replaces the data of the server, or of the ensemble that it leads, by the snapshot in r.
// It returns the snapshot's zxid. An error of confirm, which runs when r is read, cancels the restore.
// Calls must not overlap.
func (s *Server) Restore(ctx context.Context, r io.Reader, confirm func(configACL []proto.ACL) error) (proto.Zxid, error) {
	if err := s.MayRestore(); err != nil {
		return 0, err
	}
	b, err := s.snapshotter.ReadBackup(r, memlimit.Available())
	if err != nil {
		return 0, err
	}
	if err := confirm(b.ConfigACL); err != nil {
		b.Close()
		return 0, err
	}
	if s.driver != nil {
		return b.Zxid, s.driver.Restore(ctx, b)
	}
	return b.Zxid, s.single.Restore(b)
}

// KeptSince returns the --from value for the data that a restore has replaced since began, or "" if none was kept.
func (s *Server) KeptSince(began time.Time) string {
	for _, k := range s.store.Kept() {
		if k.Why == storage.WhyRestored && !k.Time.Before(began) {
			return k.Source()
		}
	}
	return ""
}

// KeepMembers is ensemble.Driver.KeepMembers.
func (s *Server) KeepMembers(ctx context.Context, k ensemble.Keep) (before, after *quorum.Config, err error) {
	if s.driver == nil {
		return nil, nil, fmt.Errorf("%w: this server is standalone", ensemble.ErrMembersStay)
	}
	return s.driver.KeepMembers(ctx, k)
}

// HandOverTo makes the member sid the next leader. Only the leader can do that.
func (s *Server) HandOverTo(ctx context.Context, sid int64) (ensemble.Handed, error) {
	if s.driver == nil {
		return ensemble.Handed{}, fmt.Errorf("%w: this server is standalone", ensemble.ErrNotHanded)
	}
	return s.driver.HandOverTo(ctx, sid)
}

// Shed closes a random share of the clients' connections and returns how many. Their sessions stay.
func (s *Server) Shed(percent int) int {
	var all []*pipeline.Client
	s.ports.each(func(c *pipeline.Client) { all = append(all, c) })
	n := (len(all)*percent + 50) / 100
	for _, i := range rand.Perm(len(all))[:n] {
		all[i].Disconnect()
	}
	return n
}
