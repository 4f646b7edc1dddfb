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

// This file applies the rules: the rate limits and connection limits of the limit.NAME settings. For a client that no
// rule can match, they cost one pointer load per request.

// RuleUsage returns the counters of the current rules.
func (s *shared) RuleUsage() []usage.RuleCounts { return s.admission.rules.Usage() }

// LooksMistyped reports whether a rule is probably mistyped: it names a znode that does not exist, or an identity that
// no connection to this server has. A rule that allows no connections is expected to match none.
func (s *shared) LooksMistyped(rule limit.Rule) bool {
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

// checkConnectionRules returns why a connection limit refuses a handshake, or "".
func (p *Pipeline) checkConnectionRules(c *Client) (why string) {
	ids := c.IDs()
	if p.opt.ACL.HasSuperLogin() { // the client may still authenticate as the super user, who is exempt
		ids = nil
	}
	// If evict has rejected this session before, the limit applies again without waiting for the client to
	// authenticate.
	var earlierRefusal limiter.Refusal
	if s := p.sessions.Get(c.connectRequest.SessionID); s != nil {
		earlierRefusal, _ = s.Refused.Load().(limiter.Refusal)
	}
	refusal := p.admission.rules.Screen(c.connectRequest.SessionID, ids, earlierRefusal)
	if !refusal.Refuses() {
		return ""
	}
	p.admission.rules.CountRefusal(refusal)
	c.RecordRefusal(usage.ConnectionLimit, "limit."+refusal.Rule)
	return whyOverLimit(refusal)
}

func whyOverLimit(r limiter.Refusal) string { return "limit." + r.Rule + " allows no more connections" }

// evict disconnects a client that exceeds a connection limit, and records the refusal in its session. A handshake
// renews the session before the client authenticates, so without that record a rejected client could keep its locks by
// reconnecting.
func (c *Client) evict(r limiter.Refusal) {
	c.session.Refused.Store(r)
	c.srv.admission.rules.CountRefusal(r)
	c.RecordRefusal(usage.ConnectionLimit, "limit."+r.Rule)
	c.revoked.Store(true)
	c.link.Hangup(whyOverLimit(r))
}

// endUnusedSession closes the session of a connection that a limit rejected before its first request. A client gets a
// session before it authenticates, so its retries could otherwise fill the memory with sessions. While memory is
// plentiful the session stays, so that the client can retry with it.
func (p *Pipeline) endUnusedSession(c *Client) {
	m := c.admission.rules.Match()
	refused := m != nil && m.Refusal.Refuses()
	unused := c.connectRequest.SessionID == 0 && !c.admission.admitted.Load() && c.session.Owner() == c
	memoryIsTight := p.memory.Policy().Crowded(p.memory.Use())
	if !refused || !unused || !memoryIsTight || p.loading.Load() {
		return
	}
	v := p.tree.View(c.number)
	holdsLocks := v.NumEphemerals(c.session.ID()) > 0 // created through a server that lacks the rule
	v.Close()
	if !holdsLocks {
		p.End(c.session.ID())
	}
}

// newTicket returns the ticket with which req waits for the matching rate limits, or nil if none applies.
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

// onlyDeletes reports whether req can only delete znodes. A multi may also contain checks.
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
