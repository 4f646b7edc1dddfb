// SPDX-License-Identifier: Apache-2.0

package pipeline

import "paddock/proto"

// This file has the operator's commands for a running pipeline.

// SetLimits applies these fields of opt: Limits, Rules, the session timeout bounds, ConnectionBucket, SlowRequest and
// EnforceQuota. Connected clients keep their timeouts. Calls must not overlap.
func (p *Pipeline) SetLimits(opt Options) { p.admission.set(&opt) }

// End requests that a session be closed. The request can be lost in a leader change, so the caller repeats it until the
// session is gone.
func (p *Pipeline) End(id int64) {
	s := p.sessions.Get(id)
	if s == nil {
		return
	}
	if s.End() { // succeeds only for a local session
		p.endSession(s)
		return
	}
	if l, ok := p.role().(*leader); ok && s.SetClosing() {
		l.proposeWithoutClient([]*queuedRequest{newEnd(id)}, nil)
	}
	// The leader accepts a closeSession from any learner. With this cxid, it matches no client's request.
	p.asLearner(func(l *learner) { l.up.Forward(id, proto.XidEnded, proto.OpCloseSession, nil, nil) })
	p.role().flush()
}
