// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"fmt"
	"slices"
	"time"

	"paddock/internal/consensus/quorum"
	"paddock/proto"
)

// Managed is given to a server whose members change only by reconfig, towards the list in its
// configuration (docs/internals/consensus.md#managed-members).
type Managed struct {
	Wish     quorum.Wish
	Found    bool // an ensemble may begin without data
	Survivor bool // the operator says that the ensemble goes on with the data that is left
	Unfenced bool // this server stops when the members differ from its list, since it could not prevent a downgrade
}

// Plea is what such a server adds to its votes.
type Plea struct {
	Roles    string `json:"roles"` // of its list
	Pending  bool   `json:"pending,omitempty"`
	Returned bool   `json:"returned,omitempty"`
	Unfenced bool   `json:"unfenced,omitempty"`

	// An election connection repeats its last message, which may be of any age. So a server without
	// data believes only those that repeat the number that it drew at its start.
	Asks    int64 `json:"asks,omitempty"`
	Answers int64 `json:"answers,omitempty"`

	Epoch    int64      `json:"epoch,omitempty"` // current
	Zxid     proto.Zxid `json:"zxid,omitempty"`
	Seed     bool       `json:"seed,omitempty"` // no ensemble has served its data
	Survivor bool       `json:"survivor,omitempty"`
	Founded  bool       `json:"founded,omitempty"` // it knows of an earlier ensemble
}

// orBetter returns a vote for the sender's data, or v if that is better.
func (o Plea) orBetter(v vote) vote {
	if own := (vote{zxid: o.Zxid, peerEpoch: o.Epoch}); own.after(v) {
		return own
	}
	return v
}

// managed is the state of a peer with State.Managed.
type managed struct {
	Managed
	pleas  map[int64]Plea  // the last of each server
	idle   map[int64]bool  // the servers that look for a leader, in answer to this one
	fixed  map[int64]bool  // the servers that have this server's members as a fixed list
	others map[int64]bool  // the servers that are not managed
	joined map[int64]bool  // the servers that have become members since this one started; their pleas are older
	urged  map[int64]int64 // the version of the membership with which each server last said that its list is pending
	asks   int64
	floor  *vote // the best data, if this server began to vote without it
	warnAt time.Duration
}

// manage begins managed mode. A server that has never had a leader's history may have lost one. So
// it does not vote.
func (p *Peer) manage(m Managed) {
	p.managed = &managed{Managed: m, pleas: map[int64]Plea{}, idle: map[int64]bool{}, fixed: map[int64]bool{}, others: map[int64]bool{},
		joined: map[int64]bool{}, urged: map[int64]int64{}, asks: p.opt.Rand.Int63() | 1}
	if p.last <= 0 && p.current == 0 {
		p.beginAt(untrusted)
	}
}

// changed records that a membership has followed another.
func (m *managed) changed(before, now *quorum.Config) {
	m.Wish.Changed(before, now)
	for _, member := range now.Members {
		if _, was := before.Member(member.ID); !was {
			m.joined[member.ID] = true
		}
	}
}

func (p *Peer) beginAt(z proto.Zxid) { p.last, p.logged, p.durable, p.decided = z, z, z, z }

// takesVersion reports whether a membership may replace an older one. In managed mode it must come
// from a reconfig. A leader with a fixed list also gives that a version, when its epoch begins.
func (p *Peer) takesVersion(c *quorum.Config) bool {
	return p.opt.Reconfig || p.managed != nil && proto.Zxid(c.Version).Counter() != 0
}

// versionFor returns the version of the membership that this server tells a leader. One with a fixed
// list would refuse a newer version, so a downgrade would stop the ensemble.
func (p *Peer) versionFor(leader int64) int64 {
	if p.managed != nil && p.managed.fixed[leader] && p.seen == nil {
		return 0
	}
	return p.committed.Version
}

// plea returns this server's Plea for another, or nil.
func (p *Peer) plea(to int64) *Plea {
	m := p.managed
	if m == nil {
		return nil
	}
	plea := &Plea{Roles: m.Wish.List.Roles(), Pending: m.Wish.Pending, Returned: m.Wish.Returned, Unfenced: m.Unfenced, Answers: m.pleas[to].Asks,
		Epoch: p.current, Zxid: p.last, Seed: p.descent.isSeed(), Survivor: m.Survivor, Founded: !m.Found}
	if p.last == untrusted {
		plea.Asks = m.asks
	}
	return plea
}

// heardPlea records another server's Plea, and answers a new question.
func (p *Peer) heardPlea(ev Notified) {
	m := p.managed
	if m == nil {
		return
	}
	if _, listed := m.Wish.List.Member(ev.From); !listed && !p.election.isVoter(ev.From) {
		return
	}
	looks := ev.Note.State == proto.Looking
	other := ev.Extra == nil || ev.Extra.Plea == nil
	m.fixed[ev.From] = other && ev.Config != nil && ev.Config.Roles() == p.committed.Roles()
	delete(m.urged, ev.From)
	if other {
		// Another kind of server votes for data that is at least as new as its own.
		delete(m.pleas, ev.From)
		m.others[ev.From] = true
		m.idle[ev.From] = looks && ev.Note.Zxid <= 0
		return
	}
	delete(m.others, ev.From)
	plea, was := *ev.Extra.Plea, m.pleas[ev.From]
	m.pleas[ev.From], m.idle[ev.From] = plea, looks && plea.Answers == m.asks
	if plea.Pending && ev.Config != nil {
		m.urged[ev.From] = ev.Config.Version
	}
	if plea.Asks != was.Asks && p.election.looking {
		p.election.send(ev.From, p.election.proposal)
	}
}

// tickManaged lets a server without data begin to vote, and returns when to call it again. A server
// that waits for long says why.
func (p *Peer) tickManaged() time.Duration {
	m := p.managed
	if m == nil {
		return never
	}
	if p.stage == Broadcast {
		m.Survivor, m.floor = false, nil
	}
	var why string
	switch {
	case p.election.looking && p.last == untrusted:
		if why = p.found(); why == "" {
			return p.now
		}
		why = "this server has no data, so it does not vote and waits for a leader: " + why
	case p.election.looking && p.committed.Roles() != m.Wish.List.Roles():
		why = fmt.Sprintf("there is no leader, and the members on the volume are not those of the configuration. A leader needs "+
			"a quorum of the servers %v. Start them, or if they are lost for good, run \"paddock container recover\"", p.committed.Voters())
	default:
		m.warnAt = 0
		return never
	}
	switch {
	case m.warnAt == 0:
		m.warnAt = p.now + p.opt.sync()/2
	case p.now >= m.warnAt:
		p.warnOnce(why)
		return never
	}
	return m.warnAt
}

// found makes this server a voter if it knows that no data is passed over. Otherwise it returns why
// not. That takes the word of every voter: one that is silent may have the only copy.
func (p *Peer) found() (why string) {
	m := p.managed
	if !p.committed.IsVoter(p.sid) {
		return "it is no voter yet"
	}
	var best vote
	var silent, served, seeds, observed []int64
	survivor := false
	for _, id := range p.election.voters {
		switch o := m.pleas[id]; {
		case id == p.sid:
		case !m.idle[id]:
			silent = append(silent, id)
		case o.Zxid > 0 && o.Seed:
			best, seeds = o.orBetter(best), append(seeds, id)
		case o.Zxid > 0:
			best, served, survivor = o.orBetter(best), append(served, id), survivor || o.Survivor
		}
	}
	for _, listed := range m.Wish.List.Members {
		switch id := listed.ID; {
		case best.zxid > 0 || id == p.sid || p.election.isVoter(id):
		case !m.idle[id]:
			silent = append(silent, id)
		case m.pleas[id].Zxid > 0:
			observed = append(observed, id)
		}
	}
	switch {
	case len(silent) > 0:
		return fmt.Sprintf("the servers %v may have data. A new ensemble begins when all of its servers run", silent)
	case len(served) > 0 && len(seeds) > 0: // the backup would win
		return fmt.Sprintf("the servers %v have the ensemble's data, and the servers %v a backup or a single server's. Empty one side", served, seeds)
	case len(served) > 0 && !survivor:
		return fmt.Sprintf("only the servers %v have data. If they are no quorum and the others' data is lost for good, "+
			"run \"paddock container recover\" on one of them", served)
	case best.zxid > 0:
		m.floor = &best
		p.line(true, "the ensemble starts again from the data that is left", "zxid", best.zxid)
	case len(observed) > 0:
		return fmt.Sprintf("only the servers %v have data, and they have no vote. If the voters' data is lost for good, make one "+
			"of them a participant in all lists, and run \"paddock container recover\" there", observed)
	case !m.Found || slices.ContainsFunc(m.Wish.List.Members, func(o quorum.Member) bool { return m.pleas[o.ID].Founded }):
		return "no voter has data, and this is not the first installation. To begin with a backup, run " +
			"\"paddock container recover --from BACKUP\" here. To begin with an empty tree, install anew: " +
			"the record of the first start ends with \"helm uninstall\" or \"docker compose down --volumes\""
	default:
		p.line(false, "no voter has data: a new ensemble begins")
	}
	p.beginAt(0)
	p.election.begin(p.now, p.ownVote())
	p.elected()
	return ""
}

// fixedVoter returns a voter with a fixed list that is linked to this leader, or 0. It would go on
// counting the members that a reconfig removes.
func (p *Peer) fixedVoter() (sid int64) {
	if p.managed == nil || p.lead == nil {
		return 0
	}
	for id := range p.managed.others {
		if p.committed.IsVoter(id) && p.lead.linked(id) {
			sid = max(sid, id)
		}
	}
	return sid
}

// unfenced returns this leader or one of its learners if other members would stop it, or 0.
func (p *Peer) unfenced() (sid int64) {
	if p.managed == nil || p.lead == nil {
		return 0
	}
	if p.managed.Unfenced {
		return p.sid
	}
	for id, plea := range p.managed.pleas {
		if plea.Unfenced && p.lead.linked(id) {
			sid = max(sid, id)
		}
	}
	return sid
}

// overtaken reports whether this leader hears of a reconfig that it has never seen. Then a recovery has
// gone on without its quorum, or it was replaced.
func (p *Peer) overtaken(c *quorum.Config) bool {
	return p.managed != nil && p.lead != nil && c != nil && proto.Zxid(c.Version).Counter() != 0 &&
		c.Version > p.committed.Version && (p.seen == nil || c.Version > p.seen.Version)
}

// leftOut returns a voter that runs with newer data than this server, and that the list gives no
// vote, or 0. A recovery would lose its writes.
func (p *Peer) leftOut() int64 {
	m := p.managed
	if m == nil || p.role != proto.Looking {
		return 0
	}
	own := vote{zxid: p.last, peerEpoch: p.current}
	for _, id := range p.election.voters {
		if o := m.pleas[id]; o.Zxid > 0 && !o.Seed && o.orBetter(own) != own && !m.Wish.List.IsVoter(id) && !p.election.lost[id] {
			return id
		}
	}
	return 0
}

// steer asks for the next step towards the list, once all voters that follow have the same list and
// a quorum of them has yet to reach it or has returned. The first step changes no member. It gives the
// membership a version, so it needs every voter to be managed.
func (l *leader) steer() {
	p, m := l.p, l.p.managed
	if m == nil || l.mute || l.leaving || p.seen != nil {
		return
	}
	list := m.Wish.List
	follows := func(id int64) bool {
		return id == p.sid || slices.ContainsFunc(l.learners, func(f *learnerLink) bool { return f.sid == id && f.stage == isServed })
	}
	first := p.committed.Version == 0
	differs := func(id int64) bool { return id != p.sid && (first || follows(id)) && m.pleas[id].Roles != list.Roles() }
	of := func(id int64) Plea {
		if id == p.sid {
			return Plea{Pending: m.Wish.Pending, Returned: m.Wish.Returned}
		}
		return m.pleas[id]
	}
	wishes := func(id int64) bool { return of(id).Pending && follows(id) }
	agrees := func(id int64) bool { return of(id).Pending || of(id).Returned || id != p.sid && m.joined[id] }
	// This server was down while the list was another, so its own wish did not begin again.
	urges := func(id int64) bool { return m.urged[id] == p.committed.Version && follows(id) && !differs(id) }
	if !first && !agrees(p.sid) && p.committed.Quorum(urges) {
		m.Wish.Returned = true
	}
	switch {
	case !first && !agrees(p.sid), slices.ContainsFunc(p.committed.Voters(), differs):
	case first:
		p.out.Steer = p.committed.With(p.self)
	case slices.ContainsFunc(p.committed.Voters(), wishes) && p.committed.Quorum(agrees):
		p.out.Steer = p.committed.Toward(list, follows)
	}
}

// remoteManaged is a part of remote.
type remoteManaged struct{}

func (p *Peer) initManaged(st State) {
	if st.Managed != nil {
		p.manage(*st.Managed)
	}
}
