// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"fmt"

	"paddock/internal/acl"
	"paddock/internal/reply"
	"paddock/jute"
	"paddock/proto"
)

// Packets that authenticate are handled as soon as they are read. Their replies may
// overtake those of earlier requests, and only later requests have the new identities.
// Both functions return why the connection must end, or "".

func (c *Client) auth(q *call) (why string) {
	var a proto.Auth
	if err := jute.Unmarshal(q.body, &a); err != nil {
		return "auth packet cannot be read: " + err.Error()
	}
	switch ids, outcome := c.srv.opt.ACL.Authenticate(a.Scheme, a.Auth, c.PeerIP, c.IDs()); outcome {
	case acl.Granted:
		c.ids.Store(&ids)
		c.send(q, 0, proto.OK, nil, c.srv.now())
		return ""
	case acl.Refused:
		c.send(q, 0, proto.ErrAuthFailed, nil, c.srv.now())
	}
	c.srv.counts.AuthFailed.Add(1)
	if jute.IsNull(a.Scheme) {
		return "authentication with scheme (null) failed"
	}
	return fmt.Sprintf("authentication with scheme %+.64q failed", a.Scheme)
}

// sasl answers as Apache's server does without SASL: with a null token and no error.
func (c *Client) sasl(q *call) (why string) {
	var t proto.SASLToken
	if err := jute.Unmarshal(q.body, &t); err != nil {
		return "sasl packet cannot be read: " + err.Error()
	}
	if t.Token == nil {
		return "sasl packet cannot be read: the token is null"
	}
	c.send(q, 0, proto.OK, reply.AppendBuffer(nil, nil), c.srv.now())
	return ""
}
