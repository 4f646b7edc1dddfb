// SPDX-License-Identifier: Apache-2.0

package ensemble

import (
	"fmt"
	"slices"

	"paddock/internal/consensus/peernet"
	"paddock/internal/consensus/zab"
	"paddock/internal/request/pipeline"
	"paddock/jute"
	"paddock/proto"
)

// requests passes the requests of learners to the applier. A leader serves them, and
// an observer master relays them to its upstream.
func (r *role) requests(list []zab.Forwarded) {
	queued := make([]zab.Forwarded, 0, len(list))
	bytes := 0
	for _, f := range list {
		if f.Packet.Type == proto.PacketPing {
			r.touches(&f)
		} else if err := checkRequest(&f.Packet); err != nil {
			r.links.Close(f.Link, err.Error())
		} else {
			queued = append(queued, f)
			bytes += len(f.Packet.Data) + overheadBytes
		}
	}
	r.countRequests(queued)
	switch n, up := r.node, r.upstream; {
	case len(queued) == 0:
	case r.status.Role == proto.Leading:
		n.applier.then(bytes, func() { n.serveRequests(queued) })
	case up != nil:
		n.applier.then(bytes, func() { n.relayRequests(up, queued) })
	}
}

// touches keeps a learner's active sessions alive. It bypasses the applier, since the sessions
// could expire while that is busy.
func (r *role) touches(f *zab.Forwarded) {
	list, err := parseTouches(f.Packet.Data)
	if err != nil {
		r.links.Close(f.Link, err.Error())
		return
	}
	list, fullness := cutMemory(list)
	if fullness.Clients > 0 {
		r.opt.Pipeline.Memory().Reported(f.Sid, fullness)
	}
	if r.status.Role == proto.Leading {
		r.opt.Pipeline.TouchRemote(f.Sid, list)
	} else {
		r.opt.Pipeline.Leases().Relay(list...)
	}
}

// serveRequests serves requests at the leader, in order. Adjacent writes go to the
// pipeline together.
func (n *node) serveRequests(list []zab.Forwarded) {
	writes := make([]pipeline.ForwardedRequest, 0, len(list))
	propose := func() {
		if len(writes) > 0 {
			n.opt.Pipeline.ProposeForwarded(writes)
			writes = writes[:0]
		}
	}
	for _, f := range list {
		switch p := &f.Packet; {
		case p.Type == proto.PacketRevalidate:
			propose()
			answer := revalidatedPacket(sessionOf(p), n.opt.Pipeline.RevalidateRemote(f.Sid, sessionOf(p), timeoutOf(p)))
			n.links.Send(f.Link, peernet.Item{Frame: peernet.Encode(&answer)})
		case opOf(p) == proto.OpSync:
			propose()
			n.view.syncs(f.Link, 1)
			n.events.put(zab.Barrier{Link: f.Link})
		default:
			writes = append(writes, pipeline.ForwardedRequest{From: f.Sid, Session: sessionOf(p), Cxid: cxidOf(p),
				Op: opOf(p), Body: p.Data[requestHead:], IDs: p.Auth})
		}
	}
	propose()
}

// relayRequests passes the requests of observers on to the leader: see pipeline.Relay.
func (n *node) relayRequests(up *upstream, list []zab.Forwarded) {
	for _, f := range list {
		p := &f.Packet
		pass := func() { up.ask(f.Link, *p) }
		if p.Type == proto.PacketRevalidate {
			n.opt.Pipeline.RelayRevalidate(f.Sid, sessionOf(p), pass)
		} else if opOf(p) == proto.OpCloseSession && cxidOf(p) <= 0 { // pipeline.End, for a session of any server
			pass()
		} else if n.opt.Pipeline.Relay(f.Sid, sessionOf(p), opOf(p), pass) {
			// The request came too late, but the observer needs a transaction for it: an
			// Apache observer would stall with all its clients. Deleting the root always fails.
			root := jute.Marshal(&proto.PathVersion{Path: "/", Version: -1})
			up.ask(f.Link, requestPacket(sessionOf(p), cxidOf(p), proto.OpDelete, root, nil))
		}
	}
	up.Flush()
}

// replies passes answers to the pipeline: the leader's to this learner, or the peer's to this
// leader's barriers.
func (r *role) replies(o *zab.Out) {
	if len(o.Replies)+len(o.Passed)+len(o.Failed) == 0 {
		return
	}
	replies, passed, failed := slices.Clone(o.Replies), slices.Clone(o.Passed), slices.Clone(o.Failed)
	link, pipe := r.status.Link, r.opt.Pipeline
	r.applier.then(0, func() {
		for i := range replies {
			r.reply(link, &replies[i])
		}
		for _, token := range passed {
			pipe.BarrierPassed(token)
		}
		for _, token := range failed {
			pipe.BarrierFailed(token)
		}
	})
}

// reply passes one answer from the leader on link to the pipeline.
func (n *node) reply(link zab.LinkID, p *proto.Packet) {
	switch {
	case p.Type == proto.PacketSync:
		n.opt.Pipeline.Synced()
	case p.Type == proto.PacketRevalidate && len(p.Data) == revalidatedBytes:
		n.opt.Pipeline.Revalidated(sessionOf(p), p.Data[8] != 0)
	default:
		n.links.Close(link, fmt.Sprintf("the leader sent a malformed REVALIDATE packet of %d bytes", len(p.Data)))
	}
}
