// SPDX-License-Identifier: Apache-2.0

package sim

import (
	"slices"
	"time"

	"github.com/anishathalye/porcupine"

	"paddock/internal/test/consistency"
	"paddock/proto"
)

// verdict judges what the clients saw against the committed history, once all servers
// agree on it.
func (r *run) verdict() {
	logged := r.checkOrder()
	h := r.resolve(logged)
	for _, m := range r.shown {
		if m.depth >= len(r.chain) || r.chain[m.depth] != m {
			r.fail("a client was shown %s, which is not committed", short(m.zxid))
		}
	}
	if r.failed != nil {
		return
	}
	if err := consistency.Explain(h); err != nil {
		r.fail("no order explains what clients saw: %v", err)
		return
	}
	if r.set.keeper {
		// Explain has found an order. A search beside it would try every subset of the
		// concurrent reads of a subtree, and they are too many.
		return
	}
	// A history is linearizable if it is so for each znode. Explain has compared the
	// order between znodes with real time.
	for node := range consistency.Nodes {
		one := slices.DeleteFunc(slices.Clone(h), func(e consistency.Entry) bool { return e.Op.Node != node })
		if v := consistency.Linearizable(one, time.Minute); v.CheckResult != porcupine.Ok {
			r.fail("no order explains what clients saw of %s: %v", pathOf(node), v.CheckResult)
			return
		}
	}
}

// refusal reports whether a code rejects a write because of its session or its server,
// whatever the znodes are. ErrBadArguments comes from service.relay and Reconfigure.
func refusal(code proto.Code) bool {
	switch code {
	case proto.ErrSessionExpired, proto.ErrSessionMoved, proto.ErrEphemeralOnLocal, proto.ErrNotReadOnly, proto.ErrBadArguments:
		return true
	}
	return false
}

// checkOrder checks that each request is committed at most once, and in the order of
// its session. That includes a write that was in flight when its client gave up the
// connection. It returns the transactions by xid.
func (r *run) checkOrder() map[int32]*moment {
	logged := map[int32]*moment{}
	executed := map[int64]int32{} // the newest request of each session
	for _, m := range r.chain[1:] {
		xid := m.txn.Cxid
		if xid == 0 || xid == proto.XidEnded {
			continue // a createSession, or the end of a session that its client has not asked for
		}
		q := r.requests[xid-1]
		if was, ok := logged[xid]; ok {
			r.fail("%v was committed twice, as %s and %s", q, short(was.zxid), short(m.zxid))
		}
		logged[xid] = m
		if refusal(m.code()) {
			continue
		}
		if after := executed[q.session]; xid < after {
			r.fail("session %v: request %d was committed after %d, as %s", proto.SessionID(q.session), xid, after, short(m.zxid))
		}
		executed[q.session] = xid
	}
	return logged
}

// resolve returns the operations that must be linearizable: the executed writes, the
// reads after a sync, and the removals of znodes by the end of a session or a restore.
func (r *run) resolve(logged map[int32]*moment) (h []consistency.Entry) {
	for _, q := range r.requests {
		e := consistency.Entry{Client: q.client, Session: proto.SessionID(q.session), Xid: q.xid, Op: q.op, Result: q.result, Call: q.call, Return: q.back}
		m, answered := logged[q.xid], !q.result.Unknown
		switch t := q.op.Type; {
		case q.synced && answered:
			h = append(h, e)
		case t == proto.OpGetData, t == proto.OpSync, t == proto.OpCloseSession:
		case m == nil && (!answered || refusal(q.code())):
		case m == nil || answered && m.zxid != q.result.Zxid:
			r.fail("an acknowledged write is lost: %v, %v", q, e)
		case answered && m.code() != q.code():
			r.fail("%v was answered with %q and committed with %q", q, q.code(), m.code())
		case t != proto.OpReconfig && !refusal(m.code()):
			e.Result.Zxid = m.zxid
			h = append(h, e)
		}
	}
	for _, m := range r.chain[1:] {
		for node, was := range m.prev.state {
			if m.txn.Type == proto.OpCloseSession && was.owner == m.txn.Session || m.restore && was.exists {
				op := consistency.Op{Type: proto.OpRemoveRecursive, Node: node, Limit: consistency.AllNodes}
				h = append(h, consistency.Entry{Op: op, Result: consistency.Result{Unknown: true, Zxid: m.zxid}})
			}
		}
	}
	return h
}
