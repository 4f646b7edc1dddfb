// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"encoding/binary"
	"time"

	"paddock/internal/request/reply"
	"paddock/proto"
)

// A client is held while its request waits for a rule or for memory. Its pings are behind that request, so
// the reader looks ahead and answers them. Only what has arrived from the client renews its session: a
// request that is served now may have been sent long ago, by a host that has died since.
// docs/internals/decisions/0023-limits-make-requests-wait.md has the reasons.

// heldState is what the reader keeps of a client that has been held.
type heldState struct {
	behind  bool // its requests may have waited unread, so they are no signs of life
	closing bool // a closeSession is among them
	strict  bool // see notePing

	sinceLook  time.Duration // for which it was held since the last look
	flowing    bool          // the last look has found much
	pingsAhead int           // pings that are answered, and that the reader has yet to reach

	// See reassure.
	unassured time.Duration // for which no ping could be expected in sight
	arrived   int64         // frames from the client, when that time began
	sent      int64         // frames for the client, at the last look

	// The frames up to the number lastSeen had arrived at seenAt.
	lastSeen int64
	seenAt   time.Duration
}

// lookPeriod is how long a client waits for w between two looks at its input. A look takes several system calls, and
// thousands of writers may be queued for memory, so those are checked only as often as their pings require. Other
// waiters need polling, to find the rest of a frame, or a closeSession.
func (c *Client) lookPeriod(w waiter) time.Duration {
	period := c.timeout() / 16
	if claim, ok := w.(frameClaim); ok && claim.Queued() {
		return period
	}
	period = min(period, 250*time.Millisecond)
	if c.reader.held.flowing {
		return period / 4
	}
	return period
}

// silenceGrain is how exact Link.Silence is: a tick of the kernel's clock.
const silenceGrain = 10 * time.Millisecond

// touchIfHeard renews the session as of the last bytes or acknowledgement from the client. It renews
// it once for each, since a learner's report has no time. It reports whether they have just arrived.
func (c *Client) touchIfHeard() (justNow bool) {
	before := c.srv.now()
	silence := c.link.Silence(c.timeout() / 8)
	if before-silence >= time.Duration(c.admission.heard.Load()) {
		latest := c.srv.now() - silence + silenceGrain
		c.admission.heard.Store(int64(latest))
		c.touch(latest)
	}
	return silence <= silenceGrain
}

// keepHeld is called whenever a held client's reader wakes. It reports false if it has disconnected the client.
func (r *Reader) keepHeld(c *Client, w waiter) bool {
	if r.p.stopped.Load() || c.revoked.Load() || c.session.Closing() {
		r.disconnect(c, "")
		return false
	}
	h := &c.reader.held
	if h.sinceLook < c.lookPeriod(w) {
		return true
	}
	input := c.link.ReadAhead()
	var seen census
	seen.count(r.unserved)
	for _, piece := range input.Pieces {
		seen.count(piece)
	}
	h.closing = seen.closes
	h.flowing = input.Flowing
	left := input.Ended || c.out.Closed() || !c.link.Alive()
	if left && !h.closing { // kazoo does not wait for the answer to its close, and its locks must still go
		r.disconnect(c, "")
		return false
	}
	c.touchIfHeard()
	now := r.p.now()
	if c.lapsed(c.session, now) { // a reply would tell the client that it still has its locks
		r.disconnect(c, whyLapsed)
		return false
	}
	served := c.stats.received.Load()
	if served >= h.lastSeen {
		h.lastSeen = served + seen.frames
		h.seenAt = now
	}
	c.answerPingsAhead(seen.pings, now)
	c.reassure(input.Whole, served+seen.frames)
	r.p.disconnectStalledSenders(w)
	h.sinceLook = 0
	return true
}

// pingsPerLook bounds the replies that a flood of pings queues at once.
const pingsPerLook = 64

// answerPingsAhead answers those of the pings in sight that have no reply yet.
func (c *Client) answerPingsAhead(inSight int, now time.Duration) {
	h := &c.reader.held
	for range min(inSight-h.pingsAhead, pingsPerLook) {
		h.pingsAhead++
		h.unassured = 0
		ping := call{xid: proto.XidPing, op: proto.OpPing, row: lookup(proto.OpPing), received: now}
		c.send(&ping, proto.Zxid(c.srv.applied.Load()), proto.OK, nil, now)
	}
}

// No library passes these frames on to its application.
var (
	// presumedPing is for kazoo, which accepts no other frame in place of the reply. Libraries that are not strict
	// cannot tell it from a late reply. It has the zxid -1, so that package zk takes it for no proof of its session.
	presumedPing = reply.AppendHeader(nil, &reply.Header{Xid: proto.XidPing, Zxid: -1})

	// unwatchedEvent is for a strict client, which is content with any frame. No such znode exists, and recursive
	// watches get no events of this type.
	unwatchedEvent = reply.AppendEvent(nil, proto.EventChildrenChanged, -1, "/zookeeper/held")
)

// reassure keeps a client from giving the server up when there is no ping to answer. Unless its whole input is in
// sight, a ping may be hidden. And a client that keeps sending does not ping, though it wants a frame now and then.
// arrived is the number of its frames so far.
func (c *Client) reassure(whole bool, arrived int64) {
	h := &c.reader.held
	gotFrame := c.out.Stats().Sent != h.sent
	h.unassured += h.sinceLook
	switch {
	case whole && (gotFrame || arrived == h.arrived):
		h.unassured = h.sinceLook
		h.arrived = arrived
	case h.unassured >= c.timeout()/8: // kazoo wants a reply within a third of its timeout, less 0.4 s
		frame := presumedPing
		if h.strict {
			frame = unwatchedEvent
		}
		c.out.AddFrames(frame, nil)
		h.unassured = 0
		h.arrived = arrived
	}
	h.sent = c.out.Stats().Sent
}

// notePing is called for each ping that the reader reaches. It reports whether the ping has its reply.
//
// The Rust crate zookeeper-client is strict: it closes its connection at a reply without a ping. It is known by
// a ping right after the handshake, for which other libraries wait until they have been idle.
func (c *Client) notePing(received time.Duration) (answered bool) {
	h := &c.reader.held
	if received-c.greeted < min(c.timeout()/8, 500*time.Millisecond) {
		h.strict = true
	}
	if h.pingsAhead == 0 {
		return false
	}
	h.pingsAhead--
	return true
}

// waitedBehind returns for how long, at least, the current request has waited behind held ones.
func (c *Client) waitedBehind(q *call) time.Duration {
	h := &c.reader.held
	if c.stats.received.Load() > h.lastSeen {
		return 0
	}
	return max(0, q.received-h.seenAt)
}

// A census counts the requests in a connection's bytes.
type census struct {
	frames int64
	pings  int
	closes bool

	head    [4 + headerLen]byte // of the next frame
	headLen int
	skip    int  // bytes of the last frame's record that are still to come
	broken  bool // the connection will end at this frame
}

// count takes the next bytes, which may end anywhere. The first must begin a frame.
func (s *census) count(data []byte) {
	for len(data) > 0 && !s.broken {
		skipped := min(s.skip, len(data))
		s.skip -= skipped
		copied := copy(s.head[s.headLen:], data[skipped:])
		s.headLen += copied
		data = data[skipped+copied:]
		if s.headLen == len(s.head) {
			s.countHead()
		}
	}
}

func (s *census) countHead() {
	length := int(int32(binary.BigEndian.Uint32(s.head[:])))
	if length < headerLen {
		s.broken = true
		return
	}
	s.headLen = 0
	s.skip = length - headerLen
	s.frames++
	switch opOf(s.head[4:]) {
	case proto.OpPing:
		s.pings++
	case proto.OpCloseSession:
		s.closes = true
	}
}
