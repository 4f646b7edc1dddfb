// SPDX-License-Identifier: Apache-2.0

package sim

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"

	"paddock/internal/consensus/zab"
	"paddock/internal/test/consistency"
	"paddock/proto"
)

// state is what the clients' znodes must be after a history. The judge computes it
// without internal/data/tree, and compares trees and replies with it.
type state [consistency.AllNodes]znode

type znode struct {
	exists         bool
	version, value int32
	mzxid          proto.Zxid
	owner          int64 // the session of an ephemeral znode
}

func pathOf(n int) string { return consistency.Paths[n] }

func nodeOf(path string) int { return slices.Index(consistency.Paths[:], path) }

func valueOf(b []byte) int32 {
	v, err := strconv.ParseInt(string(b), 10, 32)
	if err != nil {
		panic(fmt.Sprintf("no client has written %q", b))
	}
	return int32(v)
}

func znodeOf(data []byte, st proto.Stat) znode {
	return znode{true, st.Version, valueOf(data), st.Mzxid, st.EphemeralOwner}
}

// moment is a history: its last transaction and, through prev, all earlier ones.
// Servers with the same history have the same *moment, so prefixes are compared by
// pointer.
type moment struct {
	prev  *moment
	next  []*moment
	zxid  proto.Zxid
	depth int // number of transactions
	data  []byte
	txn   proto.Txn

	restore bool // the last step is a restore, and no transaction

	state    state
	sessions []int64 // the global sessions; shared with other moments
	digest   proto.TxnDigest
}

// with returns the history m followed by e.
func (m *moment) with(e zab.Entry) *moment {
	for _, n := range m.next {
		if n.zxid == e.Zxid && bytes.Equal(n.data, e.Data) {
			return n
		}
	}
	t, err := proto.DecodeTxn(e.Data)
	if err != nil {
		panic(fmt.Sprintf("transaction %s: %v", short(e.Zxid), err))
	}
	n := &moment{prev: m, zxid: e.Zxid, depth: m.depth + 1, data: e.Data, txn: t, state: m.state, sessions: m.sessions, digest: m.digest}
	n.apply(&t)
	m.next = append(m.next, n)
	return n
}

func (m *moment) apply(t *proto.Txn) {
	if t.Digest.Version != 0 {
		m.digest = t.Digest
	}
	m.applyStep(t, proto.SubTxn{Type: t.Type, Body: t.Body})
}

// applyStep applies t, or a step of it.
func (m *moment) applyStep(t *proto.Txn, step proto.SubTxn) {
	switch step.Type {
	case proto.OpMulti:
		if firstError(step.Body) == proto.OK {
			for _, s := range step.Body.(*proto.MultiTxn).Ops {
				m.applyStep(t, s)
			}
		}
	case proto.OpCreate:
		b := step.Body.(*proto.CreateTxn)
		n := znode{exists: true, value: valueOf(b.Data), mzxid: t.Zxid}
		if b.Ephemeral {
			n.owner = t.Session
		}
		m.state[nodeOf(b.Path)] = n
	case proto.OpDelete:
		m.state[nodeOf(step.Body.(*proto.DeleteTxn).Path)] = znode{}
	case proto.OpSetData:
		b := step.Body.(*proto.SetDataTxn)
		n := &m.state[nodeOf(b.Path)]
		n.version, n.value, n.mzxid = b.Version, valueOf(b.Data), t.Zxid
	case proto.OpCreateSession:
		if !m.has(t.Session) {
			m.sessions = append(slices.Clip(m.sessions), t.Session)
		}
	case proto.OpCloseSession:
		m.sessions = slices.DeleteFunc(slices.Clone(m.sessions), func(id int64) bool { return id == t.Session })
		for i := range m.state {
			if m.state[i].owner == t.Session {
				m.state[i] = znode{}
			}
		}
	}
}

// has reports whether the global session exists after m.
func (m *moment) has(session int64) bool { return slices.Contains(m.sessions, session) }

// code returns the outcome of m's last transaction.
func (m *moment) code() proto.Code { return firstError(m.txn.Body) }

// firstError returns the code of an error transaction, or of the step that has failed a multi.
func firstError(body any) proto.Code {
	switch b := body.(type) {
	case *proto.ErrorTxn:
		return b.Err
	case *proto.MultiTxn:
		for _, s := range b.Ops {
			if code := firstError(s.Body); code != proto.OK {
				return code
			}
		}
	}
	return proto.OK
}

// ancestor returns the prefix of m that has depth transactions.
func (m *moment) ancestor(depth int) *moment {
	for m.depth > depth {
		m = m.prev
	}
	return m
}

// upTo returns the prefix of m without the transactions after z.
func (m *moment) upTo(z proto.Zxid) *moment {
	for m.zxid > z && m.prev != nil {
		m = m.prev
	}
	return m
}

// then returns m followed by e, or an error if that would leave a hole.
func (m *moment) then(e zab.Entry) (*moment, error) {
	if !follows(m.zxid, e.Zxid) {
		return m, fmt.Errorf("applies %s after %s", short(e.Zxid), short(m.zxid))
	}
	return m.with(e), nil
}

// follows reports whether b may come right after a: it is the next zxid of the same
// epoch, or the first of a later one.
func follows(a, b proto.Zxid) bool {
	return b == a+1 || b.Epoch() > a.Epoch() && b.Counter() == 1
}

// short formats a zxid as epoch:counter, in hex.
func short(z proto.Zxid) string { return fmt.Sprintf("%x:%x", z.Epoch(), z.Counter()) }
