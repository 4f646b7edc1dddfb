// SPDX-License-Identifier: Apache-2.0

package ensemble

import (
	"encoding/binary"
	"net"
	"testing"
	"time"

	"paddock/internal/consensus/peernet"
	"paddock/internal/consensus/zab"
	"paddock/internal/test/testutil"
	"paddock/jute"
	"paddock/proto"
)

// An observer waits for the answers to all it has asked, in their order, also to what
// came too late to be done: an Apache server answers none of its clients otherwise.
func TestWhatAnObserverAsksTooLateIsAnswered(t *testing.T) {
	testutil.VirtualTime(t, func(t *testing.T) {
		r := newDriverRig(t)
		member, _ := r.view.membership().Member(2)
		packets := make(chan []zab.Packet, 4)
		leader := peernet.NewLinks(peernet.LinkOptions{
			Options:  peernet.Options{Logger: r.log, Listen: func(string) (net.Listener, error) { return r.other, nil }},
			Up:       func(zab.LinkUp, net.Addr) {},
			Received: func(_ zab.LinkID, p []zab.Packet) { packets <- p },
			Down:     func(zab.LinkID, error) {},
		})
		defer leader.Shutdown("the test is over")
		if err := leader.Listen(member.Addrs); err != nil {
			t.Fatal(err)
		}
		then[zab.Tick](r.peer, nil, zab.Out{Dial: &zab.Dial{Leader: 2, Member: member, Timeout: patience}})
		up := await(t, r, func(u zab.LinkUp) bool { return u.Dialed })
		r.links.Send(up.Link, peernet.Item{Frame: peernet.Encode(&proto.Packet{Type: proto.PacketFollowerInfo})})
		<-packets

		const session, before, after = 1, 8, 9 // the session was the one observer's and is the other's
		request := func(op proto.OpCode, cxid uint32, body []byte) zab.Forwarded {
			data := binary.BigEndian.AppendUint64(nil, session)
			data = binary.BigEndian.AppendUint32(data, cxid)
			data = binary.BigEndian.AppendUint32(data, uint32(op))
			return zab.Forwarded{Link: 77, Sid: before, Packet: proto.Packet{Type: proto.PacketRequest, Zxid: -1, Data: append(data, body...)}}
		}
		taken := zab.Forwarded{Link: 78, Sid: after, Packet: proto.Packet{Type: proto.PacketRevalidate, Zxid: -1, Data: binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint64(nil, session), 5000)}}
		write := jute.Marshal(&proto.SetData{Path: "/a", Version: -1})
		then[zab.Tick](r.peer, nil, zab.Out{Became: &zab.Status{Role: proto.Following, Stage: zab.Broadcast, Leader: 2, Epoch: 1, Link: up.Link}})
		then[zab.Tick](r.peer, nil, zab.Out{Commit: []zab.Entry{entry(session)}})
		then[zab.Tick](r.peer, nil, zab.Out{Requests: []zab.Forwarded{taken, request(proto.OpSetData, 5, write), request(proto.OpSync, 6, nil)}})

		var got []zab.Packet
		for len(got) < 3 {
			select {
			case some := <-packets:
				got = append(got, some...)
			case <-time.After(patience):
				t.Fatalf("the leader got only %v", got)
			}
		}
		if op, cxid := opOf(&got[1].Packet), binary.BigEndian.Uint32(got[1].Data[8:]); op != proto.OpDelete || cxid != 5 {
			t.Errorf("in the place of the write the leader is asked for operation %d, cxid %d", op, cxid)
		}
		if op := opOf(&got[2].Packet); op != proto.OpSync {
			t.Errorf("in the place of the sync the leader is asked for operation %d", op)
		}
	})
}
