// SPDX-License-Identifier: Apache-2.0

package peernet

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"net"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"paddock/internal/consensus/quorum"
	"paddock/internal/sys/duration"
)

// BallotOptions configure Ballots.
type BallotOptions struct {
	Options
	Sid int64

	// Token is this server's. Sign, if not nil, returns a copy of a message that names the caller.
	// CallerOf, if not nil, reads that from a message that was received, or returns the zero value.
	Token    Token
	Sign     func(body []byte, self Caller) []byte
	CallerOf func(body []byte) Caller

	// Own holds this server's addresses. It listens on their election ports, and sends them as
	// configured in its opening message.
	Own       []quorum.Addr
	BindRetry int           // attempts to listen; 0: for ever
	BindDelay time.Duration // between them; 0: 1 s
	NameWait  time.Duration // for so long, attempts do not count if a name does not resolve; 0: 1 min

	ConnectTimeout   time.Duration // after the name is resolved; 0: the system's
	HandshakeTimeout time.Duration // for the whole handshake and for each write; 0: none
	BackWithin       time.Duration // warn if a higher sid takes longer to dial back; 0: 5 s
	MultiAddress     bool          // send all of Own, not only the first

	// Lookup returns a server's entry in the committed membership, and then in the proposed
	// one if that differs. They are dialled in this order.
	Lookup func(sid int64) []quorum.Member

	// Gone, if not nil, reports whether a server is expected to be down. A failed dial to it is not logged.
	Gone func(sid int64) bool

	// Received is called with each message, in order for each sid, and may keep body. While it
	// blocks, that peer is not read.
	Received func(from int64, body []byte)

	// Up and Down, if not nil, report that the connection to sid has begun or ended. A
	// replaced connection goes down first. They must not block or call Ballots.
	Up, Down func(sid int64)

	// Trial, if not nil, is Links.Trial.
	Trial func(own []quorum.Addr) (end func())

	// Failed, if not nil, reports that Reset could not open the port again.
	Failed func(err error)
}

// Ballots is the election port. It has at most one connection to each other server. The server
// with the higher sid dials it, and both send their votes on it. For each server Ballots keeps
// the next message to send and the last one sent.
//
// It runs a goroutine for each listener and each dial, and a reader and a writer for each
// connection. Use OpenBallots.
type Ballots struct {
	port
	opt  BallotOptions
	twin atomic.Bool // a peer with this server's id has been logged

	// callbackMu covers a change of connection together with its call of Up or Down, so the
	// last call reports the current state. It is taken before mu.
	callbackMu sync.Mutex

	mu       sync.Mutex
	own      []quorum.Addr
	hello    []byte // opening message
	peers    map[int64]*peer
	rejected plainError      // the last TLS or SASL failure of an accepted connection, until one succeeds
	unknown  int             // peers that no membership knows
	era      context.Context // ends with the next Reset, or with Close
	endEra   context.CancelFunc

	lastTokens map[int64]Token // of members' connections that have ended; outlasts Reset
}

const (
	electionStrangers = 128 // connections that have not sent their opening message
	unknownPeers      = 64  // servers in no membership, such as those about to join
)

// OpenBallots listens on the election port. It fails after BindRetry attempts, or when ctx
// ends.
func OpenBallots(ctx context.Context, opt BallotOptions) (*Ballots, error) {
	opt.BindDelay = cmp.Or(opt.BindDelay, time.Second)
	opt.NameWait = cmp.Or(opt.NameWait, time.Minute)
	opt.BackWithin = cmp.Or(opt.BackWithin, 5*time.Second)
	b := &Ballots{opt: opt, port: port{shared: opt.Options, maxStrangers: electionStrangers}}
	b.lastTokens = map[int64]Token{}
	b.begin(opt.Own)
	if err := b.bind(ctx, opt.Own); err != nil {
		return nil, err
	}
	return b, nil
}

// begin starts an era: connections and dials of earlier ones no longer count. The caller holds
// mu, or has not shared b yet.
func (b *Ballots) begin(own []quorum.Addr) {
	b.own = slices.Clone(own)
	b.hello = appendHello(nil, b.opt.Sid, own, b.opt.MultiAddress)
	b.peers = map[int64]*peer{}
	b.unknown = 0
	b.era, b.endEra = context.WithCancel(context.Background())
}

// ErrElectionPort is wrapped by the error for an election port that cannot be opened.
var ErrElectionPort = errors.New("the election port cannot be opened")

// bindError wraps ErrElectionPort without repeating its text.
type bindError struct{ why error }

func (e *bindError) Error() string   { return e.why.Error() }
func (e *bindError) Unwrap() []error { return []error{ErrElectionPort, e.why} }

// bindLasts is the time after which the wait for the port is an error. A starting server answers no command yet.
const bindLasts = 10 * time.Second

// bind opens the port, in up to BindRetry attempts. It first waits for its own name, which
// a container often gets only after its start.
func (b *Ballots) bind(ctx context.Context, own []quorum.Addr) error {
	const name = "election port"
	began, warned, lasted := time.Now(), false, false
	for try := 0; ; {
		lns, err := b.listenAll(name, b.listenAddrs(own, electionPort))
		if len(lns) > 0 {
			b.warnLoopback(own[0].Host, lns[0].Addr())
			return b.serve(ctx, name, lns, b.greet)
		}
		if _, unresolved := errors.AsType[*net.DNSError](err); unresolved && time.Since(began) < b.opt.NameWait {
			if !warned {
				b.opt.Logger.Warn("this server's own name does not resolve yet", "err", err, "waits_up_to", b.opt.NameWait)
			}
			warned = true
		} else if try++; try == b.opt.BindRetry {
			return &bindError{fmt.Errorf("%d attempts to listen failed: %w", try, err)}
		} else {
			b.opt.Logger.Warn("the election port could not be opened", "err", err, "attempt", try, "again_in", b.opt.BindDelay)
		}
		if !lasted && time.Since(began) >= bindLasts {
			lasted = true
			b.opt.Logger.Error("this server does not serve: its election port cannot be opened. "+
				"Check its server line, that the name there resolves, and that the port is free", "err", err)
		}
		if !duration.Sleep(ctx, b.opt.BindDelay) {
			return fmt.Errorf("%w; the last attempt: %w", ctx.Err(), err)
		}
	}
}

// warnLoopback warns if this server's host name resolves to a loopback address, as it does in
// Debian's /etc/hosts.
func (b *Ballots) warnLoopback(host string, at net.Addr) {
	_, err := netip.ParseAddr(host)
	if t, ok := at.(*net.TCPAddr); ok && t.IP.IsLoopback() && err != nil && host != "localhost" {
		b.opt.Logger.Warn("no other machine can reach the election port: this server's own name stands for a loopback address here; "+
			"change that, or set quorumListenOnAllIPs=true", "name", host, "address", at)
	}
}

// Send queues a message for a server, replacing one that is still queued, and dials if there
// is no connection. It keeps body and does not block. A message to this server goes straight
// to Received.
func (b *Ballots) Send(to int64, body []byte) {
	if len(body) == 0 || len(body) > maxBallot {
		b.opt.Logger.Error("an election message cannot be sent", "to", to, "bytes", len(body), "max", maxBallot)
		return
	}
	if to == b.opt.Sid {
		b.opt.Received(to, body)
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.era.Err() != nil {
		return
	}
	p := b.peer(to)
	p.queued = body
	if p.conn != nil {
		p.conn.nudge()
		return
	}
	b.dial(p, nil)
}

// Connected reports whether there is a connection to sid.
func (b *Ballots) Connected(sid int64) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	p := b.peers[sid]
	return p != nil && p.conn != nil
}

// Call returns the open call between this server and sid, or the zero value.
func (b *Ballots) Call(sid int64) Call {
	b.mu.Lock()
	defer b.mu.Unlock()
	switch p := b.peers[sid]; {
	case p == nil:
		return Call{}
	case p.conn != nil:
		return p.conn.call(sid)
	default:
		return p.request
	}
}

// Reset drops all connections and messages, as a change of members requires
// (docs/protocol/election.md#membership-changes). If own is a new address, the port moves
// there, and Failed reports an error. The next Send dials again. Reset does not block.
func (b *Ballots) Reset(own []quorum.Addr) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.era.Err() != nil {
		return
	}
	same := slices.Equal(b.listenAddrs(b.own, electionPort), b.listenAddrs(own, electionPort)) && len(b.Addrs()) > 0
	b.drop()
	b.begin(own)
	if same {
		return
	}
	b.StopListening()
	era := b.era
	b.wg.Go(func() {
		if err := b.bind(era, own); err != nil && era.Err() == nil && b.opt.Failed != nil {
			b.opt.Failed(err)
		}
	})
}

// drop ends the era and its connections. mu is held.
func (b *Ballots) drop() {
	b.endEra()
	b.closeStrangers()
	for _, p := range b.peers {
		if p.conn != nil {
			p.conn.close()
		}
	}
}

// Close closes the port and its connections, and waits for the last callback. A callback must
// neither call it nor wait for its caller.
func (b *Ballots) Close() {
	b.mu.Lock()
	b.drop()
	b.StopListening()
	b.mu.Unlock()
	b.wg.Wait()
}

// peer is the state of another server in one era. Ballots.mu guards it.
type peer struct {
	sid     int64
	queued  []byte   // to be sent; nil: nothing
	last    []byte   // the last that was given to a connection; nil: nothing
	conn    *ballot  // nil: none
	dialing bool     // at most one dial at a time
	redial  []string // addresses that the peer sent during the dial
	request Call     // the peer's request for a connection, until the dial that answers it has ended
	lost    bool     // a connection has ended since the dial began
	arrival uint64   // of the newest connection that was accepted
	unknown bool     // it counts in Ballots.unknown

	failedAt time.Time // when a failed dial was last logged; zero once there is a connection
	failure  string    // the Summary of that dial's error
	trouble  error     // why the last dial or connection has ended

	shaking *shaking // the dial's handshake, if nobody has named itself on its connection
	contest contest

	askedAt time.Time // when the peer was first asked to dial back; zero once it has
	warned  bool      // see warnNoDialBack
}

// peer returns the entry of sid. mu is held.
func (b *Ballots) peer(sid int64) *peer {
	p := b.peers[sid]
	if p == nil {
		p = &peer{sid: sid}
		b.peers[sid] = p
	}
	return p
}

// errSuperseded is not logged, because a peer's connections often overlap while an ensemble starts.
var errSuperseded = errors.New("the peer has already opened a newer connection")

// admit returns the entry of the server at the other end of c. It fails if the era has ended,
// if a newer connection has finished its handshake first, or if too many servers are in no
// membership. mu is held.
func (b *Ballots) admit(era context.Context, sid int64, known bool, c *ballot) (*peer, error) {
	if era.Err() != nil {
		return nil, errors.New("connection cancelled by a membership change or a shutdown")
	}
	p := b.peers[sid]
	if p == nil && !known {
		if b.unknown >= unknownPeers {
			return nil, fmt.Errorf("too many peers that are not in the server list; this one claims ID %d", sid)
		}
		b.unknown++
		p = b.peer(sid)
		p.unknown = true
	}
	if p == nil {
		p = b.peer(sid)
	}
	if c.arrival != 0 {
		if c.arrival < p.arrival {
			return nil, errSuperseded
		}
		p.arrival = c.arrival
	}
	return p, nil
}

// prune forgets an idle server that is in no membership. mu is held.
func (b *Ballots) prune(p *peer) {
	if p.unknown && p.conn == nil && !p.dialing && b.peers[p.sid] == p {
		delete(b.peers, p.sid)
		b.unknown--
	}
}

// anonymous is the sid of an observer that has none.
const anonymous = math.MaxInt64
