// SPDX-License-Identifier: Apache-2.0

// Package fixedlist keeps servers with different static server lists from forming two quorums
// (docs/internals/consensus.md#edited-server-lists). A static list takes effect as soon as a server starts with it,
// and a quorum of an edited list need not overlap a quorum of the old one.
//
// The package is pure: package zab feeds it the election messages, and carries out its decisions.
//
//	fixedlist.go  the reports of other servers, and the record on disk
//	view.go       what a server knows at one moment
//	former.go     how much of the last served voters a set of servers represents
//	election.go   decisions of a server without a leader
//	epoch.go      decisions of an elected leader
//	serving.go    split-brain detection, and who gets reports
//
// # What an edited list may do
//
// Each server saves the last served voters: those of the last leader that it served with. Its list is edited if it
// has other voters or weights, or while a change of them is unfinished; a majority then needs both sets. A server
// without that record takes it from a report. A report is an election message, and counts for 1.5 ticks.
// TestEditedListTable has examples for each row.
//
// A server without a leader applies these rows ([View.Leader], [View.Yields], [View.Objection]):
//
//	equal lists
//	  if:       All lists equal the last served voters.
//	  then:     No other row applies.
//	  prevents: Any delay in an ordinary election.
//	another list has a leader
//	  if:       A leader with another list is serving. It has a quorum and continues this server's history, or a
//	            majority of the last served voters follows it. With two voters, its oracle counts as the other.
//	            View.rulesOutElection has the estimates for an Apache leader, and for a server without last
//	            served voters.
//	  then:     The server elects nobody. It follows that leader if it lists it and has no transaction of a later
//	            epoch, unless its own list has a leader with a quorum too.
//	  prevents: A second leader.
//	mistyped list
//	  if:       A leader with another list is serving, but meets neither condition.
//	  then:     It does not stop the election. Its report still counts for the other rows.
//	  prevents: One wrong configuration file stopping a healthy majority.
//	another leader is waiting
//	  if:       The election has been stuck for half a tick, and a listed server with another list and at least as
//	            much data is elected, and waiting in one of the rows below.
//	  then:     The server follows it.
//	  prevents: The servers that are left over forming a second quorum later.
//	missing from a list
//	  if:       Another voter does not list this server. A voter that is on all lists has at least as much data, and
//	            either has this server's list, or can win with its own while this server is a new voter.
//	  then:     The server yields: it votes, but is no candidate.
//	  prevents: A leader that some voters cannot follow.
//	voters have newer data
//	  if:       The list is edited, and a listed or last served voter has newer data than the candidate. The voters
//	            that are known to have nothing newer do not rule out that it was committed ([Forced]).
//	  then:     The candidate is not elected.
//	  prevents: Truncating committed writes.
//	fell behind
//	  if:       The list is edited, and the server once saw the last served voters continue without it.
//	  then:     It elects no candidate that is not ahead of it, even after those voters stop or it restarts. That
//	            ends when it catches up. It does not apply while the old list is back, or while enough of them
//	            report nothing newer.
//	  prevents: Losing writes because the removed servers were stopped last.
//	empty servers
//	  if:       The server and all that it reaches are empty, but it once had a report from a server with data.
//	  then:     That report still counts. So with an edited list, the row "voters have newer data" applies.
//	  prevents: New servers starting an empty ensemble while the old voters restart.
//
// An elected leader with a quorum of its own list takes the first row that applies, and checks again as servers join
// ([View.Delay]). It keeps a settled lineage only if those that have joined are a [Majority]. Otherwise it starts a
// new one, so that neither side can later truncate the writes of the other. While it waits in any row, it also resigns
// as soon as [View.Objection] or the row "must resign" applies.
//
//	alone without a record
//	  if:       It is the only voter, and has data but no last served voters, as after Apache ZooKeeper.
//	  then:     It waits until it has been without a leader for 1.5 ticks.
//	  prevents: Leading alone before the old ensemble can contact it.
//	majority has joined
//	  if:       The list is not edited, or a majority of the last served voters has joined.
//	  then:     It starts its epoch.
//	  prevents: An outage during an ordinary rolling change.
//	majority is elsewhere
//	  if:       A majority of the last served voters is reporting, but has not joined, and they differ from its list.
//	  then:     It waits, with no timeout.
//	  prevents: A split brain when they elect their own leader.
//	voters may still join
//	  if:       Last served voters that list it and have nothing newer would raise its [Support] by joining.
//	  then:     It waits for up to 1.5 ticks after its election.
//	  prevents: A needless new lineage.
//	must resign
//	  if:       The row "missing from a list" applies.
//	  then:     It resigns.
//	  prevents: A voter that cannot follow it electing a second leader.
//	no write is missing
//	  if:       The voters that have joined or have nothing newer are a [Majority] or an [Overlap].
//	  then:     It starts its epoch.
//	  prevents: An outage after losing half of the voters.
//	listed voter is unresponsive
//	  if:       A voter of its own list has neither joined nor reported, and the leader is no quorum by itself.
//	  then:     It waits, with no timeout.
//	  prevents: Discarding committed writes that only that voter has.
//	grace period
//	  if:       It has been without a leader for less than [Options.Patience], normally syncLimit.
//	  then:     It waits.
//	  prevents: Passing over a removed voter that is only restarting.
//	forced start
//	  if:       None of the above.
//	  then:     It starts its epoch. A voter that returns with later writes refuses to join, and keeps them.
//	  prevents: A permanent outage after losing the majority.
//
// A serving server applies one row ([View.Rival]):
//
//	two serving leaders
//	  if:       A second leader serves other voters, with a quorum or an oracle.
//	  then:     Both keep serving, and report the split brain.
//	  prevents: Retired hosts stopping the live ensemble. Only an operator can tell which side to keep.
package fixedlist
