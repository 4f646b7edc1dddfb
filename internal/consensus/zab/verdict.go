// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"encoding/json"
	"errors"
	"io/fs"
	"slices"
	"time"

	"paddock/proto"
)

// Compared says whether the tree has the digest that the leader of Epoch gives it. It comes when
// a role begins to serve, when the outcome changes, and after Out.Compare.
type Compared struct {
	Epoch   int64
	Zxid    proto.Zxid // of the last comparison; -1 if nothing of this leader has been compared, and Differs is older
	Differs bool
}

func (Compared) event() {}

// Verdict is what a server knows of its tree (docs/internals/consensus.md#a-tree-that-differs). It travels
// in Extra, and the driver keeps it across restarts.
type Verdict struct {
	Epoch   int64      `json:"epoch"`
	Zxid    proto.Zxid `json:"zxid"` // where the tree differs, or up to where it is the leader's
	Differs bool       `json:"differs,omitempty"`

	// These come with Differs.
	Led      bool `json:"led,omitempty"`      // it led Epoch, and stepped down since most differed
	Excused  bool `json:"excused,omitempty"`  // most differed from that leader, so it may lead
	Outvoted bool `json:"outvoted,omitempty"` // a quorum has the leader's tree

	Copied bool `json:"copied,omitempty"` // it has copied a leader's tree for a difference
}

// Out reports whether the server waits for an operator.
func (s Verdict) Out() bool { return s.Outvoted && s.Copied }

// Problem describes a difference for the operator, or returns "".
func (s Verdict) Problem() string {
	switch {
	case !s.Differs:
		return ""
	case s.Out():
		return "its tree differs from that of a quorum again after it has copied the leader's, so it stays out"
	case s.Outvoted:
		return "its tree differs from that of a quorum, so it copies the leader's"
	case s.Led:
		return "the trees of most members differed from its own, so it gave up the lead"
	case s.Excused:
		return "its tree differs from the leader's, as those of most members do"
	}
	return "its tree differs from the leader's, and no quorum says yet which is right"
}

// trial is a peer's part in deciding whose tree is right. A server that differs goes on logging and
// acknowledging, so a false alarm costs no quorum.
type trial struct {
	verdict Verdict
	others  map[int64]Verdict // the last word of each voter
	doubted bool              // one of them differs
	askers  []int64           // wait for this server's next Compared

	guarding bool     // the last Out.Guard
	compared *learner // the role that verdict is from; nil for a leader
	needed   bool     // see standIfNeeded
	copying  bool     // it has left its role to get the tree

	pollAt, pollEvery time.Duration
	stayUntil         time.Duration // it does not step down before
}

const (
	firstPoll = 10 * time.Millisecond
	// stepDownEvery keeps a defect that every leader has from causing one election after another.
	stepDownEvery = time.Hour
)

// guards reports whether a difference has consequences. Other servers cannot take part in the
// decision, and Apache's digests may be wrong. Unlike allQuick it is true while a voter has not
// been heard: a member that is down must not let a wrong tree serve.
func (p *Peer) guards() bool {
	return p.opt.Guard && !slices.ContainsFunc(p.election.voters, func(id int64) bool { return p.remote(id).plain })
}

// unfit reports whether a server with verdict s must not lead.
func (p *Peer) unfit(s Verdict) bool {
	return s.Differs && !s.Excused && p.opt.Guard && len(p.election.voters) > 1
}

// abstains reports whether this server proposes no leader.
func (p *Peer) abstains() bool { return p.unfit(p.trial.verdict) && !p.trial.needed }

// record changes the verdict, and has the driver save all but the progress of a sound tree.
func (p *Peer) record(s Verdict) {
	was := p.trial.verdict
	p.trial.verdict = s
	if s == was || !s.Differs && !was.Differs && s.Copied == was.Copied {
		return
	}
	p.out.Verdict = &s
	p.trial.pollAt, p.trial.pollEvery = p.now, firstPoll
	switch problem := s.Problem(); {
	case problem == was.Problem():
	case problem == "":
		p.line(false, "the digest no longer keeps this server out")
	case s.Out():
		p.line(true, "this server serves no clients: "+problem+". Check its memory and its disk. "+
			"Then stop it, move its version-2 directories away and start it again", "epoch", s.Epoch, "zxid", s.Zxid)
	default:
		p.line(true, "the digests disagree on this server: "+problem, "epoch", s.Epoch, "zxid", s.Zxid)
	}
}

func (p *Peer) compared(ev Compared) {
	t := &p.trial
	if p.stage != Broadcast || ev.Epoch != p.epoch {
		return
	}
	s := t.verdict
	switch {
	case !ev.Differs:
		s = Verdict{Epoch: ev.Epoch, Zxid: ev.Zxid, Copied: s.Copied}
	case !p.guards(), ev.Zxid < 0 && !s.Differs:
		s = Verdict{Epoch: ev.Epoch, Zxid: -1, Copied: s.Copied}
	case ev.Zxid < 0: // it says nothing against this leader
	case !s.Differs || s.Epoch != ev.Epoch:
		s = Verdict{Epoch: ev.Epoch, Zxid: ev.Zxid, Differs: true, Outvoted: s.Outvoted, Copied: s.Copied}
	}
	p.record(s)
	if t.copying, t.needed = false, false; ev.Zxid >= 0 {
		t.compared = p.learn
	}
	for _, id := range t.askers {
		p.election.send(id, p.election.current)
	}
	t.askers = t.askers[:0]
	// A master would pass its tree on.
	if f, shut := p.learn, ev.Differs && p.guards(); shut && p.master != nil {
		p.master.leave()
		p.master = nil
	} else if !shut && p.master == nil && f != nil && f.shown && !f.observer && p.opt.MasterPort != 0 {
		p.master = newMaster(p)
	}
}

// savedTree is called when a leader's tree is on disk. The copy counts from then on, even if that
// leader is lost before the first comparison.
func (p *Peer) savedTree() {
	if p.trial.copying {
		p.trial.copying = false
		p.record(Verdict{Copied: true})
	}
}

// heardVerdict records a voter's word, and answers a server that differs.
func (p *Peer) heardVerdict(ev Notified) {
	t := &p.trial
	p.standIfNeeded(ev)
	delete(t.others, ev.From)
	if ev.Extra == nil || ev.Extra.Verdict == nil {
		return
	}
	s := *ev.Extra.Verdict
	if p.election.isVoter(ev.From) {
		t.others[ev.From] = s
		t.doubted = slices.ContainsFunc(p.election.voters, func(id int64) bool { return t.others[id].Differs })
	}
	if s.Differs && !t.verdict.Differs && s.Epoch == p.epoch && p.stage == Broadcast &&
		len(t.askers) < maxAnswered && !slices.Contains(t.askers, ev.From) {
		t.askers, p.out.Compare = append(t.askers, ev.From), true
	}
}

// standIfNeeded ends the abstention of a server that every quorum needs, if a candidate is behind
// it. Nobody else could lead, and no verdict can ever come.
func (p *Peer) standIfNeeded(ev Notified) {
	n := ev.Note
	if !p.abstains() || !p.election.looking || n.State != proto.Looking || !p.committed.IsVoter(n.Leader) ||
		!(vote{zxid: p.last, peerEpoch: p.current}).after(vote{zxid: n.Zxid, peerEpoch: n.PeerEpoch}) ||
		p.committed.Quorum(func(id int64) bool { return id != p.sid }) {
		return
	}
	p.trial.needed = true
	p.line(true, "this server stands for leader although its tree is in doubt: every quorum needs it, and it has the latest transactions")
	p.election.begin(p.now, p.ownVote())
}

// toldVerdict returns the verdict for Extra.
func (p *Peer) toldVerdict() *Verdict {
	if p.trial.verdict == (Verdict{}) {
		return nil
	}
	return new(p.trial.verdict)
}

// most reports whether a quorum has a verdict of this server's epoch that is accepts.
func (p *Peer) most(is func(Verdict) bool) bool {
	t := &p.trial
	return p.committed.Quorum(func(id int64) bool {
		s, ok := t.others[id]
		if id == p.sid {
			s, ok = t.verdict, true
		}
		return ok && s.Epoch == t.verdict.Epoch && is(s)
	})
}

func differs(s Verdict) bool { return s.Differs }

// tickTrial acts on the verdicts, and returns when to call it again.
func (p *Peer) tickTrial() time.Duration {
	t := &p.trial
	if on := p.guards(); on != t.guarding {
		t.guarding, p.out.Guard, p.out.Compare = on, &on, true
	}
	if l := p.lead; l != nil && t.doubted && p.stage == Broadcast && t.verdict.Epoch == p.epoch &&
		p.most(differs) && t.guarding && p.now >= t.stayUntil && l.dispensable() {
		t.stayUntil = p.now + stepDownEvery
		p.record(Verdict{Epoch: p.epoch, Zxid: p.decided, Differs: true, Led: true, Copied: t.verdict.Copied})
		p.look("most members differ from this leader")
	}
	if !t.verdict.Differs {
		return never
	}
	p.excuse()
	if p.lead != nil && !p.lead.serving && p.abstains() {
		p.look("this server was named as the leader, but its tree is in doubt")
	}
	if p.stage != Broadcast || t.verdict.Epoch != p.epoch || t.compared != p.learn || p.convict() {
		return never
	}
	if p.now >= t.pollAt {
		t.pollEvery = min(max(2*t.pollEvery, firstPoll), p.opt.Tick)
		t.pollAt = p.now + t.pollEvery
		for _, id := range p.election.voters {
			if id != p.sid {
				p.election.send(id, p.election.current)
			}
		}
	}
	return t.pollAt
}

// excuse makes this server a candidate again if the leader that it differs from is the suspect.
func (p *Peer) excuse() {
	s := p.trial.verdict
	resigned := func(id int64) bool { o := p.trial.others[id]; return o.Led && o.Epoch == s.Epoch }
	if s.Excused || s.Led || s.Outvoted || !p.most(differs) && !slices.ContainsFunc(p.election.voters, resigned) {
		return
	}
	s.Excused = true
	if p.record(s); p.election.looking {
		p.election.begin(p.now, p.ownVote())
		p.elected()
	}
}

// convict asks for the tree, once, if the leader and a quorum agree at least as far as this server
// had come when it differed. It reports whether the role has ended.
func (p *Peer) convict() bool {
	t := &p.trial
	s := t.verdict
	agrees := func(o Verdict) bool { return o.Epoch == s.Epoch && !o.Differs && o.Zxid >= s.Zxid }
	if !p.most(agrees) || p.learn != nil && !agrees(t.others[p.learn.leader]) {
		return false
	}
	s.Outvoted, s.Excused = true, false
	if p.record(s); p.learn != nil && s.Copied {
		return false
	}
	if p.learn != nil {
		t.copying, p.refusedTruncation = true, refusedTruncation{server: -1, epoch: p.epoch}
	}
	p.look("this server's tree is wrong")
	return true
}

// ParseVerdict takes the result of reading the digest's note. A damaged note counts as a
// difference, which the next comparison ends.
func ParseVerdict(note []byte, err error) (s Verdict, _ error) {
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return s, nil
	case err == nil && json.Unmarshal(note, &s) != nil:
		s = Verdict{Differs: true}
	}
	return s, err
}

// remoteDigest is a part of remote.
type remoteDigest struct{}

func (p *Peer) initDigestCheck(st State) {
	p.trial = trial{verdict: st.Verdict, others: map[int64]Verdict{}}
}
