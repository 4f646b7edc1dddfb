// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"cmp"
	"crypto/x509"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"paddock/internal/data/session"
	"paddock/internal/data/tree"
	"paddock/internal/data/watch"
	"paddock/internal/observe/audit"
	"paddock/internal/observe/logging"
	"paddock/internal/observe/usage"
	"paddock/internal/request/limiter"
	"paddock/internal/request/prepare"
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
	terms    atomic.Pointer[terms]
	recorder atomic.Pointer[usage.Recorder] // nil while nobody looks; set under usageMu
	tree     *tree.Tree
	sessions *session.Tracker
	reads    query.Server
	budget   *reply.Budget
	memory   Memory
	started  time.Time
	counts   Counts
	failures secret.Failures
	limiter  limiter.Limiter

	slowLines, heldLines, oversizeLines logging.Limiter

	largeFrames *reply.Budget // see ReserveFrame

	outstanding gauge
	largeBytes  atomic.Int64 // of the large writes in flight

	paused  atomic.Bool // an election runs, and reads wait
	loading atomic.Bool // the tree is being replaced, so a view may take long
	closed  atomic.Bool // no more writes are taken; set under Pipeline.mu
	stopped atomic.Bool // closed, and nothing waits for the requests in flight any more

	offered atomic.Bool // clients get Keeper's operations; set under Pipeline.mu

	leased atomic.Bool  // clients have leases
	led    atomic.Int64 // Lease.Heard of the epoch that the pipeline leads, or led last

	usageMu  sync.Mutex
	lastLook time.Duration // the last call of Usage

	clientsMu sync.Mutex           // taken last, so the answer to a leader's ping never waits for a request
	clients   map[*Client]struct{} // those past their handshake
}

// Counts are the counters of a Pipeline.
type Counts struct {
	Connections      atomic.Int64 // accepted handshakes
	SessionsOpened   atomic.Int64
	SessionsClosed   atomic.Int64
	Expired          atomic.Int64
	ExpiryPausedMs   atomic.Int64 // the pauses that were added to the timeouts of sessions
	SlowReaders      atomic.Int64
	SlowRequests     atomic.Int64
	Throttled        atomic.Int64
	LargeRejected    atomic.Int64
	AuthFailed       atomic.Int64
	Commits          atomic.Int64
	Events           atomic.Int64
	Reaped           atomic.Int64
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

// allClients returns the clients past their handshake, oldest first.
func (s *shared) allClients() []*Client {
	s.clientsMu.Lock()
	list := slices.Collect(maps.Keys(s.clients))
	s.clientsMu.Unlock()
	slices.SortFunc(list, func(a, b *Client) int { return cmp.Compare(a.number, b.number) })
	return list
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
	login   login // the reader's

	// The handshake sets these before it closes ready.
	hello     proto.ConnectRequest
	timeoutMs int32
	session   *session.Session
	readOnly  bool // a server without a quorum accepted it
	wroteMuch bool // its last write was above WritingMax; the reader's
	ready     chan struct{}

	// See rules.go.
	limited       limiter.Conn
	heldSincePing time.Duration // the reader's
	admitted      atomic.Bool   // a request has passed the rules

	// See keeper.go.
	relies     atomic.Bool  // it was told of Keeper's operations, or has sent one
	spoke      bool         // it has sent a request; the reader's
	keeperForm bool         // its multiReads have Keeper's form; the reader's
	frameBytes atomic.Int64 // its part of shared.largeFrames

	// A connection ends in up to three steps.
	gone     bool        // no more frames are served; the reader's
	revoked  atomic.Bool // its session has ended or moved, so no more writes are taken
	detached atomic.Bool // it is closed, so no more replies are built

	word     atomic.Bool  // it sent a four-letter word
	received atomic.Int64 // frames, including the handshake
	touched  atomic.Bool  // it was active since the last Touches
	blocked  atomic.Bool  // its reader waits for writes to be committed
	lease    atomic.Int64 // see lease.go
	retired  bool         // it is part of Pipeline.retired; guarded by clientsMu
	dirty    bool         // the applier has to flush it; the applier's

	// The last Touches with its session that the leader has, and the first that it may not have
	// yet, or 0. Guarded by clientsMu.
	reported, touchSent time.Duration
	timer               leaseTimer // guarded by clientsMu

	receivedBefore atomic.Int64 // received at the last ResetStats

	overtaken atomic.Bool // a transaction of another came between two of its own; letOthersPass clears it
	wrote     proto.Zxid  // its last transaction; the applier's

	logged audit.Mark // in the client log; the applier's

	wireIDs   []proto.ClientInfo // ids as a REQUEST has them; guarded by Pipeline.mu
	wireIDsOf *acl.ID

	mu         sync.Mutex // guards the queue
	head, tail *request
	queued     atomic.Int32 // requests in the queue
	writeBytes atomic.Int64 // of the writes and syncs among them, including refused ones
	reads      atomic.Int32 // those that are not pending
	draining   bool         // a goroutine answers the reads at the head
	shrunk     sync.Cond
}

// login is the state of a connection's authentication.
type login struct {
	exchange sasl.Server // while SASL runs
	ended    bool        // SASL has succeeded or failed
	failed   bool        // a failure in any scheme has been counted
	delayed  bool        // it has waited because of failures from its address
}

// call is a request as it was received.
type call struct {
	xid      int32
	op       proto.OpCode
	row      *operation
	body     []byte   // what follows the header
	ids      []acl.ID // of its client when it was received
	received time.Duration
	refusal  proto.Code      // if not OK, this is the answer
	batch    *batch          // of one of Keeper's reads
	ticket   *limiter.Ticket // nil unless a rule applies

	submitted time.Duration // when it joined its client's queue; 0 if it has not
}

// request is a call that has to wait: a write, a sync, or a read behind one of these.
// While it is in a queue, its client's mu guards the fields that change.
type request struct {
	call
	client *Client          // nil for a read, a learner's request and the server's own
	write  *prepare.Request // nil for a read or a sync
	next   *request
	handed time.Duration // when a write was proposed, or given to another role
	ending ending        // of a write that is applied

	pending bool // it waits for its transaction, or for the leader's answer to a sync
	dropped bool // it was taken out of its queue without an answer
	sent    bool // a write was forwarded, or a createSession was forwarded or proposed
	counted bool // it is part of shared.outstanding
	weight  int  // what it counts for beyond its body, in batches and in Client.writeBytes
	large   int  // its part of shared.largeBytes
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
func (c *Client) OldHandshake() bool { return c.hello.OldClient }

// IDs returns the client's identities.
func (c *Client) IDs() []acl.ID { return *c.ids.Load() }

// Certified adds the identity of a verified certificate. It must precede Connect.
func (c *Client) Certified(cert *x509.Certificate) {
	ids := c.srv.opt.ACL.WithCertificate(cert, c.IDs())
	c.ids.Store(&ids)
}

// Waiting returns the number of requests that wait for their reply.
func (c *Client) Waiting() int { return int(c.queued.Load()) }

// Gone reports whether the reader must stop serving the client.
func (c *Client) Gone() bool { return c.gone }

// Took records that the client has read a part of a long reply. That keeps its session
// alive, since its pings may not be read meanwhile.
func (c *Client) Took() {
	c.out.Progress()
	if c.Session() != nil && !c.revoked.Load() {
		c.touch(c.srv.now())
	}
}

// touch keeps the session alive. It never shortens the deadline: a request may have been
// received before a long wait, during which the session was touched.
func (c *Client) touch(at time.Duration) {
	c.session.Prolong(at.Milliseconds(), c.timeoutMs)
	if !c.touched.Load() {
		c.touched.Store(true)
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
