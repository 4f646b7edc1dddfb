// SPDX-License-Identifier: Apache-2.0

package zk

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"paddock/proto"
)

// auth is a credential. The client sends it on every connection.
type auth struct {
	scheme string
	data   []byte
	done   chan struct{} // closed when a server has answered
	err    error
}

func newAuth(scheme string, data []byte) *auth {
	return &auth{scheme: scheme, data: append([]byte{}, data...), done: make(chan struct{})}
}

func (a *auth) request() *request {
	r := newRequest(proto.OpAuth, &proto.Auth{Scheme: a.scheme, Auth: a.data})
	r.auth = a
	return r
}

// settle wakes AddAuth with the result err. The caller must hold Client.mu.
func (a *auth) settle(err error) {
	select {
	case <-a.done:
	default:
		a.err = err
		close(a.done)
	}
}

type digest struct{ user, password string }

// WithDigest adds a credential for the "digest" scheme, as [Client.AddAuth] does. The
// client sends it before the first request on every connection. Repeat the option to add
// several credentials. [Connect] fails if user contains a colon.
func WithDigest(user, password string) Option {
	return func(o *options) { o.digests = append(o.digests, digest{user, password}) }
}

// firstAuths returns the credentials of the options.
func (o *options) firstAuths() (auths []*auth, err error) {
	for _, d := range o.digests {
		if strings.Contains(d.user, ":") { // the message must not show it: it may hold the password
			return nil, errors.New("zk: the user of WithDigest has a colon")
		}
		auths = append(auths, newAuth("digest", []byte(d.user+":"+d.password)))
	}
	return auths, nil
}

// AddAuth sends a credential and blocks until the server replies or ctx is done. The
// client sends the credential even if ctx is done first, and sends it again after each
// reconnect. For the "digest" scheme, data is "user:password".
//
// If a server rejects the credential, the client stops with [ErrAuthFailed]. A wrong
// digest password is not rejected; it just grants no access.
func (c *Client) AddAuth(ctx context.Context, scheme string, data []byte) error {
	a := newAuth(scheme, data)
	c.mu.Lock()
	err := c.stopped()
	if err == nil {
		c.auths = append(c.auths, a)
		if c.state.connected() {
			c.sendFirst(a.request())
		}
	}
	c.mu.Unlock()
	if err != nil {
		return fail(proto.OpAuth, "", err)
	}
	select {
	case <-a.done:
	case <-ctx.Done():
		return fail(proto.OpAuth, "", c.because(ctx.Err()))
	}
	if a.err != nil {
		return fail(proto.OpAuth, "", a.err)
	}
	return nil
}

// authAnswered handles the reply to the oldest unanswered credential. The caller
// must hold c.mu.
func (c *Client) authAnswered(code proto.Code) error {
	if len(c.authSent) == 0 {
		return &errProtocol{"unexpected auth reply: no auth request is pending"}
	}
	a := c.authSent[0]
	c.authSent = c.authSent[1:]
	if code != proto.OK {
		return fmt.Errorf("%w: scheme %q (%v)", ErrAuthFailed, a.scheme, code)
	}
	a.settle(nil)
	same := func(other *auth) bool { return other.scheme == a.scheme && bytes.Equal(other.data, a.data) }
	if i := slices.IndexFunc(c.auths, same); i >= 0 && c.auths[i] != a { // an earlier duplicate
		c.auths = slices.Concat(c.auths[:i], c.auths[i+1:])
	}
	return nil
}
