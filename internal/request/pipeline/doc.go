// SPDX-License-Identifier: Apache-2.0

// Package pipeline takes each client request from its frame to its response. Responses leave in request order,
// except those to pings and authentication. A read waits for another session's writes only if a limit in gates.go
// holds it back.
// docs/internals/architecture.md lists the steps of a read and a write, and the lock order.
//
// # Terms
//
//   - A reader is the goroutine that is serving a connection's frames.
//   - The applier is the one goroutine that calls Commit, and so changes the tree. In an ensemble it also changes
//     the role, and on the leader it prepares the writes that learners forward.
//   - A learner is a follower or an observer.
//   - The driver is package ensemble. It runs package zab, and connects it to this package (interfaces.go).
//   - To prepare a write is to validate it and turn it into a transaction with a zxid. Only the leader does that.
//   - A view is access to the tree under its read lock. The reply queue holds a connection's outgoing frames.
//   - Keeper is ClickHouse Keeper, whose extra operations paddock also serves.
//
// Times of type time.Duration are on the monotonic clock of Pipeline.Now.
//
// # The path of a request
//
//	reader.go            decodes the header, looks up the operation (ops.go) and passes the gates (gates.go)
//	read.go              serves a read from the tree
//	submit.go            queues a write (request.go, queue.go), and hands it to the role (roles.go):
//	learner.go             a learner forwards it to the leader
//	leader_forwarded.go    the leader receives it
//	leader.go              the leader prepares and proposes it (proposals.go)
//	apply.go             applies the committed transaction (execute.go), fires watches (notify.go) and responds
//
// # Other files
//
//	setup        pipeline.go, options.go, interfaces.go, lifecycle.go, scheduler.go, control.go, zktest_hooks.go
//	connections  client.go, clients.go, handshake.go, resume.go, auth.go
//	sessions     sessions.go, expiry.go, lease_client.go, lease_renewal.go
//	ensemble     leaderless.go, observer_master.go, restore.go, digest.go
//	operations   frames.go, multi.go, prefetch.go, keeper.go, keeper_reads.go
//	limits       admission.go, admission_connections.go, admission_inflight.go, admission_memory.go,
//	             admission_rules.go, keepalive.go, response_memory.go
//	data memory  memory.go, memory_ranking.go, memory_reports.go, memory_status.go
//	monitoring   metrics.go, opcounts.go, stats.go, usage.go, slowlog.go, audit.go
package pipeline
