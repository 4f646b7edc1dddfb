// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"crypto/x509"
	"sync/atomic"
	"time"

	"paddock/internal/data/session"
	"paddock/internal/data/watch"
	"paddock/internal/observe/audit"
	"paddock/internal/request/reply"
	"paddock/internal/security/acl"
	"paddock/internal/security/sasl"
	"paddock/proto"
)

// Client is the state of one client connection. One goroutine at a time, called its reader, serves its frames.
//
// # Ending a connection
//
// Three flags stop three kinds of work: reader.gone stops reading requests, revoked stops submitting writes, and
// detached stops building responses. To choose a method, ask what must happen to the requests that are already queued.
// Each method also closes the link, once the queued responses are written.
//
//	queued requests              method             sets            caller
//	run and get responses        Disconnect         disconnected    anyone, for an operator
//	                             Reader.disconnect  gone            the reader, to reject a request
//	                             revoke             revoked         anyone, if the session has ended or moved
//	                             evict              revoked         anyone, for a connection limit
//	run, but get no response     abort              revoked         anyone, if one response cannot be sent
//	are removed, and not resent  drop               revoked         the holder of Pipeline.mu
//	do not exist yet             refuse             gone, detached  the owner of a waiting handshake
//
// However a connection ends, package conn finally calls Pipeline.Detach, which sets detached and discards the unwritten
// responses.
type Client struct {
	Peer   string // address for logs and cons
	PeerIP string
	Since  time.Time

	srv     *shared // the server's Pipeline, without the fields that need Pipeline.mu
	link    Link
	number  uint32 // counts connections; also selects a shard of the tree's lock
	watches watch.Set
	ids     atomic.Pointer[[]acl.ID] // the slice is replaced, never modified
	out     reply.Queue

	// The handshake sets these before it closes ready. They are immutable afterwards.
	connectRequest proto.ConnectRequest
	timeoutMs      int32
	readOnly       bool // the server was in read-only mode
	session        *session.Session
	acceptedAt     time.Duration // when the handshake response was queued
	ready          chan struct{}

	// See "Ending a connection" above.
	revoked  atomic.Bool // its writes are no longer submitted
	detached atomic.Bool // responses are no longer built; the socket may still be open

	// For the line of an expiry.
	heard        atomic.Int64 // when the session was last renewed, as a time.Duration
	disconnected atomic.Bool  // by Disconnect, or for a fault that package conn has found

	usesKeeperOps atomic.Bool // it has discovered or used Keeper's operations

	// Each of these types documents its own lock or goroutine.
	reader    readerState
	admission clientAdmission
	queue     requestQueue
	lease     clientLease
	stats     clientStats
	applier   applierState
	wire      wireIDs
}

// readerState is the part of a Client that its reader owns.
type readerState struct {
	gone         bool // no more frames are served
	wroteLarge   bool // its last write was larger than WritingMax
	sentRequest  bool // it has sent a request other than a ping
	isClickHouse bool // its multiReads use Keeper's encoding; see selectKeeperOp
	keepalive    keepaliveState
	login        login
}

// applierState is the part of a Client that the applier owns.
type applierState struct {
	dirty  bool       // it is in notifier.dirty
	wrote  proto.Zxid // zxid of its last write
	logged audit.Mark // its last entry in the client log
}

// login is the state of a connection's authentication.
type login struct {
	exchange sasl.Server // while SASL runs
	ended    bool        // SASL has succeeded or failed
	failed   bool        // a failure in any scheme has been counted
	delayed  bool        // it has already waited for authDelay
}

// Watches returns the client's watches.
func (c *Client) Watches() *watch.Set { return &c.watches }

// Out returns the client's reply queue, which holds responses and watch events.
func (c *Client) Out() *reply.Queue { return &c.out }

// Ready returns a channel that is closed when the handshake has been accepted or refused.
func (c *Client) Ready() <-chan struct{} { return c.ready }

// Session returns the client's session, or nil until the handshake is accepted.
func (c *Client) Session() *session.Session {
	select {
	case <-c.ready:
		return c.session
	default:
		return nil
	}
}

// TimeoutMs returns the session timeout that was negotiated on this connection.
func (c *Client) TimeoutMs() int32 { return c.timeoutMs }

// OldHandshake reports whether the handshake lacked the readOnly field. The client must have a session.
func (c *Client) OldHandshake() bool { return c.connectRequest.OldClient }

// IDs returns the client's identities.
func (c *Client) IDs() []acl.ID { return *c.ids.Load() }

// Certified adds the identity of a verified certificate. It must precede Connect.
func (c *Client) Certified(cert *x509.Certificate) {
	ids := c.srv.opt.ACL.WithCertificate(cert, c.IDs())
	c.ids.Store(&ids)
}

// Waiting returns the length of the client's request queue.
func (c *Client) Waiting() int { return int(c.queue.length.Load()) }

// Gone reports whether the reader must stop serving the client.
func (c *Client) Gone() bool { return c.reader.gone }

// RecordProgress records that the client has read part of a long response. This renews its session, since its pings may
// not be read meanwhile.
func (c *Client) RecordProgress() {
	c.out.Progress()
	if c.Session() != nil && !c.revoked.Load() {
		c.touch(c.srv.now())
	}
}

// touch renews the session as of time at. It never moves the deadline back: a request may have arrived before a long
// wait, during which the session was renewed.
func (c *Client) touch(at time.Duration) {
	c.session.Prolong(at.Milliseconds(), c.timeoutMs)
	if int64(at) > c.heard.Load() {
		c.heard.Store(int64(at))
	}
	if !c.lease.touched.Load() {
		c.lease.touched.Store(true)
	}
}

// revoke disconnects a client whose session has ended or moved to another connection.
func (c *Client) revoke() {
	c.revoked.Store(true)
	c.link.Hangup("")
}

// abort disconnects a client that will get no response to one of its requests. It closes the reply queue, because the
// response to any later request would be out of order.
func (c *Client) abort(why string) {
	c.revoked.Store(true)
	c.out.Close()
	c.link.Hangup(why)
}

// Disconnect closes the connection. The session stays.
func (c *Client) Disconnect() {
	c.disconnected.Store(true)
	c.link.Hangup("")
}

// RecordRejection records that the server, and not the client, is closing the connection.
func (c *Client) RecordRejection() { c.disconnected.Store(true) }

const whyMoved = "its session has moved to another server"
