// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"time"

	"paddock/proto"
)

// This file has the interfaces through which the pipeline reaches connections, the log and other servers.

// Link is the network connection of a Client. No method blocks.
type Link interface {
	// Flush starts writing the reply queue to the socket.
	Flush()
	// Hangup closes the connection once the reply queue is written. why is logged, and is empty for a normal close.
	Hangup(why string)
	// Last is like Hangup, but leaves it to the caller to call Flush.
	Last(why string)
	// Reset is like Hangup, but discards the queued output.
	Reset(why string)
	// Socket returns the kernel's view of the connection, or the zero value if that is unknown.
	Socket() SocketState
	// Alive reports whether the peer is still connected, without reading from it.
	Alive() bool
	// Silence returns the time since the last data or TCP acknowledgement arrived, or 0 if the system cannot tell. The
	// first call also turns on TCP keepalive probes with the given period.
	Silence(period time.Duration) time.Duration
	// ReadAhead reads the input that has arrived, up to the amount that Client.SetReadAhead allows. Only the client's
	// Reader calls it, from within Serve or ReserveFrame.
	ReadAhead() Backlog
}

// SocketState distinguishes a stalled client from a busy server or a slow network.
type SocketState struct {
	Unread     bool // input has arrived that the server has not read yet
	WindowOpen bool // the peer has room for more output
	Unanswered bool // the peer's host has not acknowledged a probe or a retransmission

	SinceInput time.Duration // the age of the last data that has arrived
}

// Backlog is the input of a connection that has not been passed to Serve yet.
type Backlog struct {
	Pieces  [][]byte // the first starts at a frame; valid until the Reader continues
	Whole   bool     // Pieces hold everything that the peer has sent
	Ended   bool     // the peer has closed its side
	Flowing bool     // more input is likely to arrive at once
}

// Replicator makes transactions durable: on a quorum, or on a standalone server's disk.
type Replicator interface {
	// Propose is called in zxid order, under Pipeline.mu. It must encode the transactions before it returns, and must
	// not keep the list. Once they are durable, the Replicator calls Pipeline.Commit.
	Propose(list []Proposal)
}

// Proposal is a prepared transaction.
type Proposal struct {
	Txn    *proto.Txn
	Writer string // describes the client for every member's client log; "" if they already know it
}

// Leadership is the Replicator of a leader in an ensemble.
type Leadership interface {
	Replicator
	// Barrier requests a call of Pipeline.BarrierPassed once all proposals so far are committed and a quorum has
	// confirmed this leader, or else of Pipeline.BarrierFailed. It never blocks.
	Barrier(token uint64)
}

// Reconfigurer is a Leadership that can change the membership.
type Reconfigurer interface {
	// Reconfigure validates a reconfig (docs/protocol/requests.md#writes), and returns the membership that it would
	// produce as transaction z. It changes nothing. It is called under Pipeline.mu.
	Reconfigure(q *proto.Reconfig, z proto.Zxid) (config []byte, code proto.Code)
}

// Uplink is a learner's connection to its leader. No method blocks. Forward and Revalidate are called under
// Pipeline.mu, in the order in which the leader must see them.
type Uplink interface {
	// Forward buffers a REQUEST packet (docs/protocol/quorum.md#packet-types). body and ids are not modified
	// afterwards. The response to a sync arrives through Pipeline.Synced, and that to a write through Pipeline.Commit.
	Forward(session int64, cxid int32, op proto.OpCode, body []byte, ids []proto.ClientInfo)
	// Revalidate buffers a REVALIDATE packet. The response arrives through Pipeline.Revalidated.
	Revalidate(session int64, timeoutMs int32)
	// Flush sends what the other methods have buffered. Any goroutine may call it.
	Flush()
}
