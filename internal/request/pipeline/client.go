// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"crypto/x509"
	"sync"
	"sync/atomic"
	"time"

	"paddock/internal/data/session"
	"paddock/internal/data/tree"
	"paddock/internal/data/watch"
	"paddock/internal/observe/audit"
	"paddock/internal/observe/logging"
	"paddock/internal/observe/usage"
	"paddock/internal/request/query"
	"paddock/internal/request/reply"
	"paddock/internal/security/acl"
	"paddock/internal/security/sasl"
	"paddock/internal/security/secret"
	"paddock/proto"
)

// shared is the part of a Pipeline that its clients use. None of it needs Pipeline.mu.
type shared struct {
	opt      Options
	tree     *tree.Tree
	sessions *session.Tracker
	reads    query.Server
	budget   *reply.Budget
	memory   Memory
	started  time.Time
	counts   Counts
	failures secret.Failures

	admission admission
	leases    Leases
	clients   clientTable

	slowLines, throttledLines, oversizeLines logging.Limiter

	applied atomic.Int64 // zxid of the last batch that was applied
	sweptAt atomic.Int64 // when disconnectStalled has last searched

	paused        atomic.Bool // an election runs, and reads wait
	loading       atomic.Bool // the tree is being replaced, so a view may take long
	closed        atomic.Bool // no more writes are taken; set under Pipeline.mu
	stopped       atomic.Bool // closed, and nothing waits for the requests in flight any more
	keeperOffered atomic.Bool // clients get Keeper's operations; set under Pipeline.mu

	refusalsMu sync.Mutex
	refusals   map[usage.RefusalKind]usage.Refusal

	usageMu     sync.Mutex
	recorder    atomic.Pointer[usage.Recorder] // nil while nobody looks; set under usageMu
	usageReadAt time.Duration                  // the last call of Usage
}

// Counts are the counters of a Pipeline.
type Counts struct {
	Connections      atomic.Int64 // accepted handshakes
	SessionsOpened   atomic.Int64
	SessionsClosed   atomic.Int64
	Expired          atomic.Int64
	ExpiryPausedMs   atomic.Int64 // the pauses that were added to the timeouts of sessions
	SlowReaders      atomic.Int64
	MemoryWaits      atomic.Int64 // requests that had to wait for the request or the response budget
	SlowRequests     atomic.Int64
	Throttled        atomic.Int64
	LargeRejected    atomic.Int64
	AuthFailed       atomic.Int64
	Commits          atomic.Int64
	Events           atomic.Int64
	Reaped           atomic.Int64
	HighSequences    atomic.Int64 // sequential creates whose counter was near or past overflow
	DigestMismatches atomic.Int64 // transactions whose digest was not the tree's
}

// now is the pipeline's monotonic clock.
func (s *shared) now() time.Duration { return s.opt.Scheduler.Since(s.started) }

// wallMs is the clock of transactions and TTLs, in ms since 1970.
func (s *shared) wallMs() int64 {
	now := s.opt.Scheduler.Now()
	if s.opt.ClockOffset != nil {
		now = now.Add(s.opt.ClockOffset())
	}
	return now.UnixMilli()
}

// Client is one connection: its identities, its unanswered requests and its replies.
// One goroutine at a time, its reader, serves its frames.
type Client struct {
	Peer   string // address for logs and cons
	PeerIP string
	Since  time.Time

	srv     *shared
	link    Link
	number  uint32 // in the order of connecting; selects a slot of the tree's lock
	watches watch.Set
	ids     atomic.Pointer[[]acl.ID] // the slice is replaced, never changed
	out     reply.Queue

	// The handshake sets these before it closes ready.
	connectRequest proto.ConnectRequest
	timeoutMs      int32
	readOnly       bool // a server without a quorum accepted it
	session        *session.Session
	acceptedAt     time.Duration // when the handshake was answered
	ready          chan struct{}

	// A connection ends in up to three steps: readerState.gone, and these two.
	revoked  atomic.Bool // its session has ended or moved, so no more writes are taken
	detached atomic.Bool // it is closed, so no more replies are built

	usesKeeperOps atomic.Bool // it was told of Keeper's operations, or has sent one

	// Each of these has one owner or lock, which its type names.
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
	gone        bool // no more frames are served
	wroteLarge  bool // its last write was above WritingMax
	sentRequest bool // it has sent a request
	keeperForm  bool // its multiReads have Keeper's form
	keepalive   keepaliveState
	login       login
}

// applierState is the part of a Client that the applier owns.
type applierState struct {
	dirty  bool       // it has to be flushed
	wrote  proto.Zxid // its last transaction
	logged audit.Mark // in the client log
}

// login is the state of a connection's authentication.
type login struct {
	exchange sasl.Server // while SASL runs
	ended    bool        // SASL has succeeded or failed
	failed   bool        // a failure in any scheme has been counted
	delayed  bool        // it has waited because of failures from its address
}

// Watches returns the client's watches.
func (c *Client) Watches() *watch.Set { return &c.watches }

// Out returns the queue of the client's replies and events.
func (c *Client) Out() *reply.Queue { return &c.out }

// Ready returns a channel that is closed when the handshake has been answered or refused.
func (c *Client) Ready() <-chan struct{} { return c.ready }

// Session returns the client's session, or nil before the handshake is answered.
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

// OldHandshake reports whether the handshake lacked the field readOnly. The client must have a session.
func (c *Client) OldHandshake() bool { return c.connectRequest.OldClient }

// IDs returns the client's identities.
func (c *Client) IDs() []acl.ID { return *c.ids.Load() }

// Certified adds the identity of a verified certificate. It must precede Connect.
func (c *Client) Certified(cert *x509.Certificate) {
	ids := c.srv.opt.ACL.WithCertificate(cert, c.IDs())
	c.ids.Store(&ids)
}

// Waiting returns the number of requests that wait for their reply.
func (c *Client) Waiting() int { return int(c.queue.length.Load()) }

// Gone reports whether the reader must stop serving the client.
func (c *Client) Gone() bool { return c.reader.gone }

// RecordProgress records that the client has read a part of a long reply. That keeps its session
// alive, since its pings may not be read meanwhile.
func (c *Client) RecordProgress() {
	c.out.Progress()
	if c.Session() != nil && !c.revoked.Load() {
		c.touch(c.srv.now())
	}
}

// touch keeps the session alive. It never shortens the deadline: a request may have been
// received before a long wait, during which the session was touched.
func (c *Client) touch(at time.Duration) {
	c.session.Prolong(at.Milliseconds(), c.timeoutMs)
	if !c.lease.touched.Load() {
		c.lease.touched.Store(true)
	}
}

// revoke disconnects a client whose session has ended or has another connection now.
func (c *Client) revoke() {
	c.revoked.Store(true)
	c.link.Hangup("")
}

// abort disconnects a client and leaves a request of it unanswered. No later reply may
// reach it then.
func (c *Client) abort(why string) {
	c.revoked.Store(true)
	c.out.Close()
	c.link.Hangup(why)
}

// Disconnect closes the connection. The session stays.
func (c *Client) Disconnect() { c.link.Hangup("") }

const whyMoved = "its session has moved to another server"
