// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"paddock/internal/consensus/quorum"
	"paddock/internal/data/lineage"
	"paddock/proto"
)

// This file has the part of descentCheck on the quorum port: the leader checks each learner, and gives it
// the id of the lineage (descent.Naming).

const (
	// cardScheme names the identity in FOLLOWERINFO and OBSERVERINFO that holds the learner's card.
	// Apache ZooKeeper does not look at the identities of those packets.
	cardScheme = "paddock-lineage"
	// afterScheme names the identity in DIFF and TRUNC that holds the transaction after which the leader
	// continues the learner's log.
	afterScheme = "paddock-after"
	// endScheme names the identity in SNAP that holds the leader's last transaction. Only a leader that does
	// not serve yet sends it. If that leader fails, the next election may have to compare the transaction: a
	// server that has acknowledged it alone follows only a leader that can show it.
	endScheme = "paddock-end"
	// maxFounders keeps a card within the 1,024 bytes that paddocks accept in a first packet.
	maxFounders = 15
	// packetLineage goes only to a learner that has sent a card. The learner returns a proposed
	// lineage when it has saved it.
	packetLineage proto.PacketType = 0x7001
)

// learnerLineage is a learner's lineage as its leader knows it.
type learnerLineage struct {
	card      *lineage.Card // nil: it knows no lineages
	has       string        // the id that it came with as settled, or has saved in this epoch
	needsTree bool          // see lineage.Card.NeedsTree
}

// identity returns what a packet carries under a scheme.
func identity(k *Packet, scheme string) (text string, ok bool) {
	i := slices.IndexFunc(k.Auth, func(a proto.ClientInfo) bool { return a.Scheme == scheme })
	if i < 0 {
		return "", false
	}
	return k.Auth[i].User, true
}

// withCard adds this server's card to its first packet.
func (d *descentCheck) withCard(k Packet) Packet {
	if d.check != nil {
		card := d.check.Card()
		card.Founders = card.Founders[:min(len(card.Founders), maxFounders)]
		card.Succession = withoutIDs(card.Succession)
		card.Requested = withoutIDs(card.Requested)
		text, _ := json.Marshal(card) // these types cannot fail
		k.Auth = append(k.Auth, proto.ClientInfo{Scheme: cardScheme, User: string(text)})
	}
	return k
}

// withoutIDs keeps a succession small enough for a first packet. The leader goes by its own lists of servers.
func withoutIDs(s *lineage.Succession) *lineage.Succession {
	if s == nil {
		return nil
	}
	return &lineage.Succession{Replaces: s.Replaces}
}

// admit reads the card in a learner's first packet, or returns why the learner is refused.
func (r *roster) admit(f *learnerLink, k *Packet) (why string) {
	d := &r.p.descent
	text, ok := identity(k, cardScheme)
	if !ok || d.check == nil {
		return ""
	}
	var card lineage.Card
	if err := json.Unmarshal([]byte(text), &card); err != nil {
		return "its lineage cannot be read: " + err.Error()
	}
	needsTree, err := d.check.Admit(f.sid, card)
	if err != nil {
		return err.Error()
	}
	f.lineage = learnerLineage{card: &card, needsTree: needsTree}
	if card.Settled {
		f.lineage.has = card.ID // it will not answer a proposal of this id
	}
	if r.p.lead == nil {
		return ""
	}
	take, changed := r.naming.Admitted(d.check.Card(), card)
	if take != nil {
		d.save(*take, r.p.currentEpoch, r.tell)
	} else if changed {
		r.tell()
	}
	return ""
}

// offered returns the packet that gives a learner this server's lineage, if there is one to give.
func (r *roster) offered(f *learnerLink) []Packet {
	if f.lineage.card == nil {
		return nil
	}
	l, ok := r.naming.Offer(r.p.descent.check.Card())
	if !ok {
		return nil
	}
	return []Packet{lineagePacket(l)}
}

func lineagePacket(l lineage.Lineage) Packet {
	k := packet(packetLineage, 0)
	k.Data = l.Encode()
	return k
}

// tell gives this server's lineage to the learners that were synchronised with an earlier one.
func (r *roster) tell() {
	for _, f := range r.learners {
		if k := r.offered(f); k != nil && f.stage >= sentNewLeader {
			r.p.send(f.link, k...)
		}
	}
}

// syncIdentities returns the identities of a DIFF, TRUNC or SNAP: see afterScheme and endScheme. log is the
// result of a probe, or nil.
func (r *roster) syncIdentities(f *learnerLink, plan SyncPlan, log *Probed) []proto.ClientInfo {
	if f.lineage.card == nil || !f.lineage.card.Compares {
		return nil
	}
	check := r.p.descent.check
	if plan.Type == proto.PacketSnap {
		end, ok := check.Find(r.p.last)
		if !ok || r.p.stage == Broadcast {
			return nil
		}
		return []proto.ClientInfo{{Scheme: endScheme, User: end.String()}}
	}
	after, ok := check.Find(plan.From)
	if !ok && log != nil {
		after = log.PrevTxn
	}
	if after.Zxid != plan.From || !after.Logged() {
		return nil
	}
	return []proto.ClientInfo{{Scheme: afterScheme, User: after.String()}}
}

// proposeLineageID proposes an id, once descent.Naming allows it. An oracle is no substitute for the quorum of cards.
func (l *leader) proposeLineageID() {
	p, d := l.p, &l.p.descent
	if d.check == nil {
		return
	}
	var cards []lineage.Card
	heard := []int64{p.sid}
	for _, f := range l.learners {
		if f.lineage.card != nil && f.stage >= ackedEpoch {
			cards = append(cards, *f.lineage.card)
			heard = append(heard, f.sid)
		}
	}
	isQuorum := quorum.Reached(func(sid int64) bool { return slices.Contains(heard, sid) }, p.committedConfig,
		p.proposedConfig)
	draw := func() string { return fmt.Sprintf("%016x", p.opt.Rand.Uint64()) }
	proposal, ok := l.naming.Propose(d.check.Card(), cards, isQuorum, l.newEpoch, draw)
	if !ok {
		return
	}
	d.save(proposal, l.newEpoch, func() {
		l.naming.Saved()
		l.tell()
		if l.serving() {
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
	f.lineage.has = saved.ID
	if l.serving() {
		l.settleName()
	}
}

// settleName records that the data is served, and settles the id if a quorum has it. The leader
// calls it when it begins to serve, and whenever another learner may count.
func (l *leader) settleName() {
	p, d := l.p, &l.p.descent
	if d.check == nil || d.check.Lineage().Settled {
		return
	}
	own := d.check.Card()
	has := func(f *learnerLink) bool { return f.stage >= ackedNewLeader && f.lineage.has == own.ID }
	holders := []int64{p.sid}
	for _, f := range l.learners {
		if has(f) {
			holders = append(holders, f.sid)
		}
	}
	next, changed := l.naming.Settle(own, holders, l.hasQuorums(has))
	if !changed {
		return
	}
	if next.Settled {
		p.logLine(false, "assigned a lineage ID, which identifies this ensemble's data",
			"id", next.ID, "origin", next.Origin.String())
	}
	if next.Settled && next.Origin.Kind == lineage.Minority {
		p.list.Serves(p.list.leader()) // or a crash would let the next start split from this minority too
	}
	d.save(next, l.newEpoch, nil)
	l.tell()
}

// named handles the lineage that the leader or the observer master gives.
func (ln *learner) named(k *Packet) error {
	l, err := lineage.Decode(k.Data)
	switch {
	case err != nil:
		return fmt.Errorf("the leader's lineage cannot be read: %w", err)
	case ln.p.descent.check == nil || ln.state < sentEpoch:
		return errors.New("the leader sent its lineage ID at an unexpected point in the handshake")
	}
	ln.offered = &l
	if ln.state > receivingHistory && !ln.awaitsQuorum() {
		ln.takeLineage()
	}
	return nil
}

// saveUnderLineage queues the leader's history for the disk, together with its lineage.
//
// The lineage comes first, so that a crash never leaves the leader's transactions under another name. But
// where a tree replaces other data the lineage comes last, so that a crash never leaves that data under
// the leader's name. The tree then shows its descent by its content.
func (ln *learner) saveUnderLineage() error {
	check := ln.p.descent.check
	if check == nil {
		return ln.saveHistory()
	}
	if ln.snap && check.SetSnapshotEnd(ln.snapshotEnd) {
		ln.p.descent.saveFile()
	}
	if ln.awaitsQuorum() {
		return ln.saveHistory()
	}
	replaces := ln.snap && ln.offered != nil && !check.Card().Blank()
	if replaces {
		ln.noteWhoseTree()
	} else {
		ln.takeLineage()
	}
	if err := ln.saveHistory(); err != nil {
		return err
	}
	if replaces {
		ln.takeLineage()
	}
	return nil
}

// noteWhoseTree saves the leader's id before the leader's tree: see descent.Check.RecordTreeOf.
func (ln *learner) noteWhoseTree() {
	changed := ln.p.descent.check.RecordTreeOf(*ln.offered)
	if changed {
		ln.p.descent.saveFile()
	}
}

// awaitsQuorum reports whether this server must keep its own lineage until UPTODATE. With the leader's it
// would be an ordinary member, and a later leader could truncate what it has acknowledged alone.
func (ln *learner) awaitsQuorum() bool {
	check := ln.p.descent.check
	return check != nil && ln.state != serving && ln.offered != nil && ln.offered.Served && check.Lineage().HasOwnWrites()
}

// takeLineage saves the lineage that the leader has offered. A leader that has offered none may have any history.
func (ln *learner) takeLineage() {
	p, d := ln.p, &ln.p.descent
	own, l := d.check.Card(), ln.offered
	switch {
	case l == nil:
		if own.Settled || !own.Served {
			d.save(own.Unsettled(), ln.epoch, nil)
		}
	case own.Settled && own.ID == l.ID:
	case l.Settled:
		d.save(*l, ln.epoch, nil)
		if p.master != nil {
			p.master.tell()
		}
	default:
		d.save(*l, ln.epoch, func() { p.send(ln.link, lineagePacket(*l)) })
	}
}

// checkContinuation returns an error if a DIFF or TRUNC would continue this server's log with another history.
func (ln *learner) checkContinuation(k *Packet) error {
	check := ln.p.descent.check
	text, ok := identity(k, afterScheme)
	if !ok || check == nil {
		return nil
	}
	after, err := lineage.ParseTxn(text)
	if err != nil {
		return err
	}
	if check.Dispute(after) {
		return fmt.Errorf("transaction %s differs between the leader and this server", after.Zxid)
	}
	return nil
}

// lastOfTree returns the last transaction of a SNAP's tree, or zero if the leader has not named it. The leader
// reads its tree after it has named a transaction, so the tree may end with another one.
func lastOfTree(k *Packet) (lineage.Txn, error) {
	text, ok := identity(k, endScheme)
	if !ok {
		return lineage.Txn{}, nil
	}
	last, err := lineage.ParseTxn(text)
	if err != nil || last.Zxid != k.Zxid {
		return lineage.Txn{}, err
	}
	return last, nil
}

// hasUncheckedWrites reports whether this server has acknowledged writes alone, and its leader cannot say
// whether it has them. Only the way in which such a leader synchronises tells something.
func (ln *learner) hasUncheckedWrites() bool {
	check := ln.p.descent.check
	if check == nil || ln.offered != nil || check.CardOf(ln.server) != nil {
		return false
	}
	return check.Lineage().HasOwnWrites() || check.Card().SoleVoter
}
