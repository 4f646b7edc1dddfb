// SPDX-License-Identifier: Apache-2.0

package zk

import (
	"context"
	"crypto/tls"
	"log/slog"
	"net"
	"time"

	"paddock/proto"
)

// Defaults of the options.
const (
	DefaultSessionTimeout = 30 * time.Second
	DefaultMaxReply       = 16 << 20 // bytes
)

// Option changes how a Client connects.
type Option func(*options)

type options struct {
	timeout    time.Duration                 // the requested session timeout
	dial       Dialer                        // nil: see Client.dialer
	tls        func(host string) *tls.Config // nil for plain text
	sasl       Mechanism                     // or nil
	digests    []digest
	log        *slog.Logger
	readOnly   bool
	session    proto.SessionID
	passwd     []byte
	maxReply   int
	maxRequest int // 0 is no limit
	rounds     int
	hooks      Hooks

	lookupSRV func(ctx context.Context, name string) ([]string, error) // tests replace it
	resolve   func(ctx context.Context, server string) (Dialer, error) // tests replace it
}

// A Dialer opens a connection to server, which has the form "host:port". It must
// return when ctx is done.
type Dialer func(ctx context.Context, server string) (net.Conn, error)

func defaults() options {
	return options{
		timeout:   DefaultSessionTimeout,
		lookupSRV: lookupSRV,
		resolve:   resolve,
		log:       slog.New(slog.DiscardHandler),
		maxReply:  DefaultMaxReply,
	}
}

// WithSessionTimeout requests the session timeout d. The server may grant a
// different one; see [Client.SessionTimeout].
func WithSessionTimeout(d time.Duration) Option { return func(o *options) { o.timeout = d } }

// WithDialer makes the client connect with dial, for example through a proxy.
// [WithTLS] applies to the connections that dial returns.
func WithDialer(dial Dialer) Option { return func(o *options) { o.dial = dial } }

// WithLogger logs each change of the connection's state and of the server list.
// Without it the client is silent.
func WithLogger(log *slog.Logger) Option { return func(o *options) { o.log = log } }

// WithReadOnly lets the client use a server that has lost its quorum and serves
// only reads. The client moves to a read-write server when it finds one.
func WithReadOnly() Option { return func(o *options) { o.readOnly = true } }

// WithSession resumes an existing session, after [Client.Detach] or after its
// process has exited. The earlier client's watches are not restored.
func WithSession(id proto.SessionID, passwd []byte) Option {
	return func(o *options) { o.session, o.passwd = id, append([]byte(nil), passwd...) }
}

// WithMaxReply sets the largest reply that the client accepts, in bytes. Other
// clients call this jute.maxbuffer. A larger reply closes the connection. Calls
// in flight then fail with [ErrConnectionLoss], caused by a [ReplyTooLargeError].
func WithMaxReply(bytes int) Option { return func(o *options) { o.maxReply = bytes } }

// WithMaxRequest sets the largest request that the client sends, in bytes. A larger call
// fails with a [RequestTooLargeError]. By default there is no limit.
//
// Set it to the servers' jute.maxbuffer. A server that receives a larger request closes
// the connection, which also fails every other call in flight.
func WithMaxRequest(bytes int) Option { return func(o *options) { o.maxRequest = bytes } }

// WithConnectRounds makes [Connect] fail after n failed attempts on every server.
// By default Connect tries until its context is done. The option does not affect
// reconnects.
func WithConnectRounds(n int) Option { return func(o *options) { o.rounds = n } }
