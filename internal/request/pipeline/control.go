// SPDX-License-Identifier: Apache-2.0

package pipeline

import "paddock/proto"

// This file has what an operator may do to a running pipeline.

// SetLimits takes from opt the Limits, the Rules, the bounds of session timeouts, the ConnectionBucket, SlowRequest and
// EnforceQuota. A connected client keeps its timeout. Calls must not overlap.
func (p *Pipeline) SetLimits(opt Options) { p.admission.set(&opt) }

// End asks for the end of a session, as its client could. The request may be lost with a leader,
// so the caller repeats it until the session is gone.
func (p *Pipeline) End(id int64) {
	s := p.sessions.Get(id)
	if s == nil {
		return
	}
	if s.End() { // a local one
		p.endSession(s)
		return
	}
	if l, ok := p.role().(*leader); ok && s.SetClosing() {
		l.proposeOwn(proto.OpCloseSession, id, "")
	}
	// A leader takes a closeSession from any learner. Its cxid is that of an expiry, so it answers no request.
	p.asLearner(func(l *learner) { l.up.Forward(id, 0, proto.OpCloseSession, nil, nil) })
	p.role().flush()
}
