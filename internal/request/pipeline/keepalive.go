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

// keepaliveState is what the reader keeps of a client that has been held.
type keepaliveState struct {
	backlogged bool // its requests may have waited unread, so they are no signs of life
	closing    bool // a closeSession is among them
	strict     bool // see notePing

	sincePoll  time.Duration // for which it was held since the last look
	flowing    bool          // the last look has found much
	pingsAhead int           // pings that are answered, and that the reader has yet to reach

	// See reassure.
	quietFor time.Duration // for which no ping could be expected in sight
	arrived  int64         // frames from the client, when that time began
	sent     int64         // frames for the client, at the last look

	// The frames up to the number lastSeen had arrived at seenAt.
	lastSeen int64
	seenAt   time.Duration
}

// pollPeriod is how long a client waits for w between two looks at its input. A look takes several system calls, and
// thousands of writers may be queued for memory, so those are checked only as often as their pings require. Other
// waiters need polling, to find the rest of a frame, or a closeSession.
func (c *Client) pollPeriod(w waiter) time.Duration {
	period := c.timeout() / 16
	if claim, ok := w.(frameClaim); ok && claim.Queued() {
		return period
	}
	period = min(period, 250*time.Millisecond)
	if c.reader.keepalive.flowing {
		return period / 4
	}
	return period
}

// silenceResolution is how exact Link.Silence is: a tick of the kernel's clock.
const silenceResolution = 10 * time.Millisecond

// touchIfHeard renews the session as of the last bytes or acknowledgement from the client. It renews
// it once for each, since a learner's report has no time. It reports whether they have just arrived.
func (c *Client) touchIfHeard() (justNow bool) {
	before := c.srv.now()
	silence := c.link.Silence(c.timeout() / 8)
	if before-silence >= time.Duration(c.admission.heard.Load()) {
		latest := c.srv.now() - silence + silenceResolution
		c.admission.heard.Store(int64(latest))
		c.touch(latest)
	}
	return silence <= silenceResolution
}

// tendThrottled is called whenever a held client's reader wakes. It reports false if it has disconnected the client.
func (rd *Reader) tendThrottled(c *Client, w waiter) bool {
	if rd.p.stopped.Load() || c.revoked.Load() || c.session.Closing() {
		rd.disconnect(c, "")
		return false
	}
	ka := &c.reader.keepalive
	if ka.sincePoll < c.pollPeriod(w) {
		return true
	}
	input := c.link.ReadAhead()
	var seen frameCounter
	seen.count(rd.unserved)
	for _, piece := range input.Pieces {
		seen.count(piece)
	}
	ka.closing = seen.closes
	ka.flowing = input.Flowing
	left := input.Ended || c.out.Closed() || !c.link.Alive()
	if left && !ka.closing { // kazoo does not wait for the answer to its close, and its locks must still go
		rd.disconnect(c, "")
		return false
	}
	c.touchIfHeard()
	now := rd.p.now()
	if c.leaseExpired(c.session, now) { // a reply would tell the client that it still has its locks
		rd.disconnect(c, whyLeaseExpired)
		return false
	}
	served := c.stats.received.Load()
	if served >= ka.lastSeen {
		ka.lastSeen = served + seen.frames
		ka.seenAt = now
	}
	c.respondToPingsAhead(seen.pings, now)
	c.sendKeepalive(input.Whole, served+seen.frames)
	rd.p.disconnectStalledSenders(w)
	ka.sincePoll = 0
	return true
}

// pingsPerPoll bounds the replies that a flood of pings queues at once.
const pingsPerPoll = 64

// respondToPingsAhead answers those of the pings in sight that have no reply yet.
func (c *Client) respondToPingsAhead(inSight int, now time.Duration) {
	ka := &c.reader.keepalive
	for range min(inSight-ka.pingsAhead, pingsPerPoll) {
		ka.pingsAhead++
		ka.quietFor = 0
		ping := request{xid: proto.XidPing, op: proto.OpPing, operation: lookup(proto.OpPing), received: now}
		c.send(&ping, proto.Zxid(c.srv.applied.Load()), proto.OK, nil, now)
	}
}

// No library passes these frames on to its application.
var (
	// unsolicitedPing is for kazoo, which accepts no other frame in place of the reply. Libraries that are not strict
	// cannot tell it from a late reply. It has the zxid -1, so that package zk takes it for no proof of its session.
	unsolicitedPing = reply.AppendHeader(nil, &reply.Header{Xid: proto.XidPing, Zxid: -1})

	// unwatchedEvent is for a strict client, which is content with any frame. No such znode exists, and recursive
	// watches get no events of this type.
	unwatchedEvent = reply.AppendEvent(nil, proto.EventChildrenChanged, -1, "/zookeeper/held")
)

// sendKeepalive keeps a client from giving the server up when there is no ping to answer. Unless its whole input is in
// sight, a ping may be hidden. And a client that keeps sending does not ping, though it wants a frame now and then.
// arrived is the number of its frames so far.
func (c *Client) sendKeepalive(whole bool, arrived int64) {
	ka := &c.reader.keepalive
	gotFrame := c.out.Stats().Sent != ka.sent
	ka.quietFor += ka.sincePoll
	switch {
	case whole && (gotFrame || arrived == ka.arrived):
		ka.quietFor = ka.sincePoll
		ka.arrived = arrived
	case ka.quietFor >= c.timeout()/8: // kazoo wants a reply within a third of its timeout, less 0.4 s
		frame := unsolicitedPing
		if ka.strict {
			frame = unwatchedEvent
		}
		c.out.AddFrames(frame, nil)
		ka.quietFor = 0
		ka.arrived = arrived
	}
	ka.sent = c.out.Stats().Sent
}

// notePing is called for each ping that the reader reaches. It reports whether the ping has its reply.
//
// The Rust crate zookeeper-client is strict: it closes its connection at a reply without a ping. It is known by
// a ping right after the handshake, for which other libraries wait until they have been idle.
func (c *Client) notePing(received time.Duration) (answered bool) {
	ka := &c.reader.keepalive
	if received-c.acceptedAt < min(c.timeout()/8, 500*time.Millisecond) {
		ka.strict = true
	}
	if ka.pingsAhead == 0 {
		return false
	}
	ka.pingsAhead--
	return true
}

// waitedBehind returns for how long, at least, the current request has waited behind held ones.
func (c *Client) waitedBehind(req *request) time.Duration {
	ka := &c.reader.keepalive
	if c.stats.received.Load() > ka.lastSeen {
		return 0
	}
	return max(0, req.received-ka.seenAt)
}

// A frameCounter counts the requests in a connection's bytes.
type frameCounter struct {
	frames int64
	pings  int
	closes bool

	head    [4 + headerLen]byte // of the next frame
	headLen int
	skip    int  // bytes of the last frame's record that are still to come
	broken  bool // the connection will end at this frame
}

// count takes the next bytes, which may end anywhere. The first must begin a frame.
func (s *frameCounter) count(data []byte) {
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

func (s *frameCounter) countHead() {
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
