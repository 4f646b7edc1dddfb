// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"paddock/internal/consensus/quorum"
	"paddock/jute"
	"paddock/proto"
)

// TestReignsAsRecorded puts our peer in the place of one server of a recording
// that begins in the middle of a reign: it hears what that server heard, and has
// to send what that one sent, packet by packet. Requests and their answers are
// the pipelines', and are only handed on.
func TestReignsAsRecorded(t *testing.T) {
	four := configOf(t, "observer-join", proto.PacketNewLeader)
	five, static := configOf(t, "reconfig-add", proto.PacketProposal), configOf(t, "zxid-rollover", proto.PacketNewLeader)
	first := *four
	first.Version = 0
	// No server acknowledges what is not on its disk.
	const join = "acceptedEpoch 2, send 18, currentEpoch 2, send 3, send 3"
	logs := func(from, to uint32, then string) string {
		var did []string
		for c := from; c <= to; c++ {
			did = append(did, fmt.Sprintf("log 1:%x..1:%x%s", c, c, then))
		}
		return strings.Join(did, ", ")
	}
	for _, tt := range []struct {
		name, file string
		sid        int64
		members    *quorum.Config
		start      uint32 // counter of the last transaction before the recording
		did        string // but for pings; "": what is of interest are the packets
		end        string
	}{
		{"broadcast, leader", "broadcast", 3, four, 0, "", "leading 3 at 1:b"},
		{"broadcast, follower", "broadcast", 1, four, 0, logs(1, 11, ", send 3"), "following 3 at 1:b"},
		{"broadcast, observer", "broadcast", 4, four, 0, logs(1, 11, ""), "observing 3 at 1:b"},
		{"the first reign, leader", "fresh-reconfig-enabled", 3, &first, 0,
			"acceptedEpoch 1, send 17, currentEpoch 1, send 13, send 10, send 12, send 17, send 15, send 10, send 12", "leading 3 at 0:0"},
		{"the first reign, follower", "fresh-reconfig-enabled", 2, &first, 0, strings.ReplaceAll("send 11, "+join, "2", "1"), "following 3 at 0:0"},
		{"an observer joins, leader", "observer-join", 3, four, 0, "", "leading 3 at 1:0"},
		{"a member is added, leader", "reconfig-add", 3, four, 12, "", "leading 3 at 1:d"},
		{"a member is added, follower", "reconfig-add", 2, four, 12, logs(13, 13, ", send 3"), "following 3 at 1:d"},
		{"a member is added, observer", "reconfig-add", 4, four, 12, "log 1:d..1:d", "observing 3 at 1:d"},
		{"the leader is removed, leader", "reconfig-remove-leader", 3, five, 13, "", "following 5 at 1:e"},
		{"the leader is removed, next leader", "reconfig-remove-leader", 1, five, 13, logs(14, 14, ", send 3, ") + "acceptedEpoch 2, send 17, send 17, send 17, currentEpoch 2, " +
			"send 13, send 10, send 13, send 10, send 13, send 10, send 12, send 12, send 12, send 17, send 13, send 10, send 12", "leading 1 at 1:e"},
		{"the leader is removed, follower", "reconfig-remove-leader", 2, five, 13, logs(14, 14, ", send 3, send 11, ") + join, "following 1 at 1:e"},
		{"the leader is removed, observer", "reconfig-remove-leader", 4, five, 13, "log 1:e..1:e, send 16, " + join, "observing 1 at 1:e"},
		{"zxids run out, leader", "zxid-rollover", 3, static, 0xfffffff1, "", "following 2 at 1:fffffffe"},
		{"zxids run out, next leader", "zxid-rollover", 2, static, 0xfffffff1, logs(0xfffffff2, 0xfffffffe, ", send 3") +
			", acceptedEpoch 2, send 17, currentEpoch 2, send 13, send 10, send 12, send 17, send 13, send 10, send 12", "leading 2 at 1:fffffffe"},
		{"zxids run out, follower", "zxid-rollover", 1, static, 0xfffffff1, logs(0xfffffff2, 0xfffffffe, ", send 3") + ", send 11, " + join, "following 2 at 1:fffffffe"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			rows := recording(t, tt.file)
			r := newReign(t, rows, tt.sid, Options{Reconfig: tt.members != static}, tt.members, proto.NewZxid(1, tt.start))
			for i := range rows {
				learner, leader := rows[i].ends(t)
				if r.heir != 0 && learner == tt.sid {
					break // from here on it follows the heir that the recorded leader chose
				}
				if learner == tt.sid || leader == tt.sid {
					r.play(i, &rows[i])
				}
			}
			for link, sent := range r.sent {
				if len(sent) != 0 {
					t.Errorf("link %d: %d packets more than recorded, the first of type %d", link, len(sent), sent[0].Type)
				}
			}
			for range 2 {
				r.now += r.p.opt.Tick / 2
				r.step(Tick{})
			}
			did := strings.Join(slices.DeleteFunc(r.did, func(s string) bool { return s == "send 5" }), ", ")
			if tt.did != "" && did != tt.did {
				t.Errorf("did  %s\nwant %s", did, tt.did)
			}
			if end := fmt.Sprintf("%s %d at %s", stateNames[r.status.Role], r.status.Leader, short(r.p.lastCommitted)); end != tt.end {
				t.Errorf("in the end %s, want %s", end, tt.end)
			}
		})
	}
}

// configOf is the membership in the first packet of a type.
func configOf(t *testing.T, file string, typ proto.PacketType) *quorum.Config {
	rows := recording(t, file)
	return rows[slices.IndexFunc(rows, func(r row) bool { return r.Type == typ })].Config
}

// ends are the servers at both ends of a connection.
func (r *row) ends(t *testing.T) (learner, leader int64) {
	t.Helper()
	var n int
	if _, err := fmt.Sscanf(r.Conn, "Q%d:%d->%d", &n, &learner, &leader); err != nil {
		t.Fatal(r.Conn, err)
	}
	return learner, leader
}

// reign is a bench in the place of one server of a recording.
type reign struct {
	*bench
	links map[string]LinkID
	heir  int64 // the successor that our leader named
}

// newReign is that server as the recording begins: leader or learner of epoch 1,
// whose last transaction is start.
func newReign(t *testing.T, rows []row, sid int64, opt Options, members *quorum.Config, start proto.Zxid) *reign {
	before := *members // a version is of this reign or earlier
	before.Version = min(before.Version, 1<<32)
	st := State{Sid: sid, Committed: &before}
	if _, leader := rows[0].ends(t); leader != sid && rows[0].Type != proto.PacketFollowerInfo {
		st.AcceptedEpoch, st.CurrentEpoch, st.LastZxid = 1, 1, start
	}
	r := &reign{bench: newBench(t, opt, st), links: map[string]LinkID{}}
	said := map[LinkID][]Packet{} // what brought those up to date that are connected already
	for i := range rows {
		k := &rows[i]
		learner, leader := k.ends(t)
		if r.links[k.Conn] != 0 || learner != sid && leader != sid {
			continue
		}
		if k.Type == proto.PacketFollowerInfo || k.Type == proto.PacketObserverInfo {
			break // from here on they come
		}
		hello := info(learner, 0)
		if m, ok := members.Member(learner); ok && m.Observer {
			hello.Type = proto.PacketObserverInfo
		}
		link := r.connect(k)
		said[link] = []Packet{hello, withZxid(proto.PacketAckEpoch, 0, 0, 0, 0, 0, 0), withZxid(proto.PacketAck, 1, 0)}
		if learner == sid {
			said[link] = []Packet{withZxid(proto.PacketLeaderInfo, 1, 0, 0, 1, 0, 0), packet(proto.PacketDiff, start), withZxid(proto.PacketNewLeader, 1, 0), packet(proto.PacketUpToDate, -1)}
		}
	}
	if len(said) == 0 {
		return r // of the first reign
	}
	for turn := range 4 {
		for link := LinkID(1); said[link] != nil; link++ {
			if turn < len(said[link]) {
				r.step(Received{Link: link, Packets: said[link][turn : turn+1]})
			}
		}
	}
	if r.status.Stage != Broadcast || r.status.Epoch != 1 {
		t.Fatalf("at the start: %+v", r.status)
	}
	if l := r.p.lead; l != nil {
		l.proposed, r.p.last, r.p.logged, r.p.durable, r.p.lastCommitted = start, start, start, start, start
	}
	r.p.adopt(members)
	clear(r.sent)
	r.did = nil
	return r
}

// connect is the connection of a packet, which is made where there is none.
func (r *reign) connect(k *row) LinkID {
	r.t.Helper()
	if link := r.links[k.Conn]; link != 0 {
		return link
	}
	link := LinkID(len(r.links) + 1)
	r.links[k.Conn] = link
	learner, leader := k.ends(r.t)
	if learner == r.p.sid {
		if r.status.Leader != leader || r.status.Role == proto.Looking {
			r.elect(leader, r.p.currentEpoch)
		}
		if r.dialed == nil || r.dialed.Leader != leader {
			r.t.Fatalf("dialled %+v, the recorded server dialled %d", r.dialed, leader)
		}
		r.dialed = nil
		r.step(LinkUp{Link: link, Dialed: true})
		return link
	}
	if r.status.Role != proto.Leading {
		for _, id := range r.p.committedConfig.Voters() {
			if id != r.p.sid {
				r.step(Notified{From: id, Note: proto.Notification{State: proto.Looking, Leader: r.p.sid, Zxid: r.p.last,
					ElectionEpoch: r.p.election.round, PeerEpoch: r.p.currentEpoch, Version: 2}})
			}
		}
		r.now += 300 * time.Millisecond
		r.step(Tick{})
	}
	r.step(LinkUp{Link: link})
	return link
}

// play has our peer hear a packet, or compares it with what ours sent.
func (r *reign) play(i int, k *row) {
	r.t.Helper()
	link := r.connect(k)
	learner, _ := k.ends(r.t)
	us := "leader"
	if learner == r.p.sid {
		us = "learner"
	}
	switch {
	case k.Kind == "end" && k.From == us:
		if !slices.Contains(r.closed, link) {
			r.t.Fatalf("packet %d: the recorded server closed %s", i, k.Conn)
		}
	case k.Kind == "end":
		r.step(LinkDown{Link: link, Err: errors.New("closed")})
	case k.Kind != "packet":
	case k.From != us:
		r.hear(link, k.Packet)
	case k.Type == proto.PacketRequest || k.Type == proto.PacketRevalidate:
	default:
		r.compare(i, link, k)
	}
}

// hear takes a packet, which is handed on if it is for the pipeline, and asks for
// the barrier that the driver asks for where a learner wants to be in sync. That
// begins a round of pings, which Apache's server does not need.
func (r *reign) hear(link LinkID, k Packet) {
	r.t.Helper()
	r.requests, r.replies = nil, nil
	r.step(Received{Link: link, Packets: []Packet{k}})
	for _, q := range r.requests {
		r.replies = append(r.replies, q.Packet)
	}
	onward := k.Type == proto.PacketRequest || k.Type == proto.PacketRevalidate || k.Type == proto.PacketSync || k.Type == proto.PacketPing && len(k.Data) > 0
	if onward != (len(r.replies) == 1) || onward && !bytes.Equal(jute.Marshal(&r.replies[0]), wire(k)) {
		r.t.Fatalf("handed on %+v, heard %+v", r.replies, k)
	}
	if k.Type != proto.PacketRequest || proto.OpCode(binary.BigEndian.Uint32(k.Data[12:])) != proto.OpSync {
		return
	}
	r.step(Barrier{Link: link})
	var pongs []Received
	for l, sent := range r.sent {
		if n := len(sent); n > 0 && sent[n-1].Type == proto.PacketPing {
			pongs = append(pongs, Received{l, sent[n-1:]})
			r.sent[l] = sent[: n-1 : n-1]
		}
	}
	for _, ev := range pongs {
		r.step(ev)
	}
}

// compare wants our peer to have sent a recorded packet next on a link. What a
// leader proposes is its pipeline's, and pings come with time.
func (r *reign) compare(i int, link LinkID, k *row) {
	r.t.Helper()
	if l := r.p.lead; l != nil && k.Type == proto.PacketProposal && k.Zxid > l.proposed {
		r.step(Propose{[]Entry{{Zxid: k.Zxid, Data: k.Data, Config: k.Config}}})
	}
	if r.p.lead != nil && k.Type == proto.PacketPing && len(r.sent[link]) == 0 {
		r.now += r.p.opt.Tick / 2
		r.step(Tick{})
	}
	if len(r.sent[link]) == 0 {
		r.t.Fatalf("packet %d on %s: nothing was sent, the recorded server sent type %d zxid %s", i, k.Conn, k.Type, short(k.Zxid))
	}
	got := r.sent[link][0]
	r.sent[link] = r.sent[link][1:]
	if k.Type == proto.PacketCommitAndActivate || k.Type == proto.PacketInformAndActivate {
		// Any voter that has the reconfig may be named.
		r.heir = int64(binary.BigEndian.Uint64(got.Data))
		if !r.p.committedConfig.IsVoter(r.heir) {
			r.t.Fatalf("names %d the next leader", r.heir)
		}
		copy(k.raw[16:], got.Data[:8])
	}
	if !same(got, k) {
		r.t.Fatalf("packet %d on %s: sent type %d\n%x, recorded type %d\n%x", i, k.Conn, got.Type, wire(got), k.Type, k.raw)
	}
}
