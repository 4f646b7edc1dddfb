// SPDX-License-Identifier: Apache-2.0

package zk

import (
	"context"
	"fmt"
	"net"

	"paddock/internal/security/sasl"
	"paddock/jute"
	"paddock/proto"
)

// A Mechanism prepares one SASL authentication with server, which has the form
// "host:port". It must return when ctx is done. An error counts as a failed
// attempt to connect, so a session survives a short outage of a Kerberos KDC.
//
// [DigestMD5] returns a Mechanism, and package paddock/zk/kerberos has one for GSSAPI.
type Mechanism func(ctx context.Context, server string) (Exchange, error)

// An Exchange is the client's side of one SASL authentication. A method that blocks
// must return when the context of its [Mechanism] is done.
type Exchange interface {
	// Start returns the first token, which may be empty. An error counts as a failed
	// connection attempt, like an error from the Mechanism.
	Start() ([]byte, error)
	// Next verifies a challenge from the server and returns the response.
	Next(challenge []byte) (response []byte, err error)
	// Done reports whether the exchange needs no more tokens. The client still sends the
	// last response, unless it is empty.
	Done() bool
}

// WithSASL makes the client authenticate with m on every connection, before it
// sends any request or restores any watch. The client stops with [ErrAuthFailed]
// if a server refuses it, does not offer SASL, or fails to prove its own identity.
//
// SASL does not encrypt the connection; see [WithTLS]. A nil m turns SASL off.
func WithSASL(m Mechanism) Option { return func(o *options) { o.sasl = m } }

// DigestMD5 returns the DIGEST-MD5 mechanism, for use with [WithSASL]. ACLs identify the
// client as "sasl:" followed by user. It is unrelated to the "digest" scheme of
// [Client.AddAuth].
func DigestMD5(user, password string) Mechanism {
	return func(context.Context, string) (Exchange, error) {
		return sasl.NewDigestClient(sasl.ClientService, user, password), nil
	}
}

// maxSASLReply bounds the frame of a server's token, in bytes.
const maxSASLReply = 64 << 10

// login is an exchange that has produced its first token.
type login struct {
	Exchange
	first []byte
}

// startLogin returns nil if the client does not use SASL.
func (o *options) startLogin(ctx context.Context, server string) (*login, error) {
	if o.sasl == nil {
		return nil, nil
	}
	var l login
	var err error
	if l.Exchange, err = o.sasl(ctx, server); err == nil {
		l.first, err = l.Start()
	}
	if err != nil {
		return nil, fmt.Errorf("SASL: %w", err)
	}
	return &l, nil
}

// finish exchanges tokens until both sides are satisfied. Nothing else uses conn meanwhile.
func (l *login) finish(conn net.Conn) error {
	token := l.first
	for xid := int32(1); ; xid++ {
		challenge, err := sendToken(conn, xid, token)
		switch {
		case err != nil:
			return err
		case l.Done():
			return nil
		case challenge == nil:
			// A server without SASL answers so, and one with allowSaslFailedClients.
			return fmt.Errorf("%w: the server does not offer SASL, or did not accept the credentials", ErrAuthFailed)
		}
		if token, err = l.Next(challenge); err != nil {
			return fmt.Errorf("%w: SASL: %w", ErrAuthFailed, err)
		}
		if l.Done() && len(token) == 0 {
			return nil
		}
	}
}

// sendToken sends one token and returns the server's, or nil if it has none.
func sendToken(conn net.Conn, xid int32, token []byte) ([]byte, error) {
	if token == nil {
		token = []byte{} // the protocol's null is not an empty token
	}
	r := newRequest(proto.OpSASL, &proto.SASLToken{Token: token})
	r.setXid(xid)
	if _, err := conn.Write(r.frame); err != nil {
		return nil, fmt.Errorf("SASL: %w", err)
	}
	frame, err := readFrame(conn, maxSASLReply)
	if err != nil {
		return nil, fmt.Errorf("SASL: %w", err)
	}
	var h proto.ReplyHeader
	var reply proto.SASLToken
	switch err := jute.Unmarshal(frame, &h); {
	case err != nil || h.Xid != xid:
		return nil, &errProtocol{"the frame after a SASL token is not its reply"}
	case h.Err == ErrAuthFailed || h.Err == ErrSessionClosedSASL:
		return nil, fmt.Errorf("%w: the server refused the SASL credentials", ErrAuthFailed)
	case h.Err != proto.OK:
		return nil, fmt.Errorf("SASL: %w", h.Err)
	}
	if err := jute.Unmarshal(frame[replyHeader:], &reply); err != nil {
		return nil, &errProtocol{"SASL: " + err.Error()}
	}
	return reply.Token, nil
}
