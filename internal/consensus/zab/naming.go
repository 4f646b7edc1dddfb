// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"encoding/json"
	"fmt"
	"slices"

	"paddock/internal/consensus/quorum"
	"paddock/internal/data/lineage"
	"paddock/proto"
)

// An ensemble agrees on the id of its lineage as on any single value: a leader proposes one, and
// settles it when a quorum has it on disk. Only a settled id keeps a server out, so a leader that
// fails in between locks nobody out (docs/internals/consensus.md#lineage).

const (
	// cardScheme names the identity in FOLLOWERINFO and OBSERVERINFO that holds the learner's card.
	// Apache's server and earlier paddocks do not look at the identities of those packets.
	cardScheme = "paddock-lineage"
	// maxFounders keeps a card within the 1,024 bytes that paddocks accept in a first packet.
	maxFounders = 20
	// packetLineage goes only to a learner that has sent a card. The learner returns a proposed
	// lineage when it has saved it.
	packetLineage proto.PacketType = 0x7001
)

// learnerKin is a learner's lineage as its leader knows it.
type learnerKin struct {
	card *lineage.Card // nil: it knows no lineages
	has  string        // the id that it came with as settled, or has saved in this epoch
}

// withCard adds this server's card to its first packet.
func (p *Peer) withCard(k Packet) Packet {
	if p.kin.own != nil {
		card := p.card()
		card.Founders = card.Founders[:min(len(card.Founders), maxFounders)]
		text, _ := json.Marshal(card) // these types cannot fail
		k.Auth = []proto.ClientInfo{{Scheme: cardScheme, User: string(text)}}
	}
	return k
}

// admit reads the card in a learner's first packet, or returns why the learner is refused.
// Election messages may be stale, or pass through a server that drops the cards.
func (r *roster) admit(f *learnerLink, k *Packet) (why string) {
	p := r.p
	i := slices.IndexFunc(k.Auth, func(a proto.ClientInfo) bool { return a.Scheme == cardScheme })
	if i < 0 || p.kin.own == nil {
		return ""
	}
	c := new(lineage.Card)
	if err := json.Unmarshal([]byte(k.Auth[i].User), c); err != nil {
		return "its lineage cannot be read: " + err.Error()
	}
	if !c.Accepts(f.sid, p.card()) {
		return "it has another history: " + lineage.Conflict(p.card(), fmt.Sprint("server ", f.sid), *c)
	}
	if f.kin.card = c; c.Settled {
		f.kin.has = c.ID // it will not answer a proposal of this id
	}
	if l := p.lead; l != nil && c.Settled && !c.Blank() && !p.card().Settled {
		p.keep(c.Lineage, p.current, l.tell) // the ensemble has agreed without this leader
	}
	return ""
}

// offered returns the packet that gives a learner this server's lineage, if there is one to give.
func (r *roster) offered(f *learnerLink) []Packet {
	p := r.p
	if f.kin.card == nil || !p.card().Settled && (p.lead == nil || !p.lead.named) {
		return nil
	}
	return []Packet{lineagePacket(p.card().Lineage)}
}

func lineagePacket(l lineage.Lineage) Packet {
	k := packet(packetLineage, 0)
	k.Data = l.Encode()
	return k
}

// tell gives this server's lineage to the learners that were synchronised with an earlier one.
func (r *roster) tell() {
	for _, f := range r.learners {
		if k := r.offered(f); k != nil && f.stage >= inSync {
			r.p.send(f.link, k...)
		}
	}
}

// name proposes an id, once the leader knows that no other can have been settled. For data that
// was never served it knows that at once. Otherwise it needs the cards of a quorum that has
// accepted its epoch, and takes the latest proposal among them. An oracle is no substitute.
func (l *leader) name() {
	p := l.p
	if p.kin.own == nil || l.naming || p.card().Settled {
		return
	}
	best := p.card().Lineage
	if best.Served {
		heard := map[int64]bool{p.sid: true}
		for _, f := range l.learners {
			if c := f.kin.card; c != nil && f.stage >= hasEpoch {
				heard[f.sid] = true
				if c.ID != "" && (best.ID == "" || c.Epoch > best.Epoch) {
					best = c.Unsettled()
				}
			}
		}
		if !quorum.Reached(func(sid int64) bool { return heard[sid] }, p.committed, p.seen) {
			return
		}
	}
	if best.ID == "" {
		best.ID = fmt.Sprintf("%016x", p.opt.Rand.Uint64())
	}
	l.naming, best.Epoch = true, l.candidate
	p.keep(best, l.candidate, func() {
		l.named = true
		l.tell()
		if l.serving {
			l.settleName()
		}
	})
}

// savedName handles a learner's report that it has saved a proposed lineage.
func (l *leader) savedName(f *learnerLink, k *Packet) {
	saved, err := lineage.Decode(k.Data)
	if err != nil {
		l.drop(f, "its lineage cannot be read: "+err.Error())
		return
	}
	if f.kin.has = saved.ID; l.serving {
		l.settleName()
	}
}

// settleName records that the data is served, and settles the id if a quorum has it. The leader
// calls it when it begins to serve, and whenever another learner may count.
func (l *leader) settleName() {
	p := l.p
	if p.kin.own == nil || p.kin.own.Settled {
		return
	}
	next := p.card().Lineage
	has := func(f *learnerLink) bool { return f.stage >= hasAcked && f.kin.has == next.ID }
	if next.Settled = l.named && l.quorums(has); !next.Settled && next.Served {
		return
	}
	if next.Served = true; next.Settled {
		next.Founders = append(slices.Clone(next.Founders), p.sid)
		for _, f := range l.learners {
			if has(f) {
				next.Founders = append(next.Founders, f.sid)
			}
		}
		slices.Sort(next.Founders)
		next.Founders = slices.Compact(next.Founders)
		p.line(false, "the data has a lineage", "id", next.ID, "origin", next.Origin.String())
	}
	p.keep(next, l.candidate, nil)
	l.tell()
}

// named takes the lineage that the leader or the observer master gives. It comes before their
// data, so a crash never leaves their transactions under another name.
func (f *learner) named(k *Packet) error {
	p := f.p
	l, err := lineage.Decode(k.Data)
	switch {
	case err != nil:
		return fmt.Errorf("the leader's lineage cannot be read: %w", err)
	case p.kin.own == nil || f.state < sentEpoch:
		return fmt.Errorf("the leader sent its lineage before it was asked")
	}
	f.told = true
	switch own := p.card(); {
	case own.Settled && own.ID == l.ID:
	case l.Settled:
		p.keep(l, f.epoch, nil)
		if p.master != nil {
			p.master.tell()
		}
	default:
		p.keep(l, f.epoch, func() { p.send(f.link, lineagePacket(l)) })
	}
	return nil
}

// unnamed prepares for the history of a leader that has given no lineage. It may be any.
func (f *learner) unnamed() {
	p := f.p
	if p.kin.own == nil || f.told {
		return
	}
	if own := p.card(); own.Settled || !own.Served {
		p.keep(own.Unsettled(), f.epoch, nil)
	}
}
