// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"encoding/json"
	"errors"
	"io/fs"
	"slices"
	"time"

	"paddock/internal/consensus/digestcheck"
	"paddock/internal/consensus/quorum"
	"paddock/proto"
)

// Compared says whether the tree has the digest that the leader of Epoch gives it. It comes when
// a role begins to serve, when the outcome changes, and after Out.Compare.
type Compared digestcheck.Comparison

func (Compared) event() {}

// DigestStatus is what a server knows of its tree (docs/internals/consensus.md#digest-mismatches).
// It travels in Extra, and the driver keeps it across restarts.
type DigestStatus = digestcheck.Status

// EncodeDigestStatus returns the contents of the digest's marker file, or nil if s needs none.
func EncodeDigestStatus(s DigestStatus) []byte {
	if !s.NeedsNote() {
		return nil
	}
	note, _ := json.Marshal(s) // these types cannot fail
	return note
}

// ParseDigestStatus takes the result of reading the digest's note. A damaged note counts as a
// difference, which the next comparison ends.
func ParseDigestStatus(note []byte, err error) (DigestStatus, error) {
	if errors.Is(err, fs.ErrNotExist) {
		return DigestStatus{}, nil
	}
	if err != nil {
		return DigestStatus{}, err
	}
	var s DigestStatus
	if json.Unmarshal(note, &s) != nil {
		return DigestStatus{Differs: true}, nil
	}
	return s, nil
}

// remoteDigest is a part of remote.
type remoteDigest = digestcheck.Remote

// digestCheck feeds the peer's events to a digestcheck.Check, and carries out its decisions.
type digestCheck struct {
	*digestcheck.Check
	p *Peer

	askers   []int64      // the servers that wait for this server's next comparison
	guarding bool         // the last Out.Guard
	reported DigestStatus // the status at the end of the last step

	bestAbstainer quorum.Position // see heardAbstainer
}

func newDigestCheck(p *Peer, st State) *digestCheck {
	opt := digestcheck.Options{
		Self:     p.sid,
		Tick:     p.opt.Tick,
		Patience: p.opt.sync(),
		Remote:   func(sid int64) *digestcheck.Remote { return &p.remote(sid).digest },
	}
	// Another program that serves the directory unsettles its lineage.
	native := st.Lineage != nil && st.Lineage.Settled
	return &digestCheck{Check: digestcheck.New(opt, st.DigestStatus, native), p: p, reported: st.DigestStatus}
}

// enforced reports whether a difference has consequences. Servers without Extra cannot take part in
// the decision, and Apache's digests may be wrong. A voter that has not been heard does not count as
// such a server: a member that is down must not let a wrong tree serve.
func (d *digestCheck) enforced() bool {
	p := d.p
	return p.opt.Guard && !slices.ContainsFunc(p.election.voters, func(sid int64) bool { return p.remote(sid).plain })
}

// limitsCandidates reports whether a tree in doubt keeps its server from leading.
func (d *digestCheck) limitsCandidates() bool { return d.p.opt.Guard && len(d.p.election.voters) > 1 }

// abstains reports whether this server proposes no leader.
func (d *digestCheck) abstains() bool { return !d.MayLead() && d.limitsCandidates() }

// mayInherit reports whether the tree of a follower allows a leader to hand over to it.
func (d *digestCheck) mayInherit(sid int64) bool {
	return !d.p.remote(sid).digest.Status().InDoubt() || !d.limitsCandidates()
}

// voterLacksLog reports whether another voter has reported a missing log.
func (d *digestCheck) voterLacksLog() bool {
	lacksLog := func(sid int64) bool { return sid != d.p.sid && d.p.remote(sid).digest.Status().SuspectsGap() }
	return slices.ContainsFunc(d.p.election.voters, lacksLog)
}

// extra returns the status for Extra.
func (d *digestCheck) extra() *DigestStatus {
	if d.Status() == (DigestStatus{}) {
		return nil
	}
	return new(d.Status())
}

func (d *digestCheck) compared(ev Compared) {
	p := d.p
	if p.stage != Broadcast || ev.Epoch != p.epoch {
		return
	}
	d.Compared(p.now, digestcheck.Comparison(ev), d.enforced())
	d.tell(d.askers)
	d.askers = d.askers[:0]

	// An observer master would pass a wrong tree on to its observers.
	shut := ev.Differs && d.enforced()
	mayBeMaster := p.learn != nil && p.learn.servesClients && !p.learn.observer && p.opt.MasterPort != 0
	switch {
	case shut && p.master != nil:
		p.master.leave()
		p.master = nil
	case !shut && p.master == nil && mayBeMaster:
		p.master = newMaster(p)
	}
}

// notified records the status in a vote, and asks the driver for a comparison if the sender needs one.
func (d *digestCheck) notified(ev Notified) {
	p := d.p
	var s DigestStatus
	if ev.Extra != nil && ev.Extra.DigestStatus != nil {
		s = *ev.Extra.DigestStatus
	}
	fromVoter := p.election.isVoter(ev.From)
	if fromVoter {
		looking := ev.Note.State == proto.Looking
		d.Heard(p.now, ev.From, s, looking)
		proposed := quorum.Position{Epoch: ev.Note.PeerEpoch, Zxid: int64(ev.Note.Zxid)}
		empty := ev.Note.Zxid == untrusted || p.descent.isBlank(ev.From)
		if looking && (empty || p.position().After(proposed)) {
			d.HeardOlderData(ev.From, empty)
		}
		abstains := s.InDoubt() && ev.Note.Leader == noCandidate
		if looking && abstains && !empty {
			d.heardAbstainer(ev.From, proposed)
		}
	}
	sameLeader := p.stage == Broadcast && s.Epoch == p.epoch
	hasRoom := len(d.askers) < maxRemotes && !slices.Contains(d.askers, ev.From)
	if sameLeader && hasRoom && d.Answers(s, fromVoter) {
		d.askers = append(d.askers, ev.From)
		p.out.Compare = true
	}
}

// heardAbstainer records the position of a voter that is no candidate because its tree is in doubt, if this server is an
// empty voter. The record outlasts the connection, since the operator stops that voter to remove its digest note.
func (d *digestCheck) heardAbstainer(sid int64, data quorum.Position) {
	p := d.p
	if p.last != 0 || !p.election.isVoter(p.sid) || !data.After(d.bestAbstainer) {
		return
	}
	d.bestAbstainer = data
	p.logLine(true, "this server has no data, and a voter has a digest mismatch, so to avoid losing writes this server "+
		"votes only for a candidate that has all of that voter's transactions. If no leader is elected, "+
		"see docs/operate/ensembles.md#inconsistent-data-digest-mismatch. "+
		"If that voter is permanently lost or was wiped, restart this server",
		"sid", sid, "epoch", data.Epoch, "zxid", proto.Zxid(data.Zxid))
}

// floor returns the minimum position that this server votes for. An empty server may have acknowledged writes that
// now only a voter in doubt has. If it elected a voter that is behind, the new leader would truncate those writes.
func (d *digestCheck) floor() quorum.Position {
	if d.p.last != 0 {
		return quorum.Position{}
	}
	return d.bestAbstainer
}

// tell sends this server's vote, which carries the status.
func (d *digestCheck) tell(sids []int64) {
	for _, sid := range sids {
		if sid != d.p.sid {
			d.p.election.send(sid, d.p.election.result)
		}
	}
}

// tick ends each step, and returns when to call it again.
func (d *digestCheck) tick() time.Duration {
	p := d.p
	if on := d.enforced(); on != d.guarding {
		d.guarding = on
		p.out.Guard = &on
		p.out.Compare = true
	}
	wake := never
	if !d.Idle(p.now) {
		wake = d.act()
	}
	if p.lead != nil && !p.lead.serving() && d.abstains() {
		p.look("this server was named as the leader, but has an unresolved digest mismatch")
	}
	if p.stage != Broadcast {
		d.LeftRole()
	}
	d.report()
	return wake
}

// act carries out the next decision.
func (d *digestCheck) act() time.Duration {
	p := d.p
	in := digestcheck.Situation{Now: p.now, Members: p.committedConfig, Epoch: p.epoch, Leader: p.sid}
	in.Looking = p.role == proto.Looking
	in.Serving = p.stage == Broadcast
	if p.learn != nil {
		in.Leader = p.learn.leader
	}
	in.MayStepDown = p.lead != nil && d.guarding && p.lead.dispensable()

	action, wake := d.Decide(in)
	switch action {
	case digestcheck.Tell:
		d.tell(p.election.voters)
		p.out.Compare = true // so that the next message is up to date
	case digestcheck.Resync:
		d.requestResync()
	case digestcheck.StepDown:
		p.look("digest mismatch between this leader and most members")
	case digestcheck.Stand:
		p.logLine(true, "running for leader despite a digest mismatch: "+
			"the voters with more reliable data are too few to form a quorum")
		if p.election.looking {
			p.election.begin(p.now, p.ownVote())
			p.elected()
		}
	}
	return wake
}

// requestResync leaves the leader, and asks for a SNAP when it joins this epoch again.
func (d *digestCheck) requestResync() {
	d.p.refusedTruncation = refusedTruncation{server: -1, epoch: d.p.epoch}
	d.p.look("this server's data is inconsistent (digest mismatch)")
}

// insistsOnTree leaves a leader that offers only transactions to a server that wants its tree, and
// reports whether it did. That happens if the leader lost its quorum when this server left: the request
// was for the old epoch, and a new leader drops a learner that asks before the epoch is established.
func (d *digestCheck) insistsOnTree(ln *learner, offer proto.PacketType) bool {
	if offer == proto.PacketSnap || !d.WantsTreeOf(ln.leader) {
		return false
	}
	d.p.refusedTruncation = refusedTruncation{server: ln.server, epoch: ln.epoch}
	d.p.look("this server still needs a snapshot from the leader")
	return true
}

// report logs a change of the status and has the driver save it. The progress of a sound tree is no change.
func (d *digestCheck) report() {
	p := d.p
	s, was := d.Status(), d.reported
	d.reported = s
	if !s.Differs {
		was.Epoch, was.Zxid = s.Epoch, s.Zxid
	}
	if s == was {
		return
	}
	p.out.DigestStatus = new(s)
	switch problem := s.Problem(); {
	case problem == was.Problem():
	case problem == "":
		p.logLine(false, "digest mismatch cleared: this server can serve again")
	case s.Out():
		p.logLine(true, "this server serves no clients: "+problem+". Check its memory and its disk. "+
			"Then stop it, move its version-2 directories away and start it again", "epoch", s.Epoch, "zxid", s.Zxid)
	default:
		p.logLine(true, "the digests disagree on this server: "+problem, "epoch", s.Epoch, "zxid", s.Zxid)
	}
}
