// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"encoding/binary"
	"time"

	"paddock/internal/request/reply"
	"paddock/proto"
)

// This file keeps a throttled client connected. A client is throttled while one of its requests waits for a rate limit
// or for memory. Its pings are stuck behind that request, so the reader polls the socket, reads ahead and responds to
// them. Only newly arrived input renews the session, because a request that is served now may have been sent long ago
// by a host that has since died. See docs/internals/decisions/0023-limits-make-requests-wait.md.

// keepaliveState is the state of a client that is or was throttled. Its reader owns it.
type keepaliveState struct {
	backlogged  bool // its requests may be old, so serving them does not renew the session
	closeQueued bool // a closeSession is among the waiting requests
	strict      bool // it rejects unsolicited ping responses; see notePing

	sincePoll  time.Duration // time spent throttled since the last poll
	flowing    bool          // the last poll found input arriving quickly
	pingsAhead int           // pings that already have a response, but that Serve has not reached

	// See sendKeepalive.
	quietFor       time.Duration // how long the client may have been waiting for a frame
	framesReceived int64         // frames received from the client when quietFor began
	framesSent     int64         // frames sent to the client as of the last poll

	// The first framesSeen frames of the connection had arrived by framesSeenAt. See waitedBehind.
	framesSeen   int64
	framesSeenAt time.Duration
}

// pollPeriod returns how often to poll a client's input while it waits for w. A poll takes several system calls, and
// thousands of writers may be queued for memory, so those are polled only as often as their pings require. Other
// clients are polled faster, to notice the rest of a frame or a closeSession.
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

// silenceResolution is the precision of Link.Silence: one tick of the kernel's clock.
const silenceResolution = 10 * time.Millisecond

// touchIfHeard renews the session as of the last data or TCP acknowledgement from the client, and reports whether that
// arrived just now. Each arrival renews it only once, because a learner's report to the leader has no timestamp and
// would extend the session every time.
func (c *Client) touchIfHeard() (justNow bool) {
	before := c.srv.now()
	silence := c.link.Silence(c.timeout() / 8)
	if before-silence >= time.Duration(c.admission.renewedUpTo.Load()) {
		latest := c.srv.now() - silence + silenceResolution
		c.admission.renewedUpTo.Store(int64(latest))
		c.touch(latest)
	}
	return silence <= silenceResolution
}

// tendThrottled runs whenever a throttled client's reader wakes up, and polls the input if that is due. It reports
// false if it has disconnected the client.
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
	ka.closeQueued = seen.closes
	ka.flowing = input.Flowing
	left := input.Ended || c.out.Closed() || !c.link.Alive()
	if left && !ka.closeQueued { // kazoo disconnects right after closeSession, which must still release its locks
		rd.disconnect(c, "")
		return false
	}
	c.touchIfHeard()
	now := rd.p.now()
	if c.leaseExpired(c.session, now) { // any response would tell the client that it still holds its locks
		rd.disconnect(c, whyLeaseExpired)
		return false
	}
	served := c.stats.received.Load()
	if served >= ka.framesSeen {
		ka.framesSeen = served + seen.frames
		ka.framesSeenAt = now
	}
	c.respondToPingsAhead(seen.pings, now)
	c.sendKeepalive(input.Whole, served+seen.frames)
	rd.p.disconnectStalledSenders(w)
	ka.sincePoll = 0
	return true
}

// pingsPerPoll bounds the responses that a flood of pings can queue at once.
const pingsPerPoll = 64

// respondToPingsAhead responds to the new ones among the inSight pings that the poll has found.
func (c *Client) respondToPingsAhead(inSight int, now time.Duration) {
	ka := &c.reader.keepalive
	for range min(inSight-ka.pingsAhead, pingsPerPoll) {
		ka.pingsAhead++
		ka.quietFor = 0
		ping := request{xid: proto.XidPing, op: proto.OpPing, operation: lookup(proto.OpPing), received: now}
		c.send(&ping, proto.Zxid(c.srv.applied.Load()), proto.OK, nil, now)
	}
}

// The two keepalive frames. No client library passes them on to the application.
var (
	// unsolicitedPing is a ping response without a ping. kazoo accepts no other frame, and most libraries take it for a
	// late response. Its zxid is -1, so that package zk does not treat it as proof of a live session.
	unsolicitedPing = reply.AppendHeader(nil, &reply.Header{Xid: proto.XidPing, Zxid: -1})

	// unwatchedEvent is for a strict client, which accepts any valid frame as a sign of life. The znode does not exist,
	// and recursive watches get no events of this type.
	unwatchedEvent = reply.AppendEvent(nil, proto.EventChildrenChanged, -1, "/zookeeper/held")
)

// sendKeepalive keeps a client from timing out when there is no ping to respond to. That happens in two ways: the ping
// is beyond what could be read ahead (whole is false), or the client is busy sending and so does not ping, yet expects
// a frame now and then. arrived is the number of frames received so far.
func (c *Client) sendKeepalive(whole bool, framesReceived int64) {
	ka := &c.reader.keepalive
	gotFrame := c.out.Stats().Sent != ka.framesSent
	ka.quietFor += ka.sincePoll
	switch {
	case whole && (gotFrame || framesReceived == ka.framesReceived):
		ka.quietFor = ka.sincePoll
		ka.framesReceived = framesReceived
	case ka.quietFor >= c.timeout()/8: // kazoo's read timeout is a third of its session timeout, less 0.4 s
		frame := unsolicitedPing
		if ka.strict {
			frame = unwatchedEvent
		}
		c.out.AddFrames(frame, nil)
		ka.quietFor = 0
		ka.framesReceived = framesReceived
	}
	ka.framesSent = c.out.Stats().Sent
}

// notePing is called for each ping that Serve reaches, and reports whether a poll has already responded to it.
//
// It also detects a strict client. The Rust crate zookeeper-client closes its connection on an unsolicited ping
// response. It is the only library that pings right after the handshake; the others wait until they are idle.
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

// waitedBehind returns a lower bound on how long req has waited behind throttled requests.
func (c *Client) waitedBehind(req *request) time.Duration {
	ka := &c.reader.keepalive
	if c.stats.received.Load() > ka.framesSeen {
		return 0
	}
	return max(0, req.received-ka.framesSeenAt)
}

// A frameCounter counts the requests in a connection's unserved input.
type frameCounter struct {
	frames int64
	pings  int
	closes bool

	head    [4 + headerLen]byte // length prefix and header of the next frame
	headLen int
	skip    int  // bytes of the current frame's body that are still to come
	broken  bool // a frame is too short, so the connection will end there
}

// count consumes the next piece of input. Pieces may split frames anywhere, but the first must start at a frame.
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
