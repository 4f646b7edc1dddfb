// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"paddock/internal/data/session"
	"paddock/internal/data/tree"
	"paddock/internal/observe/audit"
	"paddock/internal/observe/logging"
	"paddock/internal/security/acl"
	"paddock/proto"
)

// This file explains each expiry in the log (docs/operate/troubleshooting.md#sessionexpired-session-expired). The
// leader decides it, but only the server that had the connection knows what happened to the client.

// expiryLines bounds the lines per second, which then take a tenth of the log's buffer.
const expiryLines = 100

// expiryLog keeps a mass expiry from flooding the log.
type expiryLog struct {
	limiter logging.Limiter
	leftOut atomic.Int64 // since the last call of logLeftOutExpiries
}

// A contact is what this server knows of a session's last connection to it. It is immutable.
type contact struct {
	peer    string
	ids     []acl.ID
	timeout time.Duration
	heard   time.Duration
	socket  string
}

// The states of a socket.
const (
	socketOpen        = "open"             // and the client's host responds to probes, as far as the system tells
	socketUnreachable = "unreachable"      // open, but the host does not
	socketUnread      = "unread"           // open, with input that this server has failed to read in time
	socketClosed      = "closed-by-client" // or by its host, or reset on the way
	socketDropped     = "closed-by-server"
)

func (c *Client) contact(socket string) *contact {
	return &contact{c.Peer, c.IDs(), c.timeout(), time.Duration(c.heard.Load()), socket}
}

// probePeriod is the time between the TCP keepalive probes of a silent client. Systems count it in seconds.
func (c *Client) probePeriod() time.Duration { return max(time.Second, c.timeout()/8) }

// probeSilentClients begins to probe the hosts of the clients that have missed a ping. By the time of an expiry, that
// tells a paused process from a cut network.
func (p *Pipeline) probeSilentClients() {
	var silent []*Client
	now := p.now()
	p.clients.each(func(c *Client) {
		if now-time.Duration(c.heard.Load()) > c.timeout()/2 {
			silent = append(silent, c)
		}
	})
	for _, c := range silent {
		c.link.Silence(c.probePeriod()) // its first call turns the probes on
	}
}

// openContact describes a connection that is still open.
func (c *Client) openContact() *contact {
	socket := c.link.Socket()
	ignoredFor := c.srv.now() - socket.SinceInput - time.Duration(c.heard.Load())
	switch {
	case ignoredFor > c.timeout()/2 && socket.WindowOpen: // without a window, the server waits for the client to read
		return c.contact(socketUnread)
	case socket.Unanswered && c.link.Silence(c.probePeriod()) > c.probePeriod()*5/2:
		return c.contact(socketUnreachable)
	}
	return c.contact(socketOpen)
}

// keepContact leaves the facts of a connection that has closed with its session, unless a later one has the session.
func (c *Client) keepContact() {
	if c.session.Owner() != c || c.session.Contact() != nil { // see learner.expire
		return
	}
	if c.revoked.Load() || c.reader.gone || c.disconnected.Load() {
		c.session.SetContact(c.contact(socketDropped))
	} else {
		c.session.SetContact(c.contact(socketClosed))
	}
}

// lastContact returns nil if this server has not served the session, or knows that another one has since.
func (p *Pipeline) lastContact(s *session.Session) *contact {
	if last, ok := s.Contact().(*contact); ok {
		if _, elsewhere := s.Server(); elsewhere && p.hasOutlived(last) { // it moved under an earlier leader
			return nil
		}
		return last
	}
	if c, ok := s.Owner().(*Client); ok {
		return c.openContact()
	}
	return nil
}

// hasOutlived reports whether a session would have expired by now if it had not moved to another server. A learner
// gets no other sign of that from a session that only reads. A new term restarts every timeout.
func (p *Pipeline) hasOutlived(last *contact) bool {
	since := max(last.heard, time.Duration(p.termStart.Load()))
	return p.now()-since > last.timeout+3*p.opt.Tick
}

// logExpiryOfOwnClient writes a learner's line, before it applies the leader's closeSession t to v.
func (p *Pipeline) logExpiryOfOwnClient(v tree.View, t *proto.Txn) {
	s := p.sessions.Get(t.Session)
	if s == nil {
		return
	}
	if last := p.lastContact(s); last != nil && !p.hasOutlived(last) && p.mayLogExpiry() {
		p.opt.Logger.Info("session expired", p.describeExpiry(v, s, last)...)
	}
}

func (p *Pipeline) mayLogExpiry() bool {
	_, ok := p.expiries.limiter.Allow(p.opt.Scheduler.Now(), expiryLines)
	if !ok {
		p.expiries.leftOut.Add(1)
	}
	return ok
}

// describeExpiry returns the attributes of the line. Without a contact, they name the server that had it.
func (p *Pipeline) describeExpiry(v tree.View, s *session.Session, last *contact) []any {
	fields := []any{"session", proto.SessionID(s.ID())}
	if last == nil {
		fields = append(fields, "timeout", time.Duration(s.Timeout())*time.Millisecond)
		if sid, known := s.Server(); known {
			fields = append(fields, "server", sid)
		} else { // no server has reported it to this leader
			fields = append(fields, "server", "unknown", "opened_on", byte(s.ID()>>56))
		}
	} else {
		_, user, _ := strings.Cut(audit.Describe(p.opt.ACL.PublicNames(last.ids)), " ") // as in paddock history
		fields = append(fields, "timeout", last.timeout, "user", user,
			"address", last.peer, "silent", (p.now() - last.heard).Round(time.Millisecond), "socket", last.socket)
	}
	paths := v.Ephemerals(s.ID())
	fields = append(fields, "ephemerals", len(paths))
	if len(paths) > 0 {
		fields = append(fields, "first", slices.Min(paths))
	}
	return fields
}

// logLeftOutExpiries counts the expiries that have got no line.
func (p *Pipeline) logLeftOutExpiries() {
	if n := p.expiries.leftOut.Swap(0); n > 0 {
		p.opt.Logger.Warn("more sessions expired than the log can list", "sessions", n)
	}
}
