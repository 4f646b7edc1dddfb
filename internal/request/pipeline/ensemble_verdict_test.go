// SPDX-License-Identifier: Apache-2.0

package pipeline_test

import (
	"paddock/internal/data/tree"
	"paddock/internal/test/consistency"
	"paddock/jute"
	"paddock/proto"
)

// verdict checks the log of a history, and then what each client received against it.
func (h *history) verdict() {
	txns := h.txns(0)
	h.checkExecutedOnce()
	h.checkSessionOrder(txns)
	changes := h.replay(txns)
	byZxid, global := map[proto.Zxid]*proto.Txn{}, map[int64]bool{}
	for _, txn := range txns {
		byZxid[txn.Zxid] = txn
		if txn.Type == proto.OpCreateSession {
			global[txn.Session] = true
		} else if txn.Type == proto.OpCloseSession && !global[txn.Session] {
			h.t.Errorf("%s closes a session that no transaction created", txn.Zxid)
		}
	}
	for _, p := range h.players {
		p.receive()
		h.checkReplies(p, byZxid, global[p.session()])
		var seen []consistency.Seen
		for _, r := range p.received {
			seen = append(seen, h.seen(p.requests[r.xid], r))
		}
		if err := consistency.Watches(changes, seen); err != nil {
			h.t.Errorf("session %x at server %d, disconnected %t: %v", p.session(), p.server.id, p.disconnected.Load(), err)
		}
	}
}

// checkSessionOrder checks that no write was executed after a later one of its session.
func (h *history) checkSessionOrder(txns []*proto.Txn) {
	if h.localSessions {
		return // the leader then accepts writes of unknown sessions, and so of ended ones
	}
	last := map[int64]int32{}
	for _, txn := range txns {
		multi, _ := txn.Body.(*proto.MultiTxn)
		if txn.Cxid == 0 || txn.Type == proto.OpError || txn.Type == proto.OpCloseSession || multi != nil && multi.Failed() {
			continue
		}
		if txn.Cxid <= last[txn.Session] {
			h.t.Errorf("xid %d of session %x is executed at %s, after xid %d", txn.Cxid, txn.Session, txn.Zxid, last[txn.Session])
		}
		last[txn.Session] = txn.Cxid
	}
}

// replay checks that the log alone makes the leader's tree, and returns its changes.
func (h *history) replay(txns []*proto.Txn) []consistency.Change {
	replayed, recorder := tree.New(), new(changeRecorder)
	defer replayed.Close()
	w := replayed.Write(recorder)
	for _, txn := range txns {
		recorder.zxid = txn.Zxid
		w.Apply(txn)
	}
	w.Close()
	want, got := replayed.View(0), h.leader.p.Tree().View(0)
	defer want.Close()
	defer got.Close()
	if got.Digest() != want.Digest() {
		h.t.Errorf("the servers have digest %x, the log makes %x", got.Digest(), want.Digest())
	}
	sessions := got.Sessions()
	for _, owner := range got.EphemeralOwners() {
		if _, ok := sessions[owner]; !ok {
			h.t.Errorf("%q belong to session %x, which is not global", got.Ephemerals(owner), owner)
		}
	}
	return recorder.changes
}

type changeRecorder struct {
	zxid    proto.Zxid
	changes []consistency.Change
}

func (r *changeRecorder) add(event proto.EventType, path string) {
	r.changes = append(r.changes, consistency.Change{Zxid: r.zxid, Type: event, Path: path})
}

func (r *changeRecorder) Created(path string, _, _ []proto.ACL)  { r.add(proto.EventCreated, path) }
func (r *changeRecorder) Deleted(path string, _, _ []proto.ACL)  { r.add(proto.EventDeleted, path) }
func (r *changeRecorder) DataChanged(path string, _ []proto.ACL) { r.add(proto.EventDataChanged, path) }

// checkReplies checks that replies came in order and without gaps, and that the reply
// to each write agrees with the transaction of that very request.
func (h *history) checkReplies(p *player, byZxid map[proto.Zxid]*proto.Txn, global bool) {
	unanswered, last := p.sent, proto.Zxid(0)
	for _, r := range p.received {
		if r.xid == proto.XidEvent {
			continue
		}
		if len(unanswered) == 0 || unanswered[0].xid != r.xid {
			h.t.Errorf("session %x: xid %d is answered out of turn", p.session(), r.xid)
			return
		}
		sent, op := take(&unanswered, 1)[0], p.requests[r.xid].op
		if r.zxid < last {
			h.t.Errorf("xid %d is answered at %s, after a reply at %s", r.xid, r.zxid, last)
		}
		last = r.zxid
		if op == proto.OpSync && r.zxid < sent.committed {
			h.t.Errorf("sync %d is answered at %s, but %s was committed before it was sent", r.xid, r.zxid, sent.committed)
		}
		if !sent.write || r.code == proto.ErrEphemeralOnLocal || op == proto.OpCloseSession && !global {
			continue // there is no transaction
		}
		if txn := byZxid[r.zxid]; txn == nil || txn.Session != p.session() || txn.Cxid != r.xid {
			h.t.Errorf("xid %d of session %x is answered at %s, which is %+v", r.xid, p.session(), r.zxid, txn)
		} else if codeOf(txn) != r.code {
			h.t.Errorf("xid %d is answered with %v, its transaction has %v", r.xid, r.code, codeOf(txn))
		}
	}
	if len(unanswered) > 0 && !p.closed && !p.disconnected.Load() {
		h.t.Errorf("session %x at server %d: xid %d is not answered", p.session(), p.server.id, unanswered[0].xid)
	}
}

// seen returns what an event, or the reply to q, shows of the tree, and the watches
// that it sets.
func (h *history) seen(q request, r reply) consistency.Seen {
	s := consistency.Seen{Zxid: r.zxid}
	if r.xid == proto.XidEvent {
		var event proto.WatcherEvent
		h.must(jute.Unmarshal(r.body, &event))
		s.Event, s.Path = event.Type, event.Path
		return s
	}
	switch q.op {
	case proto.OpGetData, proto.OpExists, proto.OpGetChildren2:
		var read proto.PathWatch
		h.must(jute.Unmarshal(q.body, &read))
		found, kind := r.code == proto.OK, int32(proto.WatcherData)
		if q.op == proto.OpGetChildren2 {
			kind = proto.WatcherChildren
		}
		if read.Watch && (found || q.op == proto.OpExists) {
			s.Arm = []consistency.Arm{{Kind: kind, Path: q.path, Missing: !found}}
		}
		if q.path == "/" {
			break // the root exists before the first change
		}
		shown := consistency.Shown{Path: q.path, Exists: found, Children: kind == proto.WatcherChildren}
		if found {
			const statSize = 68
			h.must(jute.Unmarshal(r.body[len(r.body)-statSize:], &shown.Stat))
		}
		s.Shown = []consistency.Shown{shown}
	case proto.OpAddWatch:
		var add proto.PathType
		h.must(jute.Unmarshal(q.body, &add))
		kind := int32(proto.WatcherPersistent)
		if add.Type == proto.AddWatchPersistentRecursive {
			kind = proto.WatcherPersistentRecursive
		}
		s.Arm = []consistency.Arm{{Kind: kind, Path: q.path}}
	case proto.OpSetWatches:
		var set proto.SetWatches
		h.must(jute.Unmarshal(q.body, &set))
		s.Rearm, s.Since = []consistency.Arm{}, proto.Zxid(set.RelativeZxid)
		for _, path := range set.Data {
			s.Rearm = append(s.Rearm, consistency.Arm{Kind: proto.WatcherData, Path: path})
		}
		for _, path := range set.Exist {
			s.Rearm = append(s.Rearm, consistency.Arm{Kind: proto.WatcherData, Path: path, Missing: true})
		}
		for _, path := range set.Child {
			s.Rearm = append(s.Rearm, consistency.Arm{Kind: proto.WatcherChildren, Path: path})
		}
	}
	return s
}
