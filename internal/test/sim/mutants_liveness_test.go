// SPDX-License-Identifier: Apache-2.0

package sim

// livenessMutants are defects of the failure detector and the leases.
var livenessMutants = []mutant{
	{"leader-dates-by-arrival", "consensus/zab", []string{
		"r.number, r.sent\n", "r.number, r.sent\nif BUG { u.answered = now }\n",
	}, aimAtPauses, "after its expiry"},

	{"learner-dates-by-arrival", "consensus/zab", []string{
		"	f.beat = b\n", "if BUG { c.Heard, c.Received = p.now, p.now }\nf.beat = b\n",
	}, aimAtDrill("minority-with-leader"), "the end of a connection"},

	{"lease-checked-by-timer", "request/pipeline", []string{
		"if c.lapsed(c.session, q.received) {", "if !BUG && c.lapsed(c.session, q.received) {",
	}, aimAtPauses, "after its expiry"},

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

// aimAtPauses has idle clients that stay with a server while it is paused and cut off.
func aimAtPauses(s *setup) {
	aimAtMoves("pause-and-cut")(s)
	s.plain, s.drift, s.restless, s.lag, s.stalls, s.options.SyncLimit = 0, 0.005, 0, 0, 0, 2
	s.timeout, s.patience, s.every, s.calm = 10*s.tick, 60*s.tick, 60*s.tick, 120*s.tick
}
