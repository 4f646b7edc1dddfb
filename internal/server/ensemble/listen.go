// SPDX-License-Identifier: Apache-2.0

package ensemble

import (
	"math"
	"sync"
	"sync/atomic"
	"time"

	"paddock/internal/consensus/quorum"
	"paddock/internal/consensus/zab"
	"paddock/proto"
)

// never is the time of something that is not due at all.
const never = time.Duration(math.MaxInt64)

// port names a port that learners connect to. At most one of them is open.
type port uint8

const (
	noPort     port = iota
	quorumPort      // of a leader
	masterPort      // of a follower that serves observers
)

// portFor returns the port that a server in status s has open. A leader is no
// observer master, since those exist to take load off it.
func (n *node) portFor(s zab.Status) port {
	switch {
	case s.Role == proto.Leading:
		return quorumPort
	case s.Role == proto.Following && s.Stage == zab.Broadcast && n.opt.Zab.MasterPort != 0:
		return masterPort
	}
	return noPort
}

// listener keeps the port for learners open. The loop owns it.
type listener struct {
	*node
	port    port
	retryAt time.Duration
}

// open opens p in place of the current port.
func (l *listener) open(p port) {
	if p != l.port {
		l.port = p
		l.reopen()
	}
}

// reopen opens the port at this server's current address, or schedules another attempt.
func (l *listener) reopen() {
	l.links.StopListening()
	l.retryAt = never
	own, err := l.own()
	problem := "the quorum port cannot be opened: followers cannot connect"
	switch {
	case l.port == noPort:
		return
	case l.port == masterPort && err != nil:
		return // observers look only for members; adopt opens the port when this server is one
	case l.port == masterPort:
		problem = "the observer master's port cannot be opened: no observer is served"
		err = l.links.ListenMaster(own.Addrs, l.opt.Zab.MasterPort)
	case err == nil:
		err = l.links.Listen(own.Addrs)
	}
	l.cannotListen.Store(err != nil)
	if err != nil {
		const again = time.Second
		l.log.Error(problem, "err", err, "again_in", again)
		l.retryAt = l.now() + again
	}
}

// clientPort moves the port for clients when a membership changes its address.
type clientPort struct {
	mu      sync.Mutex  // one move at a time
	pending atomic.Bool // a move is in progress or has failed; the next membership tries again
}

// changed reports whether a member's line adds, moves or removes a port.
func changed(was, is *quorum.HostPort) bool {
	return was != is && (was == nil || is == nil || *is != *was)
}

// move goes to the address of the newest membership. It may wait for a name server.
func (c *clientPort) move(n *node) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if own, err := n.own(); err == nil {
		c.pending.Store(true)
		c.pending.Store(!n.opt.ClientPort(own))
	}
}
