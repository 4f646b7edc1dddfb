// SPDX-License-Identifier: Apache-2.0

package sim

import "time"

// zabMutants are defects of synchronisation and broadcast. Apache's server has had most of them. The
// simulator must catch each by its outcome, so any failure counts.
var zabMutants = []mutant{
	{"ack-before-flush", "consensus/zab", []string{
		"ln.unacked[n] <= ln.p.durable {", "(BUG || ln.unacked[n] <= ln.p.durable) {",
		"return int64(p.durable)", "if BUG { return int64(p.last) }\nreturn int64(p.durable)",
	}, aimAtLogs, ""},

	{"half-a-tree", "consensus/zab", []string{
		"p.treeDirty = true", "p.treeDirty = ev.Err == nil || !BUG",
	}, aimAtTrees, ""},

	{"ZOOKEEPER-2845", "consensus/zab", []string{
		"reload := p.lastCommitted > z", "reload := !BUG && p.lastCommitted > z",
	}, aimAtCrashes, ""},

	// NEWLEADER is acknowledged before the history is logged.
	{"ZOOKEEPER-3911", "consensus/zab", []string{
		"	if err := ln.logBuffered(ln.bufferedCommitted);", "if BUG { return nil }\nif err := ln.logBuffered(ln.bufferedCommitted);",
	}, aimAtCrashes, ""},

	{"ZOOKEEPER-4394", "consensus/zab", []string{
		"return ln.commitBuffered(pkt.Zxid) //", "if BUG && ln.state != receivingHistory { return nil }\nreturn ln.commitBuffered(pkt.Zxid) //",
	}, aimAtLastCommits, ""},

	// currentEpoch is saved before the history.
	{"ZOOKEEPER-4643", "consensus/zab", []string{
		"	if err := ln.saveUnderLineage();", "if BUG && !ln.snap { ln.p.disk(DiskOp{CurrentEpoch: new(ln.epoch)}, 0, nil) }\nif err := ln.saveUnderLineage();",
	}, aimAtCrashes, ""},

	// NEWLEADER is acknowledged before the history is flushed.
	{"ZOOKEEPER-4646", "consensus/zab", []string{
		"p.disk(DiskOp{CurrentEpoch: new(ln.epoch)}, 0, ln.ackNewLeader)",
		"ack := ln.ackNewLeader\nif BUG && ln.syncKind != \"SNAP\" { ack(); ack = nil }\np.disk(DiskOp{CurrentEpoch: new(ln.epoch)}, 0, ack)",
	}, aimAtCrashes, ""},

	{"ZOOKEEPER-4712", "consensus/zab", []string{
		"	if p.restoring != nil || p.opsDone != p.opsIssued {", "if BUG && p.restoring == nil { p.truncate(p.durable) }\nif p.restoring != nil || p.opsDone != p.opsIssued && !BUG {",
	}, aimAtLateness, ""},

	// What came by DIFF is missing from the window.
	{"ZOOKEEPER-4925", "consensus/zab", []string{
		"type window struct {", "type window struct {\nunseen proto.Zxid",
		"if e.Zxid <= last {", "if e.Zxid <= max(last, w.unseen) {",
		"e.Zxid.Epoch() == last.Epoch() {", "e.Zxid.Epoch() == last.Epoch() && w.unseen == 0 {",
		"	ln.state = serving\n", "ln.state = serving\nif BUG { p.window.unseen = p.last }\n",
	}, aimAtLateness, ""},
}

// aimAtCrashes has slow disks and servers that crash in the middle of
// something.
func aimAtCrashes(s *setup) {
	s.asserts = false // only outcomes are judged
	s.voters, s.observers, s.weighted = 3, 0, false
	s.flush, s.delay, s.batch = 20*time.Millisecond, time.Millisecond, 1
	s.faults = pickFaults("crash", "crash-leader", "crash-some", "power", "partition")
	s.every, s.ambush = 200*time.Millisecond, 0.02
	s.options.CounterMax, s.options.Reconfig, s.spare = 0, false, 0
	s.options.Window, s.options.DiskSync, s.options.ForceSnap = 500, true, false
	s.think, s.pipelined, s.clients = 5*time.Millisecond, 16, 5
	s.timeout, s.restless, s.lag = forever, 0.002, 0 // sessions would only thin out the writes
	s.local, s.clockless = true, false
}

// aimAtLogs has no snapshot that would hold what the log has lost.
func aimAtLogs(s *setup) {
	aimAtCrashes(s)
	s.snapshot = 0
}

// aimAtLateness has learners that fall behind and come back under load.
func aimAtLateness(s *setup) {
	aimAtCrashes(s)
	s.faults = pickFaults("break", "partition", "isolate-leader", "pause", "crash", "slow-disk")
	s.every, s.ambush = 100*time.Millisecond, 0.002
}

// aimAtLastCommits has learners that join during the last writes. A later write would
// make a learner notice a lost COMMIT.
func aimAtLastCommits(s *setup) {
	aimAtLateness(s)
	s.faults, s.ambush, s.loses, s.length = pickFaults("break"), 0, false, 0
	s.every, s.calm, s.idle, s.batch, s.clients = 40*time.Millisecond, 20*s.tick, true, 100, 1
}

// aimAtTrees has trees sent that break off.
func aimAtTrees(s *setup) {
	aimAtLateness(s)
	s.options.ForceSnap, s.tears = true, 0.3
}
