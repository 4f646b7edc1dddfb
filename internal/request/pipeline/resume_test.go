// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"testing"
	"time"

	"paddock/internal/data/session"
	"paddock/internal/test/testutil"
	"paddock/jute"
	"paddock/proto"
)

// again takes up the session of w over another connection.
func (w *peer) again() *peer {
	w.Helper()
	next := &peer{rig: w.rig, replies: map[int32]answer{}}
	next.c = w.p.NewClient(next, "127.0.0.1:2", "127.0.0.1")
	next.reader = w.p.NewReader(next)
	id := w.c.Session().ID()
	passwd := session.Password(id)
	if ok, why := w.p.Connect(next.c, jute.Marshal(&proto.ConnectRequest{TimeOut: 30000, SessionID: id, Passwd: passwd[:]})); !ok {
		w.Fatal(why)
	}
	return next
}

// welcomed reports whether the handshake is answered.
func (w *peer) welcomed() bool {
	w.Flush()
	ok := w.c.Session() != nil && len(w.in) > 0
	w.in = nil
	return ok
}

// TestTakenUpBehindItsWrites: a client that reconnects after an unanswered write sees its
// outcome. The write cannot take effect later.
func TestTakenUpBehindItsWrites(t *testing.T) {
	r := newRig(t, nil)
	w, other := r.connect(), r.connect()
	other.send(proto.OpCreate, mk("/before", 0).rec)
	other.end()
	w.send(proto.OpCreate, mk("/a", 0).rec)
	w.end()
	other.send(proto.OpCreate, mk("/b", 0).rec)
	other.end()
	next := w.again()
	r.commit(1)
	if next.welcomed() || !w.hung {
		t.Error("the handshake is answered before the write is applied, or the old connection is kept")
	}
	r.commit(1)
	if !next.welcomed() {
		t.Fatal("the handshake is not answered, or waits for another session's write")
	}
	next.send(proto.OpGetData, get("/a", false).rec)
	next.end()
	if a := next.read()[next.xid]; a.code != proto.OK {
		t.Errorf("the write is not seen: %v", a.code)
	}
	if !next.again().welcomed() {
		t.Error("the handshake of a session without writes in flight waits")
	}
}

// TestLateOnASingleServer: what an earlier connection has sent is not executed
// after what its session has sent since.
func TestLateOnASingleServer(t *testing.T) {
	r := newRig(t, func(o *Options) { o.LargeThreshold, o.LargeMax = 1, 1000 })
	w := r.connect()
	w.ask(proto.OpCreate, mk("/a", 0).rec)
	w.send(proto.OpSetData, set("/a", "first", -1).rec) // read, and not prepared yet
	next := w.again()
	if !next.welcomed() {
		t.Fatal("the handshake is not answered")
	}
	next.ask(proto.OpSetData, set("/a", "second", -1).rec)
	w.end()
	r.commitAll()
	next.send(proto.OpGetData, get("/a", false).rec)
	next.end()
	if got := next.read()[next.xid].data(t); got != "second" {
		t.Errorf("the session's last write is the %s", got)
	}
	if n, large := r.p.Outstanding(), r.p.admission.largeBytes.Load(); n != 0 || large != 0 {
		t.Errorf("%d requests are in flight, large ones of %d bytes", n, large)
	}
}

// TestWaitsForALongTime: the session of a client whose handshake waits does not expire.
func TestWaitsForALongTime(t *testing.T) {
	r := newRig(t, func(o *Options) { o.Tick = 10 * time.Millisecond })
	old := r.connect()
	old.send(proto.OpCreate, mk("/x", 0).rec)
	old.end()
	old.again()
	s := old.c.session
	s.Touch(r.p.now().Milliseconds(), 0)
	testutil.Await(t, "its time to pass", func() bool { return s.Closing() || s.Deadline() > r.p.now().Milliseconds()+20_000 })
	if s.Closing() {
		t.Error("it has expired")
	}
}
