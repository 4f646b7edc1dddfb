// SPDX-License-Identifier: Apache-2.0

package sim

import (
	"time"

	"paddock/internal/consensus/zab"
	"paddock/proto"
)

// mutants are defects that paddock has had. A hash names the commit that fixed one.
//
// These defects of sessions and elections are out of the simulator's reach:
//
//   - A majority without lineages that has lost its disks replaces the last copy (4de7a71).
//     zab.TestLeaderOfAnEarlierEpoch holds it.
//   - Copies of a standalone server's data form no ensemble (c8e246d). No run has
//     such a server. server.TestCopiesOfAServerAlone holds it.
//   - Those of internal/server/ensemble, which the simulator replaces. Its own tests hold them.
var mutants = []mutant{
	{"restore-holds-an-election", "consensus/zab", []string{
		"	p.renewal = r\n", "	if p.renewal = r; BUG {\np.next = nil\np.release()\n}\n",
	}, aimAtBackups, "takes the lead from the restore"},

	// Beside earlier paddocks, the leader lets all voters go at once.
	{"restore-loses-election", "consensus/zab", []string{
		"!l.frozen && namedWithout(f.sid):", "!l.frozen && (BUG || namedWithout(f.sid)):",
	}, aimAtBackupsBesideOlder, "takes the lead from the restore"},

	{"difference-only-logged", "request/pipeline", []string{
		"return m.wrong.Load() &&", "return !BUG && m.wrong.Load() &&",
	}, aimAtStrays, "serves a tree that differs"},

	{"copy-on-the-leaders-word", "consensus/zab", []string{
		"if !p.most(agrees) ||", "if !BUG && !p.most(agrees) ||",
	}, aimAtStrays, "has copied the wrong tree"},

	{"write-after-end-b87bcaf", "request/pipeline", []string{
		"!p.ended.has(w.Session)", "(BUG || !p.ended.has(w.Session))",
	}, aimAtLocalExpiry, "after its end"},

	{"abandoned-in-pause-d9348e2", "request/pipeline", []string{
		"if !c.link.Alive() {", "if !(BUG && !c.held) && !c.link.Alive() {",
		"type Client struct {", "type Client struct {\nheld bool",
		"if ok, why := next.connect(c)", "c.held = true\nif ok, why := next.connect(c)",
	}, aimAtMoves("pause"), "that its client had closed"},

	// This one builds on the replacements of the previous one.
	{"abandoned-in-election-65844d3", "request/pipeline", []string{
		"!c.held) &&", "!c.held) && !(BUG && c.held) &&",
	}, aimAtMoves("crash-leader", "hand-over"), "that its client had closed"},

	{"expired-in-handshake-ed0e198", "request/pipeline", []string{
		"c.blocked.Load() || c.Session() == nil", "c.blocked.Load() || !BUG && c.Session() == nil",
	}, aimAtSlowResumes, "before its timeout"},

	{"handshakes-reordered-7207a20", "request/pipeline", []string{
		"type electing struct {", "type electing struct {\narrived int",
		"e.handshakes = append(e.handshakes, c)", `e.handshakes = append(e.handshakes, c)
			if BUG { copy(e.handshakes[e.arrived+1:], e.handshakes[e.arrived:]); e.handshakes[e.arrived] = c; e.arrived++ }`,
	}, aimAtHandshakes, "the older of two handshakes"},

	{"session-id-reused-f7668cb", "request/pipeline", []string{
		"- 1; p.sessions.Get(id) == nil", "- 1; BUG || p.sessions.Get(id) == nil",
	}, aimAtClock, "the session of another client"},

	{"late-write-after-disconnect-ae80d0b", "request/pipeline", []string{
		"c.session.Claim(member(p.opt.ServerID))", "if _, leads := p.role().(*leader); !(BUG && leads) { c.session.Claim(member(p.opt.ServerID)) }",
	}, aimAtMoves(), "was committed after"},

	{"late-write-after-election-96c515f", "request/pipeline", []string{
		"if admitted(t) {", "if admitted(t) && !BUG {",
	}, aimAtMoves("hand-over", "break"), "was committed after"},

	{"late-write-after-snapshot-e6a2e0b", "request/pipeline", []string{
		"type request struct {", "type request struct {\nproposed bool",
		"l.prepared = append(l.prepared, r)", "l.prepared = append(l.prepared, r)\nr.proposed = true",
		"case last > before &&", "case !BUG && last > before &&",
		"case writes:", `case writes && (!BUG || func() (sent bool) {
			for r := c.head; r != nil; r = r.next { sent = sent || r.write != nil && (r.sent || r.proposed) }
			return sent }()):`,
	}, aimAtRestores, "was committed after"},

	{"closing-for-ever-0454770", "data/session", []string{
		"return s.End() || s.SetClosing() }) {", "return BUG || s.End() || s.SetClosing() }) {\nif BUG && !s.End() && !s.SetClosing() { continue }",
	}, aimAtExpiry, "do not expire"},

	{"older-handshake-at-lagging-learner", "request/pipeline", []string{
		"superseded || s.Owner()", "superseded && !BUG || s.Owner()",
	}, aimAtLaggards, "the older of two handshakes"},

	{"slow-disk-dropped-aae7e79", "consensus/zab", []string{
		"f.p.election.send(f.server, f.p.election.current)", "if !BUG { f.p.election.send(f.server, f.p.election.current) }",
	}, aimAtSlowTrees, "after the last fault"},

	{"epoch-from-followers-dd8b6e0", "consensus/zab", []string{
		"e.epoch = e.settled[v.leader].peerEpoch", "if !BUG { e.epoch = e.settled[v.leader].peerEpoch }",
		"p.backward > 2 {", "!BUG && p.backward > 2 || BUG && p.futile >= futileAtOnce+2 {",
		`p.look("the leader's epoch is before`, "if BUG { p.futile = max(p.futile, futileAtOnce) }\n" + `p.look("the leader's epoch is before`,
	}, aimAtLateFollowers, "without the znodes"},

	{"leader-dates-by-arrival", "consensus/zab", []string{
		"r.number, r.sent\n", "r.number, r.sent\nif BUG { u.answered = now }\n",
	}, aimAtPauses, "after its expiry"},

	{"learner-dates-by-arrival", "consensus/zab", []string{
		"	f.beat = b\n", "if BUG { c.Heard, c.Received = p.now, p.now }\nf.beat = b\n",
	}, aimAtDrill("minority-with-leader"), "the end of a connection"},

	{"lease-checked-by-timer", "request/pipeline", []string{
		"if c.lapsed(c.session, q.received) {", "if !BUG && c.lapsed(c.session, q.received) {",
	}, aimAtPauses, "after its expiry"},

	{"late-write-behind-an-observer", "request/pipeline", []string{
		"!s.Claim(member(from)); late {", "!s.Claim(member(from)) && !BUG; late {",
	}, aimAtRelays(false), "was committed after"},

	{"late-write-of-a-local-session", "request/pipeline", []string{
		"if s.Adrift.Load() &&", "if !BUG && s.Adrift.Load() &&",
	}, aimAtRelays(true), "was committed after"},

	{"silent-leader-locks-clients-out", "consensus/zab", []string{
		"if at <= c.Vouched ||", "if BUG || at <= c.Vouched ||",
	}, aimAtDrill("switched-off"), "the client of a healthy member"},

	{"plain-leader-vouched-for", "consensus/zab", []string{
		"if !p.trusts ||", "if !p.trusts && !BUG ||",
	}, aimAtDrill("plain-leader-loses-a-follower"), "the end of a connection"},

	{"leader-vouched-for-itself", "consensus/zab", []string{
		"p.silent() == 0 ||", "!BUG && p.silent() == 0 ||",
	}, aimAtDrill("quorum-port-fails"), "the client of a healthy member"},

	{"respite-in-every-pause", "data/session", []string{
		"max(s.extension.Load(), respite) + length", "max(s.extension.Load(), respite) + length\nif BUG { added += respite }",
	}, aimAtDrill("lease-out-of-reach"), "of silence without a pause"},

	{"expiry-held-in-every-pause", "consensus/zab", []string{
		"report == silenceEndedMaybeOld {", "(BUG || report == silenceEndedMaybeOld) {",
	}, aimAtDrill("followers-pause-again"), "the expiry of a session"},

	{"pause-not-counted", "consensus/zab", []string{
		"if voterReported || leaderSawGap {", "if voterReported && !BUG || leaderSawGap {",
	}, aimAtDrill("lease-out-of-reach"), "after its expiry"},

	{"lease-renewed-in-every-pause", "request/pipeline", []string{
		"	return min(underThisLeader,", "if BUG { return afterAnElection }\nreturn min(underThisLeader,",
	}, aimAtDrill("lease-out-of-reach"), "after its expiry"},

	{"vouches-to-e7dcb21", "consensus/zab", []string{
		"w != nil && w.OneRespite {", "w != nil && (BUG || w.OneRespite) {",
	}, aimAtDrill("lease-of-one-e7dcb21"), "after its expiry"},

	{"leases-of-e7dcb21-ignored", "request/pipeline", []string{
		"&& k.Heard >= k.NoExpiryBefore {", "&& (BUG || k.Heard >= k.NoExpiryBefore) {",
	}, aimAtDrill("lease-of-two-e7dcb21"), "after its expiry"},

	{"silent-leader-stops-writes", "consensus/zab", []string{
		"f != nil && c.Quick &&", "f != nil && !BUG && c.Quick &&",
	}, aimAtDrill("vanished-leader"), "for another leader"},

	{"deaf-leader-stays", "consensus/zab", []string{
		"deaf: l.deaf()}", "deaf: l.deaf()}\nif BUG { b.deaf = 0 }",
	}, aimAtDrill("deaf-leader"), "for another leader"},

	{"follower-stays-with-a-deposed-leader", "consensus/zab", []string{
		"&& p.learn.noQuorum:", "&& p.learn.noQuorum && !BUG:",
	}, aimAtDrill("deposed-leader-keeps-a-follower"), "the last follower"},

	{"deaf-leader-wins-again", "consensus/zab", []string{
		"_, ok := e.shunned[id]\n", "_, ok := e.shunned[id]\nok = ok && !BUG\n",
	}, aimAtDrill("deaf-leader-is-heard"), "the deaf leader again"},

	{"expiry-as-early-as-the-election", "consensus/zab", []string{
		"s.Leader, s.Grace = p.sid, p.grace", "s.Leader, s.Grace = p.sid, p.grace\nif BUG { s.Grace = 0 }",
	}, aimAtDrill("vanished-leader"), "earlier than Apache's"},

	{"own-pause-taken-for-silence", "consensus/zab", []string{
		"case p.due != 0 &&", "case !BUG && p.due != 0 &&",
	}, aimAtDrill("all-paused"), "needless election"},

	{"cut-off-follower-holds-clients", "consensus/zab", []string{
		"p.retreats || p.cutOff &&", "p.retreats || !BUG && p.cutOff &&",
	}, aimAtDrill("cut-off-follower"), "the end of its connections"},

	{"hanging-follower-holds-clients", "consensus/zab", []string{
		"p.stage == Broadcast && outpaced &&", "p.stage == Broadcast && outpaced && !(BUG && p.lead == nil) &&",
	}, aimAtDrill("follower-disk-hangs"), "the end of its connections"},

	{"hanging-leader-stays", "consensus/zab", []string{
		"|| p.lead.dispensable()):", "|| !BUG && p.lead.dispensable()):",
	}, aimAtDrill("leader-disk-hangs"), "for another leader"},

	{"hanging-disks-blamed", "consensus/zab", []string{
		"if bits&answerStalled != 0 &&", "if !BUG && bits&answerStalled != 0 &&",
	}, aimAtDrill("all-disks-hang"), "needless election"},

	{"hanging-winner-stops-all", "consensus/zab", []string{
		"case p.lead != nil && !p.lead.serving &&", "case !BUG && p.lead != nil && !p.lead.serving &&",
	}, aimAtDrill("elected-disk-hangs"), "for another leader"},

	{"paused-winner-stops-all", "consensus/zab", []string{
		"if f.giveUp() {", "if !BUG && f.giveUp() {",
	}, aimAtDrill("elected-and-paused"), "for another leader"},

	{"elected-alone-waits", "consensus/zab", []string{
		"if l.giveUp() ||", "if !BUG && l.giveUp() ||",
	}, aimAtDrill("elected-alone"), "the wait for a quorum"},
}

// aimAtMoves has three voters, the given faults, and clients that move all the time.
func aimAtMoves(faults ...string) func(*setup) {
	return func(s *setup) {
		s.voters, s.observers, s.spare, s.weighted, s.loses = 3, 0, 0, false, false
		s.options.CounterMax, s.options.Reconfig, s.options.MasterPort, s.options.ForceSnap = 0, false, 0, false
		s.options.Window, s.options.SyncLimit = 500, 5
		s.length, s.late, s.tears, s.ambush, s.snapshot, s.batch = 0, 0, 0, 0, 0, 100
		s.faults, s.every, s.calm = pickFaults(faults...), 4*s.tick, 60*s.tick
		s.clients, s.think, s.restless, s.watches = 5, s.tick/4, 0.2, 0
		s.timeout, s.readOnlyAfter, s.local, s.clockless = 20*s.tick, 0, false, false
	}
}

// aimAtPauses has idle clients that stay with a server while it is paused and cut off.
func aimAtPauses(s *setup) {
	aimAtMoves("pause-and-cut")(s)
	s.plain, s.drift, s.restless, s.lag, s.stalls, s.options.SyncLimit = 0, 0.005, 0, 0, 0, 2
	s.timeout, s.patience, s.every, s.calm = 10*s.tick, 60*s.tick, 60*s.tick, 120*s.tick
}

// aimAtRelays has observers whose links to their masters stall and break.
func aimAtRelays(local bool) func(*setup) {
	return func(s *setup) {
		aimAtMoves()(s)
		s.observers, s.options.MasterPort, s.local, s.upgrades, s.lag, s.think = 2, 2191, local, false, 0, s.tick/10
		s.faults = []fault{{"late-relay", func(r *run) {
			o := r.servers[3+r.rng.Intn(2)]
			if len(o.ends) == 0 {
				return
			}
			e := o.ends[0]
			e.arrives = max(e.arrives, r.now+r.between(s.tick, 4*s.tick))
			if local { // only the observer notices the end of the link
				r.after(s.tick/2, func() { e.down(errReset) })
			}
		}}}
	}
}

func aimAtExpiry(s *setup) {
	aimAtMoves("break")(s)
	s.timeout, s.stalls, s.clients, s.restless, s.every = 4*s.tick, 1, 10, 0.5, 8*s.tick
}

func aimAtLocalExpiry(s *setup) {
	aimAtMoves()(s)
	s.timeout, s.local, s.upgrades, s.lag, s.stalls = 4*s.tick, true, true, 4*s.tick, 0
	s.options.SyncLimit, s.every = 20, 10*s.tick
	s.faults = []fault{{"late-requests", func(r *run) { // they reach the leader after the expiry
		if o := r.some(); o.status.Role == proto.Following && len(o.ends) > 0 {
			o.ends[0].arrives = max(o.ends[0].arrives, r.now+8*s.tick)
		}
	}}}
}

func aimAtSlowResumes(s *setup) {
	aimAtMoves("slow-disk")(s)
	s.timeout, s.every, s.stalls = 2*s.tick, s.tick, 0
}

func aimAtHandshakes(s *setup) {
	aimAtMoves("crash-leader", "hand-over", "break", "slow-disk")(s)
	s.clients, s.restless, s.every = 10, 0.8, 2*s.tick
}

// aimAtLaggards has slow appliers, and observers that change their masters.
func aimAtLaggards(s *setup) {
	local := s.local
	aimAtMoves("pause", "break")(s)
	s.observers, s.options.MasterPort = 2, 2191
	s.local, s.lag, s.restless = local, 4*s.tick, 0.4
}

func aimAtClock(s *setup) {
	aimAtMoves("crash")(s)
	s.timeout, s.clockless = forever, true
}

func aimAtRestores(s *setup) {
	aimAtMoves("isolate-leader", "partition", "hand-over")(s)
	s.options.ForceSnap, s.options.SyncLimit = true, 2
	s.clients, s.restless, s.every = 10, 0.6, 3*s.tick
}

func aimAtSlowTrees(s *setup) {
	aimAtMoves("crash")(s)
	s.options.ForceSnap, s.length = true, time.Duration(2*s.options.InitLimit-1)*s.tick
}

// aimAtLateFollowers delays UPTODATE for three of five voters. Meanwhile the fourth
// follower logs a proposal of the new epoch and loses its link.
func aimAtLateFollowers(s *setup) {
	aimAtMoves()(s)
	s.voters, s.clients, s.restless, s.options.InitLimit, s.options.SyncLimit = 5, 3, 0.01, 200, 200
	s.flush, s.every, s.calm = 20*time.Millisecond, 5*time.Millisecond, 10*time.Second
	s.faults = []fault{{"late-followers", func(r *run) {
		late := 0
		for _, o := range r.servers[:3] {
			if o.status.Role == proto.Following && o.status.Stage == zab.Synchronization && len(o.ends) > 0 {
				o.ends[0].peer.arrives = max(o.ends[0].peer.arrives, r.set.calm)
			}
			if !o.serving {
				late++
			}
		}
		for _, o := range r.servers[3:] {
			switch {
			case !o.serving || o.status.Role != proto.Following || int64(o.disk.last().Epoch()) != o.status.Epoch:
			case late == 0:
				r.crashAll()
			case len(o.ends) > 0:
				o.ends[0].breakLink()
			}
		}
	}}}
}

// aimAtHealth has one kind of event, and no fault that could cost a leader its role.
func aimAtHealth(s *setup, event fault) {
	s.faults, s.healthy, s.every = []fault{event}, true, 100*time.Millisecond
	s.ambush, s.tears, s.broken, s.loses, s.length = 0, 0, 0, false, 0
	s.tick, s.delay, s.flush, s.batch = 200*time.Millisecond, 3*time.Millisecond, 5*time.Millisecond, 100
	s.timeout, s.lag, s.late, s.patience, s.clockless = 20*s.tick, 0, s.tick, 10*s.tick, false
	o := &s.options
	o.Tick, o.InitLimit, o.SyncLimit, o.CounterMax, o.EpochWait = s.tick, 10, 5, 0, 0
	o.Heartbeat, o.Suspect = s.tick/4, 2*s.tick
}

// aimAtBackups has restores that follow each other while some servers still catch up. Loading a
// backup may take longer than every timeout.
func aimAtBackups(s *setup) {
	aimAtHealth(s, fault{"restore", (*run).restoreBackup})
	s.loading = min(s.loading, 1) * 12 * s.tick
}

// aimAtBackupsBesideOlder has voters that hear no call, and a leader whose votes take most of syncLimit.
func aimAtBackupsBesideOlder(s *setup) {
	aimAtBackups(s)
	s.bareVotes, s.slowRestorer = true, 3*s.tick
}

// aimAtStrays has one wrong tree. Nobody is sent a tree to catch up, since no digest could tell that
// it is wrong.
func aimAtStrays(s *setup) {
	aimAtHealth(s, fault{"stray", (*run).strayOne})
	s.options.ForceSnap, s.options.Window, s.idle = false, 500, false
	s.weighted = false // or every quorum needs some of the servers, and none can outvote them
}
