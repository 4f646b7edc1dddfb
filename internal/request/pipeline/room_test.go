// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"bytes"
	"fmt"
	"log/slog"
	"strings"
	"testing"

	"paddock/internal/data/tree"
	"paddock/proto"
)

const (
	smallRoom = 1 << 20
	pieceLen  = 10_000 // of data, so that some hundred fill it
)

func piece(path string, n int) step {
	return step{proto.OpCreate, &proto.Create{Path: path, Data: make([]byte, n), ACL: everyone}}
}

// fill creates znodes until one is declined, and returns how many there are. With waits
// they are all in flight until then.
func (w *peer) fill(waits bool) int {
	w.Helper()
	for n := 0; n < 10*smallRoom/pieceLen; n++ {
		s := piece(fmt.Sprintf("/full%d", n), pieceLen)
		xid := w.send(s.op, s.rec)
		w.end()
		if !waits {
			w.commitAll()
		}
		if w.flightCode(xid) != proto.OK {
			w.commitAll()
			return n
		}
	}
	w.Fatal("the tree has no end")
	return 0
}

// flightCode is what a write is going to be answered, or was.
func (w *peer) flightCode(xid int32) proto.Code {
	for _, p := range w.flight {
		if p.Txn.Cxid == xid && p.Txn.Session == w.c.session.ID() {
			if e, ok := p.Txn.Body.(*proto.ErrorTxn); ok {
				return e.Err
			}
			return proto.OK
		}
	}
	return w.read()[xid].code
}

// TestFullTree: what adds to a tree without room is declined, everything else is served.
func TestFullTree(t *testing.T) {
	text := func(n int) string { return strings.Repeat("x", n) }
	const no = proto.ErrQuotaExceeded
	for _, tc := range []struct {
		name string
		ask  step
		want proto.Code
	}{
		{"a znode", piece("/x", pieceLen), no},
		{"one with a number", step{proto.OpCreate, &proto.Create{Path: "/x-", Data: make([]byte, pieceLen), ACL: everyone, Flags: proto.FlagSequential}}, no},
		{"one of a session", step{proto.OpCreate2, &proto.Create{Path: "/x", Data: make([]byte, pieceLen), ACL: everyone, Flags: proto.FlagEphemeral}}, no},
		{"a container", step{proto.OpCreateContainer, &proto.Create{Path: "/x", Data: make([]byte, pieceLen), ACL: everyone, Flags: proto.FlagContainer}}, no},
		{"one with a TTL", step{proto.OpCreateTTL, &proto.CreateTTL{Path: "/x", Data: make([]byte, pieceLen), ACL: everyone, Flags: proto.FlagTTL, TTL: 1000}}, no},
		{"more data", set("/full0", text(2*pieceLen), -1), no},
		{"less data", set("/full0", text(10), -1), proto.OK},
		{"as much data", set("/full0", text(pieceLen), -1), proto.OK},
		{"a delete", rm("/full0", -1), proto.OK},
		{"other permissions", allow("/full0", proto.PermAll, -1), proto.OK},
		{"one in the place of another", all(rm("/full0", -1), piece("/x", pieceLen)), proto.OK},
		{"a wrong version", set("/full0", text(2*pieceLen), 7), proto.ErrBadVersion},
	} {
		t.Run(tc.name, func(t *testing.T) {
			r := newRigOn(t, tree.NewLimited(smallRoom), nil)
			w := r.connect()
			w.fill(false)
			if a := w.ask(tc.ask.op, tc.ask.rec); a.code != tc.want {
				t.Errorf("%v, want %v", a.code, tc.want)
			}
			w.ask(proto.OpDelete, rm("/full1", -1).rec)
			if a := w.ask(proto.OpCreate, piece("/again", pieceLen).rec); a.code != proto.OK {
				t.Errorf("after a delete: %v", a.code)
			}
			r.connect().ask(proto.OpCloseSession, &proto.CloseSessionTxn{})
			r.nothingInFlight()
		})
	}
}

// TestFullMulti: a multi for which there is no room fails as a whole, at its step.
func TestFullMulti(t *testing.T) {
	r := newRigOn(t, tree.NewLimited(smallRoom), nil)
	w := r.connect()
	n := w.fill(false)
	for range 3 { // and leaves nothing that counts
		w.ask(proto.OpMulti, all(set("/full0", "", -1), piece("/a", pieceLen), piece("/b", pieceLen)).rec)
		body, ok := r.txns[len(r.txns)-1].Body.(*proto.MultiTxn)
		if !ok || !body.Failed() {
			t.Fatalf("the multi becomes %+v", r.txns[len(r.txns)-1])
		}
		if e, ok := body.Ops[2].Body.(*proto.ErrorTxn); !ok || e.Err != proto.ErrQuotaExceeded {
			t.Errorf("its last step becomes %+v", body.Ops[2].Body)
		}
	}
	if got := len(r.paths()); got != n {
		t.Errorf("%d znodes are left of %d", got, n)
	}
	r.nothingInFlight()
}

// TestRoomCountsWhatIsInFlight: as many znodes fit in, whether each is committed before the
// next is asked for, or none.
func TestRoomCountsWhatIsInFlight(t *testing.T) {
	count := map[bool]int{}
	for _, waits := range []bool{false, true} {
		r := newRigOn(t, tree.NewLimited(smallRoom), nil)
		count[waits] = r.connect().fill(waits)
		r.nothingInFlight()
	}
	if count[true] != count[false] || count[true] < smallRoom/pieceLen*8/10 {
		t.Errorf("%d in flight, %d committed one by one", count[true], count[false])
	}
}

// TestRoomIsForeseen: what the proposals in flight are said to take is what they take.
func TestRoomIsForeseen(t *testing.T) {
	r := newRig(t, nil)
	w := r.connect()
	room := func() int64 {
		v := r.p.tree.View(0)
		defer v.Close()
		return v.Room().Used
	}
	for _, s := range []step{
		mk("/a", 0), piece("/a/b", 100), set("/a/b", "short", -1), set("/", "of the root", -1), mk("/a/s-", proto.FlagSequential),
		all(piece("/c", 300), set("/c", "less", -1), rm("/a/b", -1)), all(piece("/d", 5000), rm("/none", -1)), piece("/large", 100_000),
		set("/large", "no longer", -1), mk("/e", proto.FlagEphemeral), set("/e", strings.Repeat("x", 500), -1),
		rm("/c", -1), piece("/c", 40),
	} {
		w.send(s.op, s.rec)
	}
	w.end()
	want := room() + r.growth()
	r.commitAll()
	if got := room(); got != want {
		t.Errorf("%d bytes are in use, foreseen were %d", got, want)
	}
	w.send(proto.OpCloseSession, &proto.CloseSessionTxn{})
	w.end()
	want = room() + r.growth()
	r.commitAll()
	if got := room(); got != want {
		t.Errorf("after the session's end %d bytes are in use, foreseen were %d", got, want)
	}
	r.nothingInFlight()
}

// TestFullIsLogged: once when there is no room, and once when there is some.
func TestFullIsLogged(t *testing.T) {
	var log bytes.Buffer
	r := newRigOn(t, tree.NewLimited(smallRoom), func(o *Options) { o.Logger = slog.New(slog.NewTextHandler(&log, nil)) })
	w := r.connect()
	told := func(full, again int) {
		t.Helper()
		if f, a := strings.Count(log.String(), "level=WARN"), strings.Count(log.String(), "there is room"); f != full || a != again {
			t.Errorf("%d warnings, want %d; %d lines of room, want %d:\n%s", f, full, a, again, &log)
		}
	}
	w.fill(false)
	w.ask(proto.OpCreate, piece("/x", pieceLen).rec)
	told(1, 0)
	w.ask(proto.OpDelete, rm("/full0", -1).rec)
	w.ask(proto.OpCreate, piece("/x", pieceLen).rec)
	told(1, 0)
	for n := range 10 {
		w.ask(proto.OpDelete, rm(fmt.Sprintf("/full%d", n+1), -1).rec)
	}
	w.ask(proto.OpCreate, piece("/y", pieceLen).rec)
	told(1, 1)
}
