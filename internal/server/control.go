// SPDX-License-Identifier: Apache-2.0

package server

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"paddock/internal/config"
	"paddock/internal/request/pipeline"
	"paddock/proto"
)

// The methods of this file must return before Shutdown is called.

// The errors for what this server does not have. Another member may have it.
var (
	ErrNoSession    = errors.New("this server knows no such session")
	ErrNoConnection = errors.New("this server has no such connection")
)

// Ephemerals returns how many ephemeral znodes a session has.
func (s *Server) Ephemerals(id proto.SessionID) (int, error) {
	if s.pipe.Sessions().Get(int64(id)) == nil {
		return 0, ErrNoSession
	}
	v := s.tree.View(0)
	defer v.Close()
	return v.NumEphemerals(int64(id)), nil
}

// EphemeralPaths returns the first paths of a session's ephemeral znodes, in the order of their names.
func (s *Server) EphemeralPaths(id proto.SessionID, limit int) []string {
	first := []string{}
	s.tree.EachEphemeral(int64(id), func(paths []string) {
		first = append(first, paths...)
		slices.Sort(first)
		first = slices.Compact(first)
		first = first[:min(len(first), limit)]
	})
	return first
}

// EndSession ends a session of any member, or a local session of this one. It returns when this
// server has deleted the ephemeral znodes, and says how many the session had.
func (s *Server) EndSession(ctx context.Context, id proto.SessionID) (ephemerals int, err error) {
	if ephemerals, err = s.Ephemerals(id); err != nil {
		return 0, err
	}
	const look, repeat = 5 * time.Millisecond, time.Second
	for asked := (time.Time{}); s.pipe.Sessions().Get(int64(id)) != nil; {
		if time.Since(asked) > repeat {
			asked = time.Now()
			s.pipe.End(int64(id))
		}
		select {
		case <-time.After(look):
		case <-ctx.Done():
			return 0, fmt.Errorf("no leader has confirmed that the session is closed; "+
				"it may still be closed later: %w", ctx.Err())
		}
	}
	return ephemerals, nil
}

// CloseConnection closes the connection that has the session id, or that comes from peer. A learner's link
// counts too. It returns the address and the session, which stays; that is 0 if there is none.
func (s *Server) CloseConnection(id proto.SessionID, peer netip.AddrPort) (addr string, session proto.SessionID, err error) {
	isPeer := func(addr string) bool {
		a, err := netip.ParseAddrPort(addr)
		return err == nil && a.Addr().Unmap() == peer.Addr().Unmap() && a.Port() == peer.Port()
	}
	s.ports.each(func(c *pipeline.Client) {
		var own proto.SessionID
		if s := c.Session(); s != nil {
			own = proto.SessionID(s.ID())
		}
		if id != 0 && own == id || isPeer(c.Peer) {
			addr, session = c.Peer, own
			c.Disconnect()
		}
	})
	if addr == "" && s.driver != nil {
		addr = s.driver.CutLearner(isPeer)
	}
	if addr == "" {
		return "", 0, ErrNoConnection
	}
	return addr, session, nil
}

// inForce holds the configuration with the changes since the start.
type inForce struct {
	mu      sync.Mutex // orders the changes
	current atomic.Pointer[config.Config]
}

// InForce returns the configuration with all changes.
func (s *Server) InForce() *config.Config { return s.inForce.current.Load() }

// Change puts other values into force, as config.Changed takes them. Connections that exist stay,
// and keep their timeouts.
func (s *Server) Change(values map[string]*string, origin config.Origin) (before, after *config.Config, err error) {
	s.inForce.mu.Lock()
	defer s.inForce.mu.Unlock()
	before = s.InForce()
	if after, err = before.Changed(values, origin); err != nil {
		return nil, nil, err
	}
	if !slices.Equal(before.ACLSubtrees, after.ACLSubtrees) {
		s.recordSubtrees(after.ACLSubtrees)
	}
	s.Authority().SetSubtrees(after.ACLSubtrees)
	s.pipe.SetLimits(pipelineOptions(after, s.log, s.Authority()))
	for _, p := range s.ports.all() {
		p.SetLimits(after.MaxClientCnxns, after.MaxCnxns, after.SessionlessTimeout)
	}
	s.inForce.current.Store(after)
	s.memory.updatePolicy()
	return before, after, nil
}

// recordSubtrees records the configured acl.subtrees, and the entries that a change adds to it.
// A failure is no reason to serve without the list, or not at all.
func (s *Server) recordSubtrees(changed []string) {
	entries := slices.Concat(s.cfg.ACLSubtrees, changed)
	slices.Sort(entries)
	if err := s.store.RecordSubtrees(slices.Compact(entries)); err != nil {
		s.log.Warn("cannot record acl.subtrees, so backups and the next start will assume its earlier value", "err", err)
	}
}

// UnmatchedRules returns the keys of the rules that match nothing at this server now.
func (s *Server) UnmatchedRules() (keys []string) {
	for _, rule := range s.InForce().Limits {
		if s.pipe.LooksMistyped(rule) {
			keys = append(keys, config.LimitPrefix+rule.Name)
		}
	}
	return keys
}
