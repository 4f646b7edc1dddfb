// SPDX-License-Identifier: Apache-2.0

package pipeline_test

import (
	"fmt"
	"slices"
	"testing"

	"paddock/internal/data/tree"
	"paddock/internal/request/pipeline"
	"paddock/proto"
)

// The tests of this file make up transactions, trees and messages byte by byte,
// which scripts cannot.

// Commit applies the entries before a malformed one, and returns an error.
func TestMalformedEntry(t *testing.T) {
	e := newEnsemble(t)
	e.leader.openSession().send(parse("create /a"))
	good, follower := e.log[e.committed], e.servers[1]
	for name, data := range map[string][]byte{
		"empty":            nil,
		"truncated header": good.Data[:20],
		"truncated body":   good.Data[:40],
		"another zxid":     good.Data,
		"unknown type":     append(slices.Clone(good.Data[:28]), 0, 0, 0, 99),
	} {
		if err := follower.p.Commit([]pipeline.Entry{good, {Zxid: good.Zxid + 1, Data: data}}); err == nil {
			t.Errorf("%s: no error", name)
		}
		if !slices.Contains(follower.znodes(), "/a") {
			t.Errorf("%s: the entry before it is not applied", name)
		}
	}
}

func TestDigestMismatchIsCounted(t *testing.T) {
	e := newEnsemble(t)
	e.leader.openSession().send(parse("create /a"))
	txn, follower := e.txns(e.committed)[0], e.servers[1]
	txn.Digest.Tree++
	e.must(follower.p.Commit([]pipeline.Entry{entryOf(txn)}))
	if n := follower.p.Counts().DigestMismatches.Load(); n != 1 {
		t.Errorf("%d mismatches, want 1", n)
	}
}

// A follower saves a fuzzy snapshot of its leader, and loads it again before it has
// logged more. The transactions that complete the tree are no digest mismatch.
func TestFuzzyTreeOnDisk(t *testing.T) {
	e := newEnsemble(t)
	c := e.leader.openSession()
	c.send(parse("create /a"), parse("create /b"))
	e.settle()
	snap, before := e.leader.p.Tree().Snapshot(), e.committed
	defer snap.Close()
	c.send(parse(`setData /a "1"`), parse(`setData /b "1"`))
	e.settle()
	load := e.save(snap)

	reloaded := e.servers[1]
	e.must(reloaded.p.Restore(load, false))

	data := tree.New()
	loader := data.Load()
	loader.Reset()
	e.must(load(loader))
	loader.Close()
	restarted := e.newServer(2, data)
	restarted.p.StartEnsemble()

	for name, s := range map[string]*server{"reloaded": reloaded, "restarted": restarted} {
		e.must(s.p.Commit(e.log[before:]))
		if n := s.p.Counts().DigestMismatches.Load(); n != 0 {
			t.Errorf("%s: %d digests differ", name, n)
		}
	}
}

// A read-only server does not serve a fuzzy tree until transactions have completed it.
func TestFuzzyTreeIsNotServedReadOnly(t *testing.T) {
	e := newEnsemble(t)
	c := e.leader.openSession()
	c.send(parse("create /a"))
	e.settle()
	snap, before := e.leader.p.Tree().Snapshot(), e.committed
	defer snap.Close()
	c.send(parse(`setData /a "1"`))
	e.settle()

	s := e.servers[1]
	serves := func() bool {
		s.p.ReadOnly()
		defer s.p.Suspend()
		return s.connect(proto.ConnectRequest{ReadOnly: true}).conn.Session() != nil
	}
	s.p.Suspend()
	e.must(s.p.Restore(e.save(snap), true))
	if serves() {
		t.Error("the fuzzy tree is served")
	}
	e.must(s.p.Commit(e.log[before:]))
	if !serves() {
		t.Error("the complete tree is not served")
	}
}

// A client is disconnected if the leader turns its createSession into an error.
func TestSessionDeclined(t *testing.T) {
	e := newEnsemble(t)
	follower := e.servers[1]
	c := follower.connect(proto.ConnectRequest{})
	follower.deliverToLeader(all)
	asked := e.txns(0)[0]
	declined := &proto.Txn{Session: asked.Session, Zxid: asked.Zxid, Type: proto.OpError, Body: &proto.ErrorTxn{Err: proto.ErrMarshalling}}
	e.must(follower.p.Commit([]pipeline.Entry{entryOf(declined)}))
	if n := follower.p.Outstanding(); n != 0 || !c.disconnected.Load() {
		t.Errorf("%d requests are outstanding; disconnected: %t", n, c.disconnected.Load())
	}
}

// A new leader removes the ephemeral znodes of sessions that do not exist.
func TestLeaderRemovesOrphans(t *testing.T) {
	const known, unknown = 5, 6
	open := parseACL(new(words))
	e := newLeaderless(t)
	for _, s := range e.servers {
		w := s.p.Tree().Write(nil)
		w.Apply(&proto.Txn{Session: known, Zxid: 1, Type: proto.OpCreateSession, Body: &proto.CreateSessionTxn{TimeOut: 30000}})
		w.Apply(&proto.Txn{Session: known, Zxid: 2, Type: proto.OpCreate, Body: &proto.CreateTxn{Path: "/known", ACL: open, Ephemeral: true, ParentCversion: 1}})
		w.Apply(&proto.Txn{Session: unknown, Zxid: 3, Type: proto.OpCreate, Body: &proto.CreateTxn{Path: "/unknown", ACL: open, Ephemeral: true, ParentCversion: 2}})
		w.Close()
	}
	e.elect(e.servers[0])
	e.checkConsistent()
	if got := e.leader.znodes(); !slices.Equal(got, []string{"/known"}) {
		t.Errorf("znodes %q are left, want /known", got)
	}
}

// A server whose clock was set back may find its next session id in use.
func TestMemberSkipsSessionIDInUse(t *testing.T) {
	for _, local := range []bool{false, true} {
		e := newEnsemble(t, func(o *pipeline.Options) { o.LocalSessions = local })
		for _, s := range e.servers {
			first := s.openSession()
			used := first.session() + 1
			if local {
				s.p.Sessions().AddLocal(used, 30000, 0)
			} else {
				s.p.Sessions().Add(used, 30000, 0)
			}
			if got := s.openSession().session(); got != used+1 || first.disconnected.Load() {
				t.Errorf("server %d, local sessions %t: session %x, want %x; the other client is disconnected: %t",
					s.id, local, got, used+1, first.disconnected.Load())
			}
		}
	}
}

// Each forwarded request becomes one transaction with the right code, however many
// arrive together.
func TestForwardedBatches(t *testing.T) {
	for _, size := range []int{1, 5, 64} { // 64 are more than the leader proposes at once
		t.Run(fmt.Sprint(size), func(t *testing.T) { testForwardedBatches(t, size) })
	}
}

func testForwardedBatches(t *testing.T, size int) {
	const unknown, fresh = 99, 97
	e := newEnsemble(t)
	open := func(id int) int64 { return e.servers[id-1].openSession().session() }
	own, closing, atLeader, atOther := open(2), open(2), open(1), open(3)
	e.leader.p.Sessions().Get(closing).SetClosing()
	type row struct {
		session int64
		request string
		want    proto.Code
	}
	rows := []row{
		{own, "create /a", proto.OK},
		{atLeader, "create /a", proto.ErrSessionMoved},
		{atOther, "create /a", proto.ErrSessionMoved},
		{closing, "create /a", proto.ErrSessionExpired},
		{unknown, "create /a", proto.ErrSessionExpired},
		{own, "truncated create /a", proto.ErrMarshalling},
		{own, "truncated multi create /a", proto.ErrMarshalling},
		{unknown, "truncated createSession", proto.ErrMarshalling},
		{own, "getData /", proto.ErrUnimplemented},
		{own, "check / version=0", proto.ErrUnimplemented},
		{own, "unknownOp", proto.ErrUnimplemented},
		{own, "deleteContainer /a", proto.ErrUnimplemented},
		{own, "reconfig", proto.ErrReconfigDisabled},
		{fresh, "createSession", proto.OK},
		{fresh, "delete /a", proto.OK},
		{atOther, "closeSession", proto.OK},
		{atOther, "create /a", proto.ErrSessionExpired},
	}
	for i := range 128 {
		rows = append(rows, row{own, fmt.Sprint("create /x", i), proto.OK})
	}
	for rows := range slices.Chunk(rows, size) {
		var batch []pipeline.ForwardedRequest
		for i, r := range rows {
			q := parse(r.request)
			batch = append(batch, pipeline.ForwardedRequest{From: 2, Session: r.session, Cxid: int32(5 + i), Op: q.op, Body: q.body},
				pipeline.ForwardedRequest{From: 2, Session: r.session, Op: proto.OpSync}) // the driver answers syncs
		}
		before := e.proposed()
		e.leader.p.ProposeForwarded(batch)
		txns := e.txns(before)
		if len(txns) != len(rows) {
			t.Fatalf("%d requests become %d transactions", len(rows), len(txns))
		}
		for i, txn := range txns {
			if r := rows[i]; codeOf(txn) != r.want || txn.Session != r.session || txn.Cxid != int32(5+i) {
				t.Errorf("%s of session %x: %v for session %x, xid %d; want %v", r.request, r.session, codeOf(txn), txn.Session, txn.Cxid, r.want)
			}
		}
	}
	e.checkConsistent()
	if e.leader.p.RevalidateRemote(2, unknown, 1000) || e.leader.p.RevalidateRemote(2, closing, 1000) {
		t.Error("an unknown or closing session is valid")
	}
}

// FuzzRemote forwards arbitrary requests. Each but a sync must become exactly one
// transaction, since the follower waits for one, and all servers must agree on it.
func FuzzRemote(f *testing.F) {
	for _, text := range []string{
		"create /a", "create /a/b ephemeral sequential", "create2 /c", "createContainer /c", "createTTL /t ttl=5",
		"createTTL /t persistent", "delete /a", "deleteContainer /c", `setData / "x"`, "setACL /", "check / version=0",
		"multi create /m, check /m version=0, delete /m, setData /",
		"reconfig", "createSession", "closeSession", "getData / watch", "sync /",
	} {
		q := parse(text)
		f.Add(int32(q.op), int64(0), int32(1), q.body)
		f.Add(int32(q.op), int64(77), int32(0), []byte{0})
	}
	f.Fuzz(func(t *testing.T, op int32, session int64, cxid int32, body []byte) {
		e := newEnsemble(t, reconfigEnabled)
		if c := e.servers[1].openSession(); session == 0 {
			session = c.session()
		}
		want := e.proposed()
		if proto.OpCode(op) != proto.OpSync {
			want++
		}
		e.leader.p.ProposeForwarded([]pipeline.ForwardedRequest{{From: 2, Session: session, Cxid: cxid, Op: proto.OpCode(op), Body: body,
			IDs: []proto.ClientInfo{{Scheme: "ip", User: "127.0.0.1"}}}})
		if got := e.proposed(); got != want {
			t.Fatalf("%d transactions in the log, want %d", got, want)
		}
		e.checkConsistent()
	})
}
