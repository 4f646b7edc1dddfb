// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"slices"
	"testing"

	"paddock/internal/consensus/liveness"
	"paddock/proto"
)

// The answer of Apache ZooKeeper, or of a paddock without the features, ends the offer, unless it is an observer's.
func TestLeaderOffersKeeper(t *testing.T) {
	for name, tc := range map[string]struct {
		link   LinkID
		answer Packet
		want   bool
	}{
		"an able voter":     {3, pong(liveness.AnswerQuick | liveness.AnswerKeeper), true},
		"without features":  {3, pong(liveness.AnswerQuick), false},
		"Apache's voter":    {3, withZxid(proto.PacketPing, 1, 0), false},
		"Apache's observer": {4, withZxid(proto.PacketPing, 1, 0), true},
	} {
		b := served(t)
		b.p.opt.Keeper = true
		if beating(b); b.contact.Keeper {
			t.Fatal("offered before a voter has answered")
		}
		for _, link := range []LinkID{1, 3, 4} {
			b.hearFrom(link, pong(liveness.AnswerKeeper))
		}
		if b.idle(100 * ms); !b.contact.Keeper {
			t.Fatal("not offered, though all are able")
		}
		b.hearFrom(tc.link, tc.answer)
		b.take(1)
		b.idle(100 * ms)
		told := slices.ContainsFunc(b.take(1), func(k Packet) bool { return len(k.Data) == len(beatPacket(liveness.Beat{Keeper: true}).Data) })
		if b.contact.Keeper != tc.want || told != tc.want {
			t.Errorf("%s: the offer is %t, and a follower is told %t", name, b.contact.Keeper, told)
		}
	}
}

// A learner knows its new leader's decision before it serves, so it forwards nothing that the
// leader cannot read.
func TestLearnerOffersKeeper(t *testing.T) {
	var leader Peer
	leader.detector.Lease.Keeper = true
	offering := leader.upToDatePacket()
	for name, tc := range map[string]struct {
		packets []Packet
		want    bool
	}{
		"an offer":                 {[]Packet{offering}, true},
		"another leader":           {[]Packet{packet(proto.PacketUpToDate, -1)}, false},
		"an offer that goes on":    {[]Packet{offering, beatPacket(liveness.Beat{Keeper: true})}, true},
		"an offer that ends":       {[]Packet{offering, beatPacket(liveness.Beat{})}, false},
		"an offer that comes late": {[]Packet{packet(proto.PacketUpToDate, -1), beatPacket(liveness.Beat{Keeper: true})}, true},
	} {
		b := beating(following(t))
		b.p.opt.Keeper, b.p.detector.Lease.Keeper = true, !tc.want
		b.hear(packet(proto.PacketDiff, 0), withZxid(proto.PacketNewLeader, 1, 0))
		if b.hear(tc.packets...); b.status.Stage != Broadcast || b.contact.Keeper != tc.want {
			t.Errorf("%s: %+v, and the offer is %t", name, b.status, b.contact.Keeper)
		}
	}
}
