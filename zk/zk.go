// SPDX-License-Identifier: Apache-2.0

// Package zk is a client for paddock and Apache ZooKeeper.
//
//	c, err := zk.Connect(ctx, "10.0.0.1:2181,10.0.0.2:2181/app")
//	if err != nil {
//		return err
//	}
//	defer c.Close()
//	path, err := c.Create(ctx, "/lock-", nil, zk.OpenACL, zk.Ephemeral|zk.Sequential)
//
// A [Client] represents one session and is connected to one server at a time. If
// the connection breaks, it resumes the session on another server and restores
// its watches and credentials. Its ephemeral znodes remain.
//
// A Client stops when it is closed, when its session expires, or when a server
// refuses a credential. Every later call fails with [ErrClosed],
// [ErrSessionExpired] or [ErrAuthFailed], and the caller must create a new
// Client. The session also counts as expired after 4/3 of its timeout without
// contact with any server. The ensemble may expire it sooner, so work that relies
// on an ephemeral znode needs a [Client.Lease].
//
// # Calls
//
// A Client is safe for concurrent use by multiple goroutines. Their requests are
// pipelined on the connection. The requests of one goroutine run in order.
//
// While the client is disconnected, a call waits for a connection. If the
// connection breaks after the request was sent, the call fails with
// [ErrConnectionLoss]. The server may have applied such a write, so check before
// you repeat it.
//
// A call returns as soon as its context is done. If its request was already sent,
// the outcome is unknown. Otherwise the request is never sent.
//
// [Client.Async] starts a call without waiting for it, so one goroutine can have
// many in flight. [WithHooks] observes calls for metrics and traces.
//
// A failed request returns an [*Error]. [Connect], [ParseServers], [LookupServers],
// [CheckPath] and [Client.SetServers] return other error types, as does
// [Client.EndSession] for [ErrAuthFailed]. The errors named in this documentation are
// wrapped, so test for them with errors.Is, as in errors.Is(err, zk.ErrNoNode).
//
// # Security
//
// [WithTLS] encrypts the connections and can present a certificate. [WithSASL]
// authenticates with a password or with Kerberos. [WithDigest] and [Client.AddAuth] add
// other credentials. The client applies all of them again after each reconnect.
//
// # Watches
//
// [Client.GetWatch], [Client.ExistsWatch], [Client.ChildrenWatch] and
// [Client.GetConfigWatch] return a channel that receives exactly one [Event] and is then
// closed. The event reports the change, the removal of the watch or the end of the
// session. [Client.AddWatch] returns a [Watcher], which receives events until it is
// closed. A slow reader never blocks the client; a Watcher buffers events without limit.
// A one-shot watch outlives its call's context, so free it with [Client.CancelWatch] if
// you stop waiting.
//
// Each channel receives its events in order. If a call observes a change, the same client
// queues the event for that change before the call returns. Use Event.Zxid to order
// events from different channels.
//
// # Goroutines
//
// The client's goroutines end before Close or Detach returns, with one exception. A
// channel with more than 64 unread events has a goroutine that delivers them. To avoid
// leaking it, close each [Watcher] and read [Client.SessionEvents] until it is closed.
package zk

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"paddock/proto"
)

// A Client is a session with an ensemble. Create one with [Connect].
type Client struct {
	opts   options
	log    *slog.Logger
	chroot string
	srv    string    // the name of the SRV records, or ""
	born   time.Time // the zero point of now
	clock  leaseClock

	life context.Context // cancelled to stop the client at once
	kill context.CancelCauseFunc
	up   chan struct{} // closed when the first connection is established
	done chan struct{} // closed when the session ends
	kick chan struct{} // wakes the writer

	background sync.WaitGroup // goroutines that end before done is closed
	heard      atomic.Int64   // last contact with a server, as a duration since born
	replies    atomic.Int32   // since the writer last woke

	// Owned by the session's goroutine.
	lookups *lookups       // nil while the client is connected
	failed  map[string]int // attempts before the first connection, by server

	mu        sync.Mutex
	state     State
	servers   serverList
	moving    bool          // the client leaves its server once no request is in flight
	server    string        // the connected server
	trying    string        // the server of the last attempt
	lastErr   error         // what ended the last connection, or attempt
	dead      error         // why the session ended
	closing   bool          // Close has begun: no new calls
	timeout   time.Duration // the negotiated timeout; at first, the requested one
	session   proto.SessionID
	passwd    []byte
	readWrite bool // a read-write server knows the session
	lastZxid  proto.Zxid
	watchZxid proto.Zxid // watches have received all events up to this zxid
	unset     int        // unanswered setWatches requests; watchZxid advances only at 0
	lastXid   int32
	pending   []*request // not sent yet
	dropped   int        // number of abandoned requests in pending
	control   []*request // sent before pending
	inFlight  fifo       // sent, in the order of their replies
	authSent  []*auth    // sent; their replies may overtake those of inFlight
	auths     []*auth    // sent on every connection
	offer     offer
	watches   watches
	adding    map[watchKey]int // addWatch requests in progress
	kinds     watchKinds       // of the connected server
	listeners []*queue[SessionEvent]
	pings     []time.Duration // when the unanswered pings were sent
	leases    leases
	dueHooks  []func() // see unlock
}

// Connect opens a session and waits until it is established. The format of
// servers is "host[:port],host[:port]/chroot"; see [ParseServers]. Connect tries
// the servers in turn until ctx is done or the limit of [WithConnectRounds] is
// reached. After it returns, ctx does not affect the client.
func Connect(ctx context.Context, servers string, opts ...Option) (*Client, error) {
	o := defaults()
	for _, opt := range opts {
		opt(&o)
	}
	return newClient(ctx, servers, o)
}

func newClient(ctx context.Context, servers string, o options) (*Client, error) {
	list, chroot, err := ParseServers(servers)
	if err != nil {
		return nil, err
	}
	if o.timeout < time.Millisecond {
		return nil, fmt.Errorf("zk: session timeout %v is less than a millisecond", o.timeout)
	}
	auths, err := o.firstAuths()
	if err != nil {
		return nil, err
	}
	c := &Client{
		auths: auths, opts: o, log: o.log, chroot: chroot, born: time.Now(),
		up: make(chan struct{}), done: make(chan struct{}), kick: make(chan struct{}, 1),
		srv: srvName(list), timeout: o.timeout,
		session: o.session, passwd: o.passwd, readWrite: o.session != 0,
		watches: newWatches(), adding: map[watchKey]int{}, failed: map[string]int{},
	}
	c.watches.rel = c.rel
	c.clock.born = c.born
	c.leases.all = map[*leaseContext]bool{}
	if c.srv == "" {
		c.servers.all = shuffled(list)
	}
	if c.passwd == nil {
		c.passwd = make([]byte, 16)
	}
	c.life, c.kill = context.WithCancelCause(context.Background())
	go c.run()
	select {
	case <-c.up:
		return c, nil
	case <-c.done:
		return nil, fmt.Errorf("zk: connect to %s: %w", servers, c.dead)
	case <-ctx.Done():
		err := c.because(ctx.Err())
		c.kill(ErrClosed)
		<-c.done
		return nil, fmt.Errorf("zk: connect to %s: %w", servers, err)
	}
}

// because adds to err the reason that the client is not connected, if it is not.
func (c *Client) because(err error) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case c.state != Disconnected, c.trying == "":
		return err
	case c.lastErr == nil:
		return fmt.Errorf("%w (not connected: %s has not responded)", err, c.trying)
	}
	return fmt.Errorf("%w (not connected: %v)", err, c.lastErr)
}

// closeWait bounds how long Close waits for the server.
const closeWait = 5 * time.Second

// Close ends the session, which deletes its ephemeral znodes, and stops the client. The
// server handles all earlier calls first. Close blocks until the server replies, for at
// most five seconds.
//
// Close returns an error if the client is disconnected, the connection breaks, or the
// reply does not arrive in time. The client stops regardless, but the session may last
// until it expires. A second Close waits for the first and returns nil.
func (c *Client) Close() error {
	c.mu.Lock()
	if c.dead != nil || c.closing {
		c.mu.Unlock()
		<-c.done
		return nil
	}
	c.closing = true
	c.updateLeases() // they must end before the server deletes the ephemeral znodes
	if !c.state.connected() {
		c.mu.Unlock()
		c.kill(ErrClosed)
		<-c.done
		return &Error{Op: proto.OpCloseSession.String(), Code: ErrConnectionLoss, Cause: errors.New("not connected")}
	}
	r := newRequest(proto.OpCloseSession, nil)
	c.enqueue(r)
	c.mu.Unlock()
	timer := time.NewTimer(closeWait)
	defer timer.Stop()
	var err error
	select {
	case <-r.done:
		err = r.err
	case <-timer.C:
		err = context.DeadlineExceeded
	}
	c.kill(ErrClosed)
	<-c.done
	if err == ErrClosed { // the connection broke, and a closing client does not reconnect
		err = &lossError{errors.New("not sent")}
	}
	if err != nil {
		return fail(proto.OpCloseSession, "", err)
	}
	return nil
}

// Detach stops the client without ending the session. Another client can resume
// the session with [WithSession] until it expires.
func (c *Client) Detach() {
	c.kill(ErrClosed)
	<-c.done
}

// Expire is like [Client.Detach], but later calls fail with [ErrSessionExpired]. Use it
// to abandon a session that no server will resume. Expire does not contact the servers;
// to end the session there too, use [Client.EndSession].
func (c *Client) Expire() {
	c.kill(fmt.Errorf("%w: the client abandoned the session", ErrSessionExpired))
	<-c.done
}

// Done returns a channel that is closed when the client has stopped.
func (c *Client) Done() <-chan struct{} { return c.done }

// State returns the current state of the session.
func (c *Client) State() State {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.state
}

// SessionID returns the session's id.
func (c *Client) SessionID() proto.SessionID {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.session
}

// Passwd returns the session's password, for use with [WithSession].
func (c *Client) Passwd() []byte {
	c.mu.Lock()
	defer c.mu.Unlock()
	return append([]byte(nil), c.passwd...)
}

// SessionTimeout returns the timeout that the server granted.
func (c *Client) SessionTimeout() time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.timeout
}

// Server returns the "host:port" of the connected server, or "" if disconnected.
func (c *Client) Server() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.server
}

// LastZxid returns the zxid (transaction id) in the latest reply.
func (c *Client) LastZxid() proto.Zxid {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.lastZxid
}

// Chroot returns the prefix that the client adds to every path, or "".
func (c *Client) Chroot() string { return c.chroot }
