// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"encoding/binary"
	"time"

	"paddock/internal/request/reply"
	"paddock/proto"
)

// This file keeps a throttled client connected (docs/internals/decisions/0023-limits-make-requests-wait.md). A client
// is throttled while one of its requests waits in Reader.waitKeepingAlive, for a rate limit or for memory. Its pings
// are stuck behind that request. So the reader wakes up every pollPeriod, reads ahead without serving anything, and
// does three independent jobs:
//
//  - It renews the session if new input has arrived (touchIfHeard). Serving a request that has waited
//    must not renew it, because the sender may have died since.
//  - It responds to the pings that it finds (respondToPingsAhead). Serve later skips them (notePing).
//  - If the client has had no frame for too long, it sends an unsolicited one (sendKeepalive).

// keepaliveState is the state of a client that is or was throttled. Its reader owns it.
type keepaliveState struct {
	// Polling.
	sincePoll   time.Duration // time spent throttled since the last poll; waitKeepingAlive adds to it
	flowing     bool          // the last poll found input arriving quickly, so poll more often
	closeQueued bool          // the last poll found a closeSession among the waiting requests

	// backlogged means that the client's next requests may be old. A wait for a rate limit or for memory sets it, and
	// checkSession clears it once the reader has caught up with the socket.
	backlogged bool

	pingsAhead int // pings that already have a response, but that Serve has not reached

	// For sendKeepalive.
	strict         bool          // the client rejects unsolicited ping responses; see notePing
	quietFor       time.Duration // how long the client may have been waiting for a frame
	framesReceived int64         // number of frames from the client when quietFor began
	framesSent     int64         // number of frames to the client at the last poll

	// For waitedBehind: the connection's first framesSeen frames had all arrived by the instant framesSeenAt.
	framesSeen   int64
	framesSeenAt time.Duration
}

// pollPeriod returns how often to poll a client's input while it waits for w. A sixteenth of the timeout is enough for
// its pings, and keeps the system calls cheap when thousands of writers are queued for memory. Other clients are polled
// faster, to notice the rest of a frame or a closeSession.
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
	// The arrival time is only known to lie between earliest and latest. Comparing this arrival's lower bound with the
	// last one's upper bound makes sure that the same arrival is not counted twice.
	earliest := before - silence
	if earliest >= time.Duration(c.admission.renewedUpTo.Load()) {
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

	// Scan the unserved input: the rest of the current call of Serve, and what has arrived since.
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
	hasServedAllSeen := served >= ka.framesSeen
	if hasServedAllSeen {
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
// a frame now and then. framesReceived counts its frames so far, served or not.
func (c *Client) sendKeepalive(whole bool, framesReceived int64) {
	ka := &c.reader.keepalive
	gotFrame := c.out.Stats().Sent != ka.framesSent
	ka.quietFor += ka.sincePoll
	isIdle := framesReceived == ka.framesReceived
	switch {
	case whole && (gotFrame || isIdle):
		// No ping is hidden, and the client either got a frame or will ping when it needs one. That frame may have
		// been sent right after the last poll, so the wait restarts from there and not from now.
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
func (c *Client) notePing(received time.Duration) (responded bool) {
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

// waitedBehind returns a lower bound on how long req has waited behind throttled requests, which counts as its own time
// throttled. It is 0 unless an earlier poll has seen req.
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
