// SPDX-License-Identifier: Apache-2.0

package peernet

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"time"

	"paddock/internal/consensus/quorum"
	"paddock/internal/consensus/zab"
	"paddock/proto"
)

// LinkOptions configure Links.
type LinkOptions struct {
	Options

	MaxBuffer int // bytes of a packet's data, and of its identities together; 0: 2097150

	// QueueBytes is the backlog at which a peer is disconnected; 0: 64 MiB. A learner that is
	// catching up may have more: see outbox.put.
	QueueBytes int
	// MasterQueueBytes is QueueBytes of the links on the observer master's port; 0:
	// 32 MiB.
	MasterQueueBytes int

	// FirstPacket is how long a learner may take to identify itself. ReadTimeout is how long a
	// dialled link may be silent. 0: no limit. The silence of a learner is left to zab, which
	// knows when it is legitimate.
	FirstPacket, ReadTimeout time.Duration
	// Strangers bounds the connections that have not identified themselves; 0: 64.
	Strangers int

	// RetryDelay is the pause that Apache's server makes between attempts to reach a leader;
	// 0: 100 ms. It sets how long Dial keeps trying.
	RetryDelay time.Duration

	// Self is how this server names itself. Call, if not nil, is Ballots.Call.
	Self Identity
	Call func(sid int64) Call

	// A link's reader makes the callbacks, in the order Up, Received and Loaded, Down. While
	// one blocks, that link is not read. All but Partial are required.

	// Up reports a successful Dial, or a learner that has sent FOLLOWERINFO or OBSERVERINFO.
	// That packet comes with the next Received.
	Up func(up zab.LinkUp, peer net.Addr)
	// Received gets the packets that have arrived, at most 1000 or about 1 MiB, and may keep
	// them. After a SNAP a dialled link is not read until LoadBody.
	Received func(link zab.LinkID, packets []zab.Packet)
	// Partial reports that a packet is slow to arrive, and more of it has.
	Partial func(link zab.LinkID)
	// Loaded reports the result of LoadBody. After an error the link goes down.
	Loaded func(link zab.LinkID, err error)
	// Down reports the end of a link, even after Close, or a failed Dial. err is never nil.
	Down func(link zab.LinkID, err error)
}

// Item is something to send: a Frame or a Body.
type Item struct {
	Frame Frame
	// Body streams bytes. The link's writer calls it after the earlier items. An error ends
	// the link, and w fails when the link has ended.
	Body func(w io.Writer) error

	// For Links.Output.
	Packets int
	Zxid    proto.Zxid // of the last packet
}

// Links is the quorum port: every connection between a leader and a learner.
// It has a goroutine for each listening address, and for each link a reader and
// a writer. Use NewLinks.
type Links struct {
	port
	opt    LinkOptions
	ctx    context.Context // ends with Shutdown
	cancel context.CancelCauseFunc

	trialMu sync.Mutex // covers the opening of the quorum port
	trial   port       // see Trial
	trials  int        // that have not ended

	mu    sync.Mutex
	last  zab.LinkID // the newest id
	links map[zab.LinkID]*link
}

// NewLinks returns a Links that does not listen yet.
func NewLinks(opt LinkOptions) *Links {
	opt.MaxBuffer = cmp.Or(opt.MaxBuffer, 2*proto.DefaultMaxBuffer)
	opt.QueueBytes = cmp.Or(opt.QueueBytes, 64<<20)
	opt.MasterQueueBytes = cmp.Or(opt.MasterQueueBytes, 32<<20)
	l := &Links{opt: opt, port: port{shared: opt.Options, maxStrangers: cmp.Or(opt.Strangers, 64)}, links: map[zab.LinkID]*link{}}
	l.trial = port{shared: opt.Options, maxStrangers: l.maxStrangers}
	l.ctx, l.cancel = context.WithCancelCause(context.Background())
	return l
}

// Listen opens a leader's quorum port on the addresses own.
func (l *Links) Listen(own []quorum.Addr) error {
	l.trialMu.Lock()
	defer l.trialMu.Unlock()
	l.trial.StopListening()
	return l.listen("quorum port", l.listenAddrs(own, quorumPort), false)
}

// ListenMaster opens an observer master's port on the hosts of own.
func (l *Links) ListenMaster(own []quorum.Addr, port int) error {
	return l.listen("observer master's port", l.listenAddrs(own, func(quorum.Addr) int { return port }), true)
}

func (l *Links) listen(name string, addrs []string, master bool) error {
	lns, err := l.listenAll(name, addrs)
	if err != nil {
		return err
	}
	return l.serve(l.ctx, name, lns, func(c net.Conn, _ uint64) error { return l.greet(c, master) })
}

// Send is Queue followed by Flush.
func (l *Links) Send(id zab.LinkID, items ...Item) {
	l.Queue(id, items...)
	l.Flush(id)
}

// Queue adds items to a link's outbox. The caller must Flush the link afterwards.
// Items for a link that has ended are dropped.
func (l *Links) Queue(id zab.LinkID, items ...Item) {
	if k := l.link(id); k != nil {
		k.out.put(items)
	}
}

// Flush writes as much of the outbox as the socket takes at once, and leaves the
// rest to the link's writer. It does not block.
func (l *Links) Flush(id zab.LinkID) {
	if k := l.link(id); k != nil {
		k.out.flush()
	}
}

// Output returns the statistics of a link's outbox.
func (l *Links) Output(id zab.LinkID) Output {
	if k := l.link(id); k != nil {
		return k.out.output()
	}
	return Output{}
}

// ResetOutput resets Output.Sent and Output.LastZxid.
func (l *Links) ResetOutput(id zab.LinkID) {
	if k := l.link(id); k != nil {
		k.out.resetOutput()
	}
}

// Idle reports whether a link has written all that was queued.
func (l *Links) Idle(id zab.LinkID) bool {
	k := l.link(id)
	return k == nil || k.out.empty()
}

// Served records that a learner is up to date, so it needs no larger backlog any more.
func (l *Links) Served(id zab.LinkID) {
	if k := l.link(id); k != nil {
		k.out.serve()
	}
}

// LoadBody has the link's reader call load for the bytes after a SNAP packet, and then Loaded.
// If the link has ended it returns false, and neither is called.
func (l *Links) LoadBody(id zab.LinkID, load func(r *bufio.Reader) error) bool {
	k := l.link(id)
	return k != nil && k.askLoad(load)
}

// Close ends a link or a Dial at once. Down reports why.
func (l *Links) Close(id zab.LinkID, why string) {
	if k := l.link(id); k != nil {
		k.end(errors.New(why))
	}
}

// Shutdown closes the port for good, ends every link and Dial, and waits for the last
// callback. A callback must neither call it nor wait for its caller.
func (l *Links) Shutdown(why string) {
	l.mu.Lock()
	l.cancel(errors.New(why))
	for _, k := range l.links {
		k.end(errors.New(why))
	}
	l.mu.Unlock()
	l.StopListening()
	l.trial.StopListening()
	l.wg.Wait()
	l.trial.wg.Wait()
}

func (l *Links) link(id zab.LinkID) *link {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.links[id]
}

// greet waits for a learner's first packet, and then runs the connection as a link.
func (l *Links) greet(raw net.Conn, master bool) (err error) {
	k := l.newLink(false)
	if master {
		k.master, k.out.limit = true, l.opt.MasterQueueBytes
	}
	var first []zab.Packet
	k.conn, err = l.handshake(l.ctx, raw, accepted, l.opt.FirstPacket, func(o *opening) (err error) {
		if err := answerIdentity(o, l.opt.Self); err != nil {
			return err
		}
		if err := l.authenticate(o, 0); err != nil {
			return err
		}
		first, err = l.firstPacket(&k.in, o)
		return err
	})
	if err != nil {
		return err
	}
	if !l.register(k, nil) {
		return context.Cause(l.ctx)
	}
	k.run(first)
	return nil
}

// firstPacket reads FOLLOWERINFO or OBSERVERINFO (docs/protocol/quorum.md#discovery).
func (l *Links) firstPacket(in *inbox, c net.Conn) ([]zab.Packet, error) {
	in.split.max = strangerData
	for {
		if err := in.fill(c); err != nil {
			return nil, fmt.Errorf("no first packet: %w", err)
		}
		first, _, err := in.batch(func(proto.PacketType) bool { return true })
		if err != nil {
			return nil, err
		}
		if len(first) == 0 {
			continue
		}
		if t := first[0].Type; t != proto.PacketFollowerInfo && t != proto.PacketObserverInfo {
			return nil, fmt.Errorf("the first packet is of type %d, not FOLLOWERINFO or OBSERVERINFO", t)
		}
		in.split.max = l.opt.MaxBuffer
		return first, nil
	}
}

// strangerData is the most that a first packet may carry: LearnerInfo is 20
// bytes.
const strangerData = 1024

// register gives a link its id and runs begin, if not nil, in a goroutine. It returns false
// after Shutdown.
func (l *Links) register(k *link, begin func()) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.ctx.Err() != nil {
		return false
	}
	l.last++
	k.id = l.last
	l.links[k.id] = k
	if begin != nil {
		l.wg.Go(begin)
	}
	return true
}

func (l *Links) forget(k *link) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.links, k.id)
}
