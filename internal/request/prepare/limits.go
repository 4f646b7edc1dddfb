// SPDX-License-Identifier: Apache-2.0

package prepare

import (
	"fmt"
	"math"
	"time"

	"paddock/jute"
	"paddock/proto"
)

// quota refuses a change that would pass a hard limit, measured by committed usage.
func (p *Preparer) quota(path string, count, bytes int64) proto.Code {
	if p.opt.EnforceQuota == nil || !p.opt.EnforceQuota() {
		return proto.OK
	}
	q, ok, err := p.view.Quota(path)
	switch {
	case err != nil:
		return proto.ErrMarshalling
	case ok && count > 0 && q.Limits.CountHard > -1 && q.Used.Count+count > q.Limits.CountHard,
		ok && bytes != 0 && q.Limits.BytesHard > -1 && q.Used.Bytes+bytes > q.Limits.BytesHard:
		if p.opt.OverQuota != nil {
			p.opt.OverQuota(q.Path, p.req.IDs)
		}
		if p.now-p.quotaWarnedAt >= time.Minute.Milliseconds() {
			p.quotaWarnedAt = p.now
			p.opt.Logger.Warn("a hard quota refuses writes", "path", q.Path,
				"count", q.Used.Count, "countLimit", q.Limits.CountHard, "bytes", q.Used.Bytes, "bytesLimit", q.Limits.BytesHard)
		}
		return proto.ErrQuotaExceeded
	}
	return proto.OK
}

// pathBytesPerEphemeral turns Options.MaxEphemerals into a bound on the bytes of their paths.
const pathBytesPerEphemeral = 256

// mayOwnMore reports whether the request's session may create another ephemeral znode. Like
// a quota, it measures committed usage.
//
// The limit bounds the transaction that closes the session, during which all clients wait.
// Several smaller transactions would be unsafe: an election between them would leave a live
// session without some of its locks.
func (p *Preparer) mayOwnMore() bool {
	id, limit := p.req.Session, p.opt.MaxEphemerals
	count, bytes := p.view.NumEphemerals(id), p.view.EphemeralBytes(id)
	if limit == 0 || count < limit && bytes < int64(limit)*pathBytesPerEphemeral {
		return true
	}
	if p.now-p.warnedAt >= time.Minute.Milliseconds() {
		p.warnedAt = p.now
		p.opt.Logger.Warn("a session has too many ephemeral znodes: its requests for more are declined",
			"session", fmt.Sprintf("%#x", uint64(id)), "znodes", count, "pathBytes", bytes, "maxEphemeralsPerSession", limit)
	}
	return false
}

// hasRoom reports whether the tree can hold that many bytes of data at path, whose state
// is s, for that ephemeralOwner, and a new ACL of aclBytes. Transactions in flight count as applied.
//
// The check comes before the log, because every server must apply what is committed, at
// each of its starts. The answer without room is QUOTAEXCEEDED, which clients do not retry.
func (p *Preparer) hasRoom(path string, s *state, data int, owner, aclBytes int64) bool {
	if s.exists && data <= int(s.dataLen) {
		return true
	}
	room := p.view.Room()
	used := room.Used + p.inflight.grown.room
	next := footprintOf(path, data, owner)
	more := next.minus(footprint(path, s))
	if more.room > 0 && used+more.room > room.Limit || room.Short && next.room == 0 {
		if !p.full {
			p.full = true
			p.opt.Logger.Warn("there is no room for more znodes or data: requests that add some are declined, "+
				"deletes and reads are served (maximum tree size reached, or out of memory)",
				"bytes", used, "limit", room.Limit, "systemHasMemory", !room.Short)
		}
		return false
	}
	if p.full && used < room.Limit-room.Limit/64 { // not after each single delete
		p.full = false
		p.opt.Logger.Info("there is room for znodes and data again", "bytes", used, "limit", room.Limit)
	}
	more.held.All += aclBytes
	return p.memoryAllows(path, more.held)
}

// maxBody returns the size of the largest body of a transaction. Neither a learner nor
// recovery could read a larger one. A request is smaller, but its transaction may grow.
func (p *Preparer) maxBody() int {
	const headerAndDigest = 32 + 12
	return p.opt.MaxRecord - headerAndDigest
}

// fits reports whether body is small enough after its ACL was fixed: "auth" expands to
// all identities of the client. A multi thus ends at the step that makes it too large.
func (p *Preparer) fits(asked, fixed []proto.ACL, body jute.Record) bool {
	if &asked[0] == &fixed[0] {
		return true
	}
	p.expanded += jute.Size(body)
	return p.expanded <= p.maxBody()
}

// highSequence is 80% of the largest sequence number, the doctor's threshold.
const highSequence = math.MaxInt32 - math.MaxInt32/5

// checkSequence counts and logs a sequential create whose number is near or past the overflow.
func (p *Preparer) checkSequence(parent string, number int32) {
	if number >= 0 && number < highSequence {
		return
	}
	if p.opt.HighSequence != nil {
		p.opt.HighSequence()
	}
	if p.now-p.sequenceWarnedAt < time.Minute.Milliseconds() {
		return
	}
	p.sequenceWarnedAt = p.now
	problem := "a sequence counter is close to overflow"
	if number < 0 || number == math.MaxInt32 {
		problem = "a sequence counter has overflowed"
	}
	p.opt.Logger.Warn(problem+": move the application to a new parent znode",
		"path", parent, "counter", number, "max", math.MaxInt32)
}
