// SPDX-License-Identifier: Apache-2.0

package server

import (
	"context"
	"fmt"
	"io"
	"math/rand/v2"

	"paddock/internal/acl"
	"paddock/internal/ensemble"
	"paddock/internal/pipeline"
	"paddock/internal/vfs"
	"paddock/proto"
)

// The methods of this file must return before Shutdown is called.

// Authority returns what authenticates the server's clients.
func (s *Server) Authority() *acl.Authority { return s.authority }

// IsOperator reports whether ids have every permission on the root.
func (s *Server) IsOperator(ids []acl.ID) bool {
	v := s.tree.View(0)
	defer v.Close()
	if v.Nodes() == 0 { // a leader's tree has failed to load
		return false
	}
	list := v.ACL(v.Find("/"))
	// Allowed accepts any one bit of a mask (CVE-2025-58457).
	for perm := int32(1); perm <= proto.PermAll; perm <<= 1 {
		if !s.authority.Allowed(list, perm, ids) {
			return false
		}
	}
	return true
}

// Backup writes a snapshot that shows exactly one zxid, and opens it.
func (s *Server) Backup() (vfs.File, proto.Zxid, error) { return s.keeper.Backup() }

// MayRestore returns an error that wraps ensemble.ErrNotLeader if a restore must go elsewhere.
func (s *Server) MayRestore() error {
	switch h := s.Health(); {
	case s.driver == nil || h.Mode == "leader":
		return nil
	case h.Leader == 0:
		return ensemble.ErrNotLeader
	default:
		return fmt.Errorf("%w: send the snapshot to server %d, which restores all members", ensemble.ErrNotLeader, h.Leader)
	}
}

// Restore replaces the data of the server, or of the ensemble that it leads, by the snapshot in r.
// It returns the snapshot's zxid. Calls must not overlap.
func (s *Server) Restore(ctx context.Context, r io.Reader) (proto.Zxid, error) {
	if err := s.MayRestore(); err != nil {
		return 0, err
	}
	b, err := s.keeper.ReadBackup(r)
	if err != nil {
		return 0, err
	}
	defer b.Tree.Close()
	if s.driver != nil {
		return b.Zxid, s.driver.Restore(ctx, b)
	}
	return b.Zxid, s.single.Restore(b)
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
