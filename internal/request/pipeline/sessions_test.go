// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"testing"

	"paddock/proto"
)

// TestEndsWhileTakenUp: a client whose session ends while its handshake is about to be
// answered is not left with a connection that nothing ends.
func TestEndsWhileTakenUp(t *testing.T) {
	r := newRig(t, nil)
	s := r.connect().c.session
	r.p.ProposeExpiry(s.ID())
	r.commitAll()
	late := &peer{rig: r, replies: map[int32]answer{}}
	late.c = r.p.NewClient(late, "127.0.0.1:1", "127.0.0.1")
	r.p.accept(late.c, s, nil)
	if !late.hung {
		t.Error("it stays connected")
	}
}

// TestNothingAfterTheEnd: once the end of a session is decided nothing of it is done.
func TestNothingAfterTheEnd(t *testing.T) {
	r := newRig(t, nil)
	w := r.connect()
	w.ask(proto.OpCreate, mk("/a", 0).rec)
	w.c.session.SetClosing()
	for _, s := range []step{mk("/b", 0), rm("/a", -1), set("/a", "", -1), allow("/a", proto.PermRead, -1), all(check("/a", -1)), all()} {
		a := w.ask(s.op, s.rec)
		if s.op == proto.OpMulti && a.code == proto.OK {
			a.code = failed(t, a.body)
		}
		if a.code != proto.ErrSessionExpired {
			t.Errorf("%v: %v", s.op, a.code)
		}
	}
}

// TestOrphans: ephemeral znodes whose session there is not are removed at the start,
// and no others.
func TestOrphans(t *testing.T) {
	const known, unknown = 5, 6
	fill := func(p *Pipeline) {
		w := p.tree.Write(nil)
		defer w.Close()
		w.Apply(&proto.Txn{Session: known, Zxid: 1, Type: proto.OpCreateSession, Body: &proto.CreateSessionTxn{TimeOut: 30000}})
		w.Apply(&proto.Txn{Session: known, Zxid: 2, Type: proto.OpCreate, Body: &proto.CreateTxn{Path: "/known", ACL: everyone, Ephemeral: true, ParentCversion: 1}})
		w.Apply(&proto.Txn{Session: unknown, Zxid: 3, Type: proto.OpCreate, Body: &proto.CreateTxn{Path: "/unknown", ACL: everyone, Ephemeral: true, ParentCversion: 2}})
	}
	left := func(r *rig) {
		t.Helper()
		if got := r.paths(); len(got) != 1 || got[0] != "/known" {
			t.Errorf("left is %q", got)
		}
	}
	r := newRig(t, nil)
	fill(r.p)
	again := &rig{TB: t, p: New(r.p.tree, r.p.opt)}
	again.p.Start(again)
	defer again.p.Stop()
	again.commitAll()
	left(again)
}

// TestDetach: a connection that is gone leaves its session behind, and its sums.
func TestDetach(t *testing.T) {
	r := newRig(t, nil)
	w := r.connect()
	w.send(proto.OpGetData, get("/", true).rec)
	w.end()
	before := r.p.Totals()
	w.p.Detach(w.c)
	r.p.EachClient(func(*Client) { t.Error("it is still listed") })
	if w.c.watches.Len() > 0 || !w.c.out.Idle() || w.c.session.Owner() != nil {
		t.Errorf("it has watches: %t, nothing to be sent: %t, a session: %v", w.c.watches.Len() > 0, w.c.out.Idle(), w.c.session.Owner())
	}
	if after := r.p.Totals(); after != before || after.Received != 2 { // the handshake too
		t.Errorf("the sums are %+v, were %+v", after, before)
	}
	if r.p.sessions.Get(w.c.session.ID()) == nil {
		t.Error("its session is gone")
	}
}

// TestClockSetBack: a server that starts with an earlier clock than before does not give
// a new client the session of another.
func TestClockSetBack(t *testing.T) {
	r := newRig(t, nil)
	first := r.connect().c.session
	r.p.nextSession.Store(first.ID())
	if r.connect().c.session == first {
		t.Error("a single server's clients share a session")
	}
}
