// SPDX-License-Identifier: Apache-2.0

package search

import (
	"errors"
	"io"
	"time"

	"paddock/internal/consensus/zab"
	"paddock/proto"
)

// A link is one end of a connection of the quorum port. Running servers always reach each other.
type link struct {
	s      *server
	id     zab.LinkID
	other  *link
	closed bool
	tree   *txn // the body of the SNAP that has come
}

func (s *server) newLink() *link {
	l := &link{s: s, id: zab.LinkID(len(s.links) + 1)}
	s.links = append(s.links, l)
	return l
}

func (s *server) link(id zab.LinkID) *link { return s.links[id-1] }

// talk sends what a step has returned.
func (s *server) talk(o *zab.Out) {
	for _, v := range o.Votes {
		s.vote(v)
	}
	if o.Dial != nil {
		s.dials++
		s.dial(s.r.server(o.Dial.Leader), s.dials, s.r.now+tick)
	}
	for _, x := range o.Send {
		s.link(x.Link).send(x.Packets)
	}
}

func (s *server) vote(v zab.Vote) {
	to := s.r.server(v.To)
	if to == nil || to == s {
		return
	}
	ev := zab.Notified{From: s.id, Note: v.Note, Config: s.r.parse(v.Note.Config)}
	if !s.disk.plain && !to.disk.plain {
		ev.Extra = v.Extra
	}
	s.r.after(latency, func() {
		if !to.reached[s.id] {
			to.reached[s.id] = true
			to.step(zab.Reachable{Sid: s.id, Up: true})
		}
		to.step(ev)
	})
}

// dial tries a leader's port until a time. A later dial ends it. to is nil if that server does not run.
func (s *server) dial(to *server, number int, until time.Duration) {
	s.r.after(2*latency, func() {
		switch {
		case s.dials != number:
		case to != nil && to.status.Role == proto.Leading:
			near, far := s.newLink(), to.newLink()
			near.other, far.other = far, near
			to.step(zab.LinkUp{Link: far.id})
			s.step(zab.LinkUp{Link: near.id, Dialed: true})
		case s.r.now >= until:
			s.step(zab.LinkDown{Err: errors.New("connection refused")})
		default:
			s.dial(to, number, until)
		}
	})
}

func (l *link) close() {
	l.closed = true
	l.s.r.after(latency, func() {
		if far := l.other; !far.closed {
			far.closed = true
			far.s.step(zab.LinkDown{Link: far.id, Err: io.EOF})
		}
	})
}

func (l *link) send(packets []zab.Packet) {
	if l.closed {
		return
	}
	var out []zab.Packet
	for _, k := range packets {
		if k.Body.Log {
			out = append(out, l.s.logged(k.Body)...)
			continue
		}
		k.Body = zab.Body{}
		if k.Type == proto.PacketSnap {
			k.Zxid = l.s.tree.zxid
			l.other.tree = l.s.tree
		}
		out = append(out, k)
	}
	l.s.r.after(latency, func() {
		if !l.other.closed {
			l.other.s.step(zab.Received{Link: l.other.id, Packets: out})
		}
	})
}

// logged returns the packets for a range of the log.
func (s *server) logged(b zab.Body) (packets []zab.Packet) {
	for _, e := range s.disk.log() {
		if e.Zxid > b.After && e.Zxid <= b.UpTo {
			packets = append(packets,
				zab.Packet{Packet: proto.Packet{Type: proto.PacketProposal, Zxid: e.Zxid, Data: e.Data}, Config: e.Config},
				zab.Packet{Packet: proto.Packet{Type: proto.PacketCommit, Zxid: e.Zxid}})
		}
	}
	return packets
}
