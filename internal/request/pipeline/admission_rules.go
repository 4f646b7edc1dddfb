// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"slices"

	"paddock/internal/config/limit"
	"paddock/internal/observe/usage"
	"paddock/internal/request/limiter"
	"paddock/internal/request/prepare"
	"paddock/jute"
	"paddock/proto"
)

// This file applies the rules of the keys limit.NAME. A client that no rule can match pays only
// for loading a nil pointer.

// RuleUsage returns the counts of the rules in force.
func (s *shared) RuleUsage() []usage.RuleCounts { return s.admission.rules.Usage() }

// Unmatched reports whether a rule in force names a znode that does not exist, or an identity that no
// connection of this server has. A rule that shuts its identity out is meant to have no connections.
func (s *shared) Unmatched(rule limit.Rule) bool {
	if rule.Who.Scheme != limit.Path {
		identified := func(c *Client) bool { return rule.Identifies(c.IDs()) }
		return rule.Connections != 0 && !slices.ContainsFunc(s.clients.all(), identified)
	}
	if s.loading.Load() {
		return false
	}
	v := s.tree.View(0)
	defer v.Close()
	return v.Find(rule.Who.ID) == 0
}

// checkConnectionRules returns why a rule refuses a handshake, or "".
func (p *Pipeline) checkConnectionRules(c *Client) (why string) {
	ids := c.IDs()
	if p.opt.ACL.HasSuperLogin() { // any client may still prove to be the super user
		ids = nil
	}
	var earlier limiter.Refusal
	if s := p.sessions.Get(c.connectRequest.SessionID); s != nil {
		earlier, _ = s.Refused.Load().(limiter.Refusal)
	}
	refusal := p.admission.rules.Screen(c.connectRequest.SessionID, ids, earlier)
	if !refusal.Refuses() {
		return ""
	}
	p.admission.rules.CountRefusal(refusal)
	c.RecordRefusal(usage.ConnectionLimit, "limit."+refusal.Rule)
	return whyOverLimit(refusal)
}

func whyOverLimit(r limiter.Refusal) string { return "limit." + r.Rule + " allows no more connections" }

// evict disconnects a client for which a rule has no place. Its session remembers that. A handshake
// renews a session before the client says who it is, so a client that is shut out would otherwise
// keep its locks for as long as it reconnects.
func (c *Client) evict(r limiter.Refusal) {
	c.session.Refused.Store(r)
	c.srv.admission.rules.CountRefusal(r)
	c.RecordRefusal(usage.ConnectionLimit, "limit."+r.Rule)
	c.revoked.Store(true)
	c.link.Hangup(whyOverLimit(r))
}

// endUnusedSession ends the session that a closed connection has opened, if a rule has refused the client before its
// first request. A client gets its session before it says who it is, so its attempts could otherwise use up all
// sessions. While there are enough, the session stays, so that its client can try again.
func (p *Pipeline) endUnusedSession(c *Client) {
	m := c.admission.rules.Match()
	refused := m != nil && m.Refusal.Refuses()
	unused := c.connectRequest.SessionID == 0 && !c.admission.admitted.Load() && c.session.Owner() == c
	crowded := p.memory.Policy().Crowded(p.memory.Use())
	if !refused || !unused || !crowded || p.loading.Load() {
		return
	}
	v := p.tree.View(c.number)
	holdsLocks := v.NumEphemerals(c.session.ID()) > 0 // through a member that lacks the rule
	v.Close()
	if !holdsLocks {
		p.End(c.session.ID())
	}
}

// newTicket returns the ticket with which a request passes the rates of the rules, or nil if none applies.
func (req *request) newTicket(m *limiter.Match, maxRecord int) *limiter.Ticket {
	kind := req.operation.kind
	if m == nil || kind == kindPing || kind == kindSetWatches || kind == kindUnknown {
		return nil
	}
	return m.Ticket(limiter.Request{
		Paths:   req.appendPaths(make([]string, 0, 8), maxRecord),
		Write:   kind == kindWrite,
		Deletes: req.onlyDeletes(maxRecord),
		Bytes:   4 + headerLen + len(req.body),
	})
}

// onlyDeletes reports whether a request deletes znodes or fails. A multi may also have checks.
func (req *request) onlyDeletes(maxRecord int) bool {
	isDelete := func(op proto.OpCode) bool { return op == proto.OpDelete || op == proto.OpRemoveRecursive }
	if req.op != proto.OpMulti {
		return isDelete(req.op)
	}
	var deletes, others bool
	d := jute.AliasDecoder(req.body)
	d.Limit(maxRecord)
	eachStep(&d, false, lookupKeeper, func(_ *operation, s *prepare.Step) {
		if isDelete(s.Op) {
			deletes = true
		} else if s.Op != proto.OpCheck {
			others = true
		}
	})
	return deletes && !others
}
