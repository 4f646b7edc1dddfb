// SPDX-License-Identifier: Apache-2.0

package ensemble

import (
	"sync"

	"paddock/internal/consensus/peernet"
	"paddock/internal/consensus/zab"
	"paddock/proto"
)

// upstream is a serving learner's connection to its leader or observer master, and its
// pipeline.Uplink. Requests sent after the link has ended are dropped; the pipeline sends them
// again in a new epoch, and otherwise disconnects their clients.
//
// Answers to SYNC and REVALIDATE name no recipient, but come in order. An observer master also
// asks for its observers, so upstream records each asker. mu keeps the records in the order of
// the packets.
type upstream struct {
	links *peernet.Links
	link  zab.LinkID

	mu     sync.Mutex
	syncs  []zab.LinkID // the askers, oldest first; 0: this server
	revals []zab.LinkID
}

func (u *upstream) Forward(session int64, cxid int32, op proto.OpCode, body []byte, ids []proto.ClientInfo) {
	u.ask(0, requestPacket(session, cxid, op, body, ids))
}

func (u *upstream) Revalidate(session int64, timeoutMs int32) {
	u.ask(0, revalidatePacket(session, timeoutMs))
}

func (u *upstream) Flush() { u.links.Flush(u.link) }

// ask queues a REQUEST or REVALIDATE for asker until the next Flush.
func (u *upstream) ask(asker zab.LinkID, p proto.Packet) {
	frame := peernet.Encode(&p)
	u.mu.Lock()
	defer u.mu.Unlock()
	switch {
	case p.Type == proto.PacketRevalidate:
		u.revals = append(u.revals, asker)
	case opOf(&p) == proto.OpSync:
		u.syncs = append(u.syncs, asker)
	}
	u.links.Queue(u.link, peernet.Item{Frame: frame})
}

// asker removes and returns the recipient of an answer of type t.
func (u *upstream) asker(t proto.PacketType) zab.LinkID {
	var list *[]zab.LinkID
	switch t {
	case proto.PacketSync:
		list = &u.syncs
	case proto.PacketRevalidate:
		list = &u.revals
	default:
		return 0
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	if len(*list) == 0 {
		return 0 // an answer without a question
	}
	link := (*list)[0]
	if *list = (*list)[1:]; len(*list) == 0 {
		*list = nil
	}
	return link
}
