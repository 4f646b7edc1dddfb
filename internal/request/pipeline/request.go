// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"bytes"
	"encoding/binary"
	"sync"
	"time"

	"paddock/internal/request/limiter"
	"paddock/internal/request/prepare"
	"paddock/internal/security/acl"
	"paddock/proto"
)

// request is a request as received from a client. A read that is served at once exists only in this form, on the
// reader's stack.
type request struct {
	xid        int32
	op         proto.OpCode
	operation  *operation
	body       []byte   // the bytes after the header; aliases the frame until the request is queued
	ids        []acl.ID // the client's identities when the request arrived
	received   time.Duration
	refusal    proto.Code      // if not OK, the request is not executed and gets this error
	keeperRead *keeperRead     // set for one of Keeper's reads
	ticket     *limiter.Ticket // nil unless a rate limit applies

	submitted time.Duration // when it joined its client's queue; 0 if it has not
}

// queuedRequest is a request that outlives its frame. Use the predicates to tell its kind. They test three fields, and
// not one enum, because pending changes under another lock than the others. A read needs no client, since only its
// own client's queue refers to it.
//
//	kind                            client  write  pending  in a queue  predicates
//	read                            nil     nil    false    yes         isRead, needsNoCommit
//	sync                            set     nil    true     yes         isSync
//	sync, once confirmed            set     nil    false    yes         isSync, needsNoCommit
//	client's write                  set     set    true     yes         isClientWrite, awaitsTxn
//	the same, refused by the role   set     set    false    yes         isClientWrite, needsNoCommit
//	createSession of a handshake    set     set    true     no          awaitsTxn
//	learner's or server's write     nil     set    true     no          awaitsTxn
type queuedRequest struct {
	// These are set before the request is queued or proposed, and are immutable afterwards. The contents of write are
	// the exception: the leader prepares them under Pipeline.mu, and the applier reads them after the commit.
	request
	client *Client
	write  *prepare.Request
	claim  *limiter.Claim // on the inputBudget, if the write's frame needed one
	weight int            // bytes that it counts for in addition to its body; see size

	// While the request is in a queue, requestQueue.mu guards these. Otherwise Pipeline.mu does.
	next    *queuedRequest
	pending bool // it waits for its transaction, or for the leader to confirm a sync
	dropped bool // it was removed from its queue without a response
	// sent is set when a learner forwards the request. A leader sets it only when it proposes a createSession of its
	// own. Either way the applier will look the request up by session, and a role change must deal with it.
	sent bool

	// What it holds against the limits. Whoever completes or drops the request releases it with admission.uncount.
	counted     bool  // it is part of admission.outstanding
	largeBytes  int   // its part of admission.largeBytes
	commonBytes int64 // its part of inputBudget.common

	// For the metrics and the slow log.
	handedOff time.Duration // when a write was submitted or, later, proposed; written under Pipeline.mu
	result    responseInfo  // written by the applier
}

var (
	writePool = sync.Pool{New: func() any { return &queuedRequest{write: new(prepare.Request)} }}
	readPool  = sync.Pool{New: func() any { return new(queuedRequest) }}
)

// newWrite returns an undecoded write. It copies the body, because the transaction will point into it.
func newWrite(req *request, session int64) *queuedRequest {
	r := writePool.Get().(*queuedRequest)
	r.request, r.pending = *req, true
	r.body = bytes.Clone(req.body)
	w := r.write
	w.Op, w.Prepare, w.Session, w.Cxid, w.IDs = req.op, req.operation.prepare, session, req.xid, req.ids
	return r
}

// newCreateSession returns the write that creates a session.
func newCreateSession(id int64, timeoutMs int32, now time.Duration) *queuedRequest {
	r := newWrite(&request{op: proto.OpCreateSession, operation: createSession, received: now}, id)
	r.body = binary.BigEndian.AppendUint32(nil, uint32(timeoutMs))
	r.write.Decode(r.operation.decode, r.body, len(r.body))
	return r
}

// newRead returns a copy of a read or a sync that stays valid after Serve returns.
func newRead(req *request) *queuedRequest {
	if req.keeperRead != nil { // its reader waits for it, so the frame stays valid
		return &queuedRequest{request: *req}
	}
	r := readPool.Get().(*queuedRequest)
	body := append(r.body[:0], req.body...)
	r.request = *req
	r.body = body
	return r
}

func (r *queuedRequest) isRead() bool        { return r.write == nil && r.client == nil }
func (r *queuedRequest) isSync() bool        { return r.write == nil && r.client != nil }
func (r *queuedRequest) awaitsTxn() bool     { return r.write != nil && r.pending }
func (r *queuedRequest) needsNoCommit() bool { return !r.pending }

func (r *queuedRequest) isClientWrite() bool {
	return r.write != nil && r.client != nil && r.op != proto.OpCreateSession
}

// A long multi costs more time than its size suggests, and other clients' writes wait behind it. So each step beyond
// freeSteps adds stepBytes to its size.
const freeSteps, stepBytes = 100, 256

// decode decodes the body of a write, and sets its weight.
func (r *queuedRequest) decode(o *Options) proto.Code {
	code := r.write.Decode(r.operation.decode, r.body, o.MaxRecord)
	r.weight = r.write.Weight(o.MaxRequest) + stepBytes*max(0, len(r.write.Steps)-freeSteps)
	return code
}

// size returns the bytes that a write or a sync counts for in batches and queues.
func (r *queuedRequest) size() int { return len(r.body) + r.weight }

// maxPooledBody bounds the buffer, in bytes, that a pooled read keeps. It fits any usual path, and keeps the pool from
// retaining the body of a rare large read.
const maxPooledBody = 512

// free returns a completed request to its pool.
func (r *queuedRequest) free() {
	switch {
	case r.write != nil:
		r.write.Reset()
		*r = queuedRequest{write: r.write}
		writePool.Put(r)
	case r.keeperRead != nil: // its reader still uses the body
	case r.operation.kind != kindSync && cap(r.body) <= maxPooledBody: // a role may still refer to a sync
		*r = queuedRequest{request: request{body: r.body}}
		readPool.Put(r)
	}
}

// succeeded reports whether t is a successful write to znodes.
func succeeded(t *proto.Txn) bool {
	if m, ok := t.Body.(*proto.MultiTxn); ok {
		return !m.Failed()
	}
	return t.Type != proto.OpError && t.Type != proto.OpCreateSession && t.Type != proto.OpCloseSession
}

// acceptedFromOwner reports whether the leader accepted t as coming from the session's current server, even if the
// write then failed. ErrBadArguments does not count, because an observer master replaces a stale write with one that
// fails in this way (see Relay).
func acceptedFromOwner(t *proto.Txn) bool {
	code := proto.OK
	switch body := t.Body.(type) {
	case *proto.ErrorTxn:
		code = body.Err
	case *proto.MultiTxn:
		for _, op := range body.Ops {
			if e, ok := op.Body.(*proto.ErrorTxn); ok && code == proto.OK {
				code = e.Err
			}
		}
	}
	switch code {
	case proto.ErrSessionMoved, proto.ErrSessionExpired, proto.ErrBadArguments,
		proto.ErrMarshalling, proto.ErrUnimplemented:
		return false
	}
	return t.Type != proto.OpCreateSession && t.Type != proto.OpCloseSession
}
