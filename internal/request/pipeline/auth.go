// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"paddock/internal/observe/usage"
	"paddock/internal/request/reply"
	"paddock/internal/security/acl"
	"paddock/jute"
	"paddock/proto"
)

// auth serves an auth packet. It reports whether the connection stays open; if not, why is the reason to log.
//
// Auth and SASL packets bypass the request queue. Their responses may overtake those of earlier requests, and only
// later requests get the new identities.
func (c *Client) auth(req *request) (ok bool, why string) {
	var a proto.Auth
	if err := jute.Unmarshal(req.body, &a); err != nil {
		return false, "auth packet cannot be read: " + err.Error()
	}
	ids, outcome := c.srv.opt.ACL.Authenticate(a.Scheme, a.Auth, c.PeerIP, c.IDs())
	if a.Scheme == acl.Ensemble && outcome != acl.Refused {
		c.srv.countEnsembleName(a.Auth, outcome == acl.Granted)
	}
	switch outcome {
	case acl.Granted:
		if tooMany(ids) {
			c.send(req, 0, proto.ErrAuthFailed, nil, c.srv.now())
			return false, c.authFailed("authentication failed: the connection's identities are too many or too long")
		}
		c.ids.Store(&ids)
		c.send(req, 0, proto.OK, nil, c.srv.now())
		return true, ""
	case acl.Refused:
		c.send(req, 0, proto.ErrAuthFailed, nil, c.srv.now())
	}
	if jute.IsNull(a.Scheme) {
		return false, c.authFailed("authentication with scheme (null) failed")
	}
	scheme, _, _ := strings.Cut(a.Scheme, ":") // a mistyped addauth sends USER:PASSWORD as the scheme
	return false, c.authFailed(fmt.Sprintf("authentication with scheme %+.64q failed", scheme))
}

func (s *shared) countEnsembleName(name []byte, granted bool) {
	switch m := &s.opt.Meters.Clients; {
	case !granted:
		m.EnsembleWrong.Add(1)
	case len(name) == 0 || !s.opt.ACL.HasEnsembleNames():
		m.EnsembleSkipped.Add(1)
	default:
		m.EnsembleRight.Add(1)
	}
}

// The digest scheme grants an identity for any credentials. These limits on one connection's identities bound the
// memory that an anonymous client can take, and the time of each ACL check.
const (
	maxIDs     = 1024
	maxIDBytes = 128 << 10
)

func tooMany(ids []acl.ID) bool {
	size := 0
	for _, id := range ids {
		size += len(id.ID)
	}
	return len(ids) > maxIDs || size > maxIDBytes
}

// sasl responds to one SASL token (docs/protocol/auth.md#sasl). Its results are those of auth.
func (c *Client) sasl(req *request) (ok bool, why string) {
	var t proto.SASLToken
	if err := jute.Unmarshal(req.body, &t); err != nil {
		return false, "sasl packet cannot be read: " + err.Error()
	}
	if t.Token == nil {
		return false, "sasl packet cannot be read: the token is null"
	}
	code := proto.OK
	challenge, err := c.saslStep(t.Token)
	if err != nil {
		code, why = c.srv.opt.SASL.Failure, c.authFailed(fmt.Sprintf("SASL authentication failed: %.300s", err))
	}
	if code == proto.OK && why != "" {
		c.srv.opt.Logger.Warn("the client stays connected because of allowSaslFailedClients", "peer", c.Peer, "why", why)
	}
	c.send(req, 0, code, reply.AppendBuffer(nil, challenge), c.srv.now())
	return code == proto.OK, why
}

// saslStep advances the connection's SASL exchange, of which it may have only one. If SASL is not configured, it
// returns neither a token nor an error, like Apache ZooKeeper.
func (c *Client) saslStep(token []byte) ([]byte, error) {
	l, opt := &c.reader.login, &c.srv.opt
	switch {
	case opt.SASL.NewServer == nil:
		return nil, nil
	case l.ended:
		return nil, errors.New("SASL authentication has already ended on this connection")
	case l.exchange == nil:
		l.exchange = opt.SASL.NewServer()
	}
	exchange := l.exchange
	challenge, err := exchange.Next(token)
	if err == nil && !exchange.Done() {
		return challenge, nil
	}
	l.exchange = nil
	l.ended = true
	if err != nil {
		return nil, err
	}
	name, err := opt.SASL.Identity(exchange.Identity())
	if err != nil {
		return nil, err
	}
	c.ids.Store(new(opt.ACL.WithSASL(name, c.IDs())))
	return challenge, nil
}

// authFailed counts the connection's first authentication failure. It returns why, or "" if that reason was already
// logged for this address, because many clients reconnect and fail in a loop.
func (c *Client) authFailed(why string) string {
	if c.reader.login.failed {
		return ""
	}
	c.reader.login.failed = true
	c.srv.counts.AuthFailed.Add(1)
	c.RecordRefusal(usage.FailedLogin, "") // omit why, which may contain a username
	if c.srv.failures.Add(c.PeerIP, why, c.srv.now()) {
		return ""
	}
	return why
}

// authDelay returns how long to wait before checking the credentials of a client whose address has failed often.
// Correct credentials wait too, or an attacker could treat any delay as a failure and skip it. A connection waits at
// most once, and never long enough to endanger its session.
func (c *Client) authDelay() time.Duration {
	if c.reader.login.delayed {
		return 0
	}
	timeout := time.Duration(c.timeoutMs) * time.Millisecond
	d := min(c.srv.failures.Delay(c.PeerIP, c.srv.now()), c.srv.opt.AuthDelayMax, timeout/4)
	c.reader.login.delayed = d > 0
	return d
}
