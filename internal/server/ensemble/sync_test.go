// SPDX-License-Identifier: Apache-2.0

package ensemble

import (
	"bytes"
	"fmt"
	"io"
	"slices"
	"sync"
	"testing"
	"time"

	"paddock/internal/consensus/zab"
	"paddock/proto"
)

// A learner sends nothing from ACKEPOCH until the whole tree is on its disk. Its progress
// in reading shows that it is alive, however long that takes.
func TestALearnerThatTakesATreeIsNotSilent(t *testing.T) {
	r := newDriverRig(t)
	go io.Copy(io.Discard, r.learner(t))
	up := await[zab.LinkUp](t, r, nil)
	then[zab.Tick](r.peer, nil, zab.Out{Send: []zab.Sending{{Link: up.Link, Packets: []zab.Packet{{Packet: proto.Packet{Type: proto.PacketSnap}}}}}})
	await(t, r, func(e zab.Takes) bool { return e.Link == up.Link })
}

// The parent has been sent when its children are deleted. A fuzzy tree would lack some of the children,
// and no zxid in that tree would show the transaction.
func TestTreeThatIsSentHasNoPartOfALaterTransaction(t *testing.T) {
	r := newDriverRig(t)
	const children = 8
	apply := func(txn *proto.Txn) {
		w := r.opt.Tree.Write(nil)
		defer w.Close()
		w.Apply(txn)
		w.Done(txn.Zxid)
	}
	for i := range children {
		create := &proto.CreateTxn{Path: fmt.Sprintf("/child-%d", i), Data: make([]byte, 1<<20)}
		apply(&proto.Txn{Zxid: proto.Zxid(1 + i), Type: proto.OpCreate, Body: create})
	}
	var sent bytes.Buffer
	deleteAll := sync.OnceFunc(func() {
		for i := range children {
			remove := &proto.DeleteTxn{Path: fmt.Sprintf("/child-%d", i)}
			apply(&proto.Txn{Zxid: proto.Zxid(1 + children + i), Type: proto.OpDelete, Body: remove})
		}
	})
	link := writerFunc(func(b []byte) (int, error) {
		if sent.Len() > 1<<20 {
			deleteAll()
		}
		return sent.Write(b)
	})
	if err := r.snap(1, proto.Packet{Type: proto.PacketSnap}).Body(link); err != nil {
		t.Fatal(err)
	}
	if got := bytes.Count(sent.Bytes(), []byte("/child-")); got != children {
		t.Errorf("the tree has %d of the %d children that existed at its zxid", got, children)
	}
}

type writerFunc func([]byte) (int, error)

func (f writerFunc) Write(b []byte) (int, error) { return f(b) }

// A learner on a thin line keeps no other from getting the tree, nor this server from
// writing its own snapshots.
func TestTreesGoToSeveralLearnersAtATime(t *testing.T) {
	r := newDriverRig(t)
	w := r.opt.Tree.Write(nil)
	for i := range 4 { // more than a connection takes of a peer that reads nothing
		z := proto.Zxid(i + 1)
		w.Apply(&proto.Txn{Zxid: z, Type: proto.OpCreate, Body: &proto.CreateTxn{Path: fmt.Sprintf("/%d", i), Data: make([]byte, 1<<20)}})
		w.Done(z)
	}
	w.Close()
	var links []zab.LinkID
	for range 2 {
		c := r.learner(t)
		up := await(t, r, func(u zab.LinkUp) bool { return !slices.Contains(links, u.Link) })
		links = append(links, up.Link)
		then[zab.Tick](r.peer, nil, zab.Out{Send: []zab.Sending{{Link: up.Link, Packets: []zab.Packet{{Packet: proto.Packet{Type: proto.PacketSnap}}}}}})
		await(t, r, func(e zab.Takes) bool { return e.Link == up.Link })
		if len(links) == 2 {
			c.SetDeadline(time.Now().Add(patience))
			if n, err := io.CopyN(io.Discard, c, 4<<20); err != nil {
				t.Errorf("%d bytes came: %v", n, err)
			}
		}
	}
	if err := r.opt.Snapshotter.Snapshot(); err != nil {
		t.Error(err)
	}
}
