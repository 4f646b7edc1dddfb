// SPDX-License-Identifier: Apache-2.0

package ensemble

import (
	"fmt"
	"io"
	"slices"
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
	if err := r.opt.Keeper.Snapshot(); err != nil {
		t.Error(err)
	}
}
