// SPDX-License-Identifier: Apache-2.0

// Package sim runs whole ensembles in one goroutine on virtual time. The consensus
// core (internal/consensus/zab), the pipeline, the tree, sessions and watches are the real ones.
// Disks, networks, clocks, clients and the driver (internal/server/ensemble) are simulated.
//
// A run suffers faults and is then healed. Its servers must agree within a bounded
// time, and must expire all sessions once the clients have left. All chance comes from
// the seed, so the same seed gives the same run, event by event.
//
// The faults are lost and delayed messages, broken and one-way connections, paused processes whose
// sockets fill, pauses that recur, crashes that lose unsynced data, slow, hanging and lost disks,
// drifting clocks, and changes of the membership. Clients move between servers, abandon connections
// and fall silent. Some seeds turn on local sessions, read-only mode, a lagging applier or Keeper's
// operations. Some have an operator's slip: a member restored from an old backup, members forgotten
// in a restore, empty servers that outnumber the others, edited lists, or downgrades and upgrades.
//
// The judges check that:
//
//   - an epoch has one leader, no two leaders each have a quorum, and committed prefixes agree;
//   - a committed transaction stays on the disks of a quorum, and no leader asks to truncate it;
//   - a server that acknowledges a new leader has everything committed before;
//   - no acknowledged write is lost or doubled, sessions keep their order, and the history is linearizable;
//   - every tree and every read matches the history, and every request is answered;
//   - a watch fires once, before the client sees newer data;
//   - a session has a unique id, expires on time, and has no writes or znodes after its end;
//   - a dead client's session ends in bounded time, also during the faults;
//   - no server answers a session's ping after its expiry is committed, unless a voter has only Apache's timing;
//   - an abandoned or older handshake does not take a session over;
//   - a member with another history neither leads nor follows, and says so; all others end with one lineage;
//   - a restore among healthy servers keeps its leader, however long it loads;
//   - members that bring different trees along all serve one of them in bounded time, and a quorum's
//     tree wins over a later difference;
//   - no sound tree is taken for a wrong one, and a wrong one is not served by a learner, does not
//     spread and is replaced.
//
// The run:
//
//	setup.go           what a seed picks: servers, timers, limits, load, faults
//	run.go             the loop over future events (queue.go)
//	faults.go          crashes, pauses, partitions, slow and lost disks
//	restore.go         restores of a backup
//	digest.go          a tree that differs
//	edited.go          edited lists; edited_one.go shrinks them to one voter
//	members.go         changes of the membership
//	try.go, trace.go   many seeds at once; the events of one
//
// A server:
//
//	server.go          drives a zab.Peer
//	service.go         drives a pipeline, through an applier that may lag
//	forward.go         proposals, forwarded requests and touches
//	scheduler.go       the pipeline's clock and goroutines
//	tree.go            snapshots and restores of the tree; snapshot.go times them
//	disk.go            log, epochs and snapshots across crashes; saving.go times them
//	links.go           the quorum port
//	ballots.go         the election port
//	conn.go            the client port
//
// Clients and judges:
//
//	client.go          sessions that move, fall silent, close and expire
//	requests.go        requests, and the checks of each reply and event
//	keeper.go          the operations of ClickHouse Keeper among them
//	runbooks.go        what operators do to the files of members; lineage.go judges it
//	history.go         the state that a history must give
//	judge.go           leaders, committed prefixes, durability, agreement
//	judge_sessions.go  handshakes, expiry, ephemeral znodes
//	wire.go            what the quorum protocol demands of each packet
//	verdict.go         at the end: lost writes, session order, linearizability
//
// The mutants put known defects back, which the judges must catch. mutants_list_test.go names their
// lists, and the defects that no run can reach.
//
// Only tests and the command in cmd use this package.
package sim
