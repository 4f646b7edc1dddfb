// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"paddock/internal/data/session"
	"paddock/internal/security/acl"
	"paddock/proto"
)

// newSessionID returns an unused id for the session of c. Ids from an earlier run can recur if the clock was set back.
func (p *Pipeline) newSessionID(c *Client) int64 {
	for {
		if id := p.nextSessionID(c); p.sessions.Get(id) == nil {
			return id
		}
	}
}

// nextSessionID binds the id to the client's certificate while acl.subtrees isolates applications.
func (p *Pipeline) nextSessionID(c *Client) int64 {
	if identity := c.certificateIdentity(); identity != "" && p.opt.ACL.Isolates() {
		return session.BoundID(p.opt.ServerID, p.nextBound.Add(1), identity)
	}
	return p.nextSession.Add(1) - 1
}

// mayResume reports whether c has the certificate identity to which the session that it asks for is bound, if any.
func (p *Pipeline) mayResume(c *Client) bool {
	return !p.opt.ACL.Isolates() || session.MayResume(c.connectRequest.SessionID, c.certificateIdentity())
}

// refuseOtherIdentity sends "expired" only if the session has ended, and returns the reason for the log. The owner of
// a live session would give it up, although another member may ask for its certificate and accept it.
// canServe must have passed, so that this server knows every session in which the client has seen a response.
func (p *Pipeline) refuseOtherIdentity(c *Client) (why string) {
	id := c.connectRequest.SessionID
	if p.sessions.Get(id) == nil {
		c.sendExpired()
	}
	return "asked for session " + proto.SessionID(id).String() + ", which is bound to another certificate identity"
}

// certificateIdentity returns the client's identity in the x509 scheme, or "".
func (c *Client) certificateIdentity() string {
	for _, id := range c.IDs() {
		if id.Scheme == acl.X509 {
			return id.ID
		}
	}
	return ""
}
