// SPDX-License-Identifier: Apache-2.0

package ensemble

import (
	"slices"
	"testing"

	"paddock/internal/request/pipeline"
	"paddock/jute"
	"paddock/proto"
)

func TestTouchesRoundTrip(t *testing.T) {
	for _, list := range [][]pipeline.Touch{{}, {{Session: 1, TimeoutMs: 2}}, {{Session: -1, TimeoutMs: 40000}, {Session: 1 << 60, TimeoutMs: 0}}} {
		b := appendTouches(list)
		if b == nil {
			t.Error("an empty table is null")
		}
		got, err := parseTouches(b)
		if err != nil || !slices.Equal(got, list) {
			t.Errorf("%v became %v, %v", list, got, err)
		}
	}
}

func FuzzTouches(f *testing.F) {
	f.Add([]byte{})
	f.Add(make([]byte, 12))
	f.Add(make([]byte, 25))
	f.Fuzz(func(t *testing.T, b []byte) {
		list, err := parseTouches(b)
		if (err == nil) != (len(b)%touchBytes == 0) {
			t.Fatalf("%d bytes: %v", len(b), err)
		}
		if err == nil && !slices.Equal(appendTouches(list), b) {
			t.Fatal("written differently than read")
		}
	})
}

// Whatever a packet's data are, looking for a membership in them ends well.
func FuzzMembershipOf(f *testing.F) {
	text := "server.1=a:1:2:participant\nversion=100000000"
	txn := proto.Txn{Zxid: 1<<32 | 1, Type: proto.OpReconfig, Body: &proto.SetDataTxn{Path: proto.ConfigPath, Data: []byte(text), Version: -1}}
	enc := jute.Encoder(nil)
	txn.Encode(&enc)
	f.Add(int32(proto.PacketProposal), enc.Bytes())
	f.Add(int32(proto.PacketInformAndActivate), append(make([]byte, 8), enc.Bytes()...))
	f.Add(int32(proto.PacketNewLeader), []byte(text))
	f.Fuzz(func(t *testing.T, typ int32, b []byte) {
		p := proto.Packet{Type: proto.PacketType(typ), Data: b}
		if c := membershipOf(&p); c != nil && len(c.Members) > len(b) {
			t.Fatalf("%d members in %d bytes", len(c.Members), len(b))
		}
	})
}

func TestMembershipOf(t *testing.T) {
	text := "server.1=a:1:2:participant\nversion=100000001"
	reconfig := proto.Txn{Zxid: 1<<32 | 1, Type: proto.OpReconfig, Body: &proto.SetDataTxn{Path: proto.ConfigPath, Data: []byte(text), Version: -1}}
	enc := jute.Encoder(nil)
	reconfig.Encode(&enc)
	for _, tc := range []struct {
		name string
		p    proto.Packet
		want bool
	}{
		{"proposal of a reconfig", proto.Packet{Type: proto.PacketProposal, Data: enc.Bytes()}, true},
		{"inform of a reconfig", proto.Packet{Type: proto.PacketInform, Data: enc.Bytes()}, true},
		{"its activation", proto.Packet{Type: proto.PacketInformAndActivate, Data: append(make([]byte, 8), enc.Bytes()...)}, true},
		{"a new leader", proto.Packet{Type: proto.PacketNewLeader, Data: []byte(text)}, true},
		{"a new leader without", proto.Packet{Type: proto.PacketNewLeader}, false},
		{"another transaction", proto.Packet{Type: proto.PacketProposal, Data: entry(1).Data}, false},
		{"a packet without data", proto.Packet{Type: proto.PacketCommit}, false},
	} {
		if got := membershipOf(&tc.p); (got != nil) != tc.want || got != nil && got.Version != 1<<32|1 {
			t.Errorf("%s: %v", tc.name, got)
		}
	}
}
