// SPDX-License-Identifier: Apache-2.0

package admin

import "paddock/internal/request/pipeline"

func (a *Admin) clientMetrics() []Metric {
	p := a.src.Pipeline
	m, n := &a.meters().Clients, p.Counts()
	return []Metric{
		counter("connection_request_count", n.Connections.Load(), "handshakes"),
		counter("connection_revalidate_count", m.Resumes.Load(), "handshakes for an existing session"),
		counter("connection_rejected", a.src.Rejected(), "connections refused at a limit").alertIf("it grows"),
		counter("connection_drop_count", m.Dropped.Load(), "connections that a client ended without closing its session"),
		counter("sessionless_connections_expired", m.Sessionless.Load(), "connections that sent no handshake in time"),
		fraction("connection_drop_probability", p.DropProbability(), "share of handshakes that the throttle drops at random"),
		summary("connection_token_deficit", "tokens that the throttle lacks before a handshake", &m.TokenDeficit),
		totalCounter("paddock_slow_readers_cut", n.SlowReaders.Load(),
			"clients disconnected for not reading").alertIf("it grows"),
		totalCounter("paddock_slow_requests", n.SlowRequests.Load(),
			"requests that took `slowRequestMs` or longer, including those that the log leaves out"),
		gauge("paddock_keeper_features", oneIf(p.OffersKeeper()), "only with `keeper.features`: 1 while [Keeper's operations](../protocol/keeper.md#ensembles) are offered").
			onlyIf(a.src.Config.KeeperFeatures).alertIf("it is 0"),
		totalCounter("paddock_sessions_opened", n.SessionsOpened.Load(), "sessions opened"),
		totalCounter("paddock_sessions_closed", n.SessionsClosed.Load(), "sessions closed"),
		counter("stale_sessions_expired", n.Expired.Load(), "sessions expired").alertIf("many expire"),
		gauge("paddock_sessions_held", p.HeldSessions(), "sessions past their timeout whose expiry a [pause](../develop/guarantees.md#pauses) delays; only a leader has any").
			alertIf("it is above 0 for a minute"),
		fraction("paddock_expiry_paused_seconds_total", float64(n.ExpiryPausedMs.Load())/1000,
			"seconds of pauses that were added to session timeouts").as(Counter).
			inMilliseconds("paddock_expiry_paused_ms"),
		gauge("auth_failed_count", n.AuthFailed.Load(), "failed authentications").alertIf("it grows fast"),
		counter("ensemble_auth_success", m.EnsembleRight.Load(), "clients that named this ensemble"),
		counter("ensemble_auth_fail", m.EnsembleWrong.Load(), "clients that named another ensemble").alertIf("it grows"),
		counter("ensemble_auth_skip", m.EnsembleSkipped.Load(), "checks of the ensemble in which one side had no name"),
		counter("bytes_received_count", m.BytesReceived.Load(), "bytes of handshakes and requests"),
		counter("response_bytes", m.ReplyBytes.Load(), "response bytes"),
		counter("throttled_ops", n.Throttled.Load(), "requests and handshakes that a throttle refused").alertIf("it grows"),
		counter("large_requests_rejected", n.LargeRejected.Load(), "large requests refused at their limit").alertIf("it grows"),
		counter("request_throttle_wait_count", m.ThrottleWaits.Load(), "requests that waited at the throttle"),
		tails("request_throttle_queue_time_ms", "a wait at the throttle", &m.ThrottleTime),
		counter("stale_requests", m.StaleRequests.Load(), "requests that the throttle found stale"),
		counter("stale_requests_dropped", m.StaleRequests.Load(), "stale requests dropped"),
		counter("stale_replies", m.StaleReplies.Load(), "writes applied after their connection had closed"),
	}
}

func (a *Admin) operationMetrics() (rows []Metric) {
	p := a.src.Pipeline
	var total int64
	for i, n := range p.OpCounts() {
		name := pipeline.OpCounters[i].Name
		rows = append(rows, totalCounter("op_count_"+name, n, name+" requests"))
		total += n
	}
	return append(rows,
		counter("op_count_total", total, "requests that this server served; a failed write counts only if it is a multi"),
		totalCounter("ttl_node_created_count", p.Tree().TTLCreated.Load(), "TTL znodes created through any server"),
		totalCounter("ttl_node_deleted_count", p.Tree().TTLDeleted.Load(), "TTL znodes deleted or expired"))
}

func (a *Admin) readMetrics() []Metric {
	m := &a.meters().Reads
	return []Metric{
		tails("readlatency", "a request without a transaction, until its reply is queued", &m.Direct, &m.Queued),
		tails("read_final_proc_time_ms", "a read served immediately", &m.Direct),
		tails("read_commitproc_time_ms", "a read that waited in its session's queue", &m.Queued),
		summary("requests_in_session_queue", "requests in a session's queue when a read has joined it", &m.SessionQueue),
		summary("read_commit_proc_req_queued", "reads in a session's queue when a read has joined it", &m.SessionReads),
		summary("reads_after_write_in_session_queue", "queued reads served with a batch of writes", &m.ByApplier),
		summary("read_commit_proc_issued", "queued reads served together between batches", &m.ByDrain),
		summary("reads_issued_from_session_queue", "queued reads served together in either way", &m.ByApplier, &m.ByDrain),
	}
}

func (a *Admin) writeMetrics() []Metric {
	m, n := &a.meters().Writes, a.src.Pipeline.Counts()
	proposed, ended := a.src.Pipeline.Proposals()
	return []Metric{
		tails("updatelatency", "a write from this server's clients, until its reply is sent", &m.Latency).
			alertIf("its 0.99 quantile nears the clients' timeouts"),
		tails("propagation_latency", "age of a transaction when it is applied here, subject to clock skew", &m.Propagation),
		totalCounter("paddock_transactions", n.Commits.Load(), "transactions applied"),
		totalCounter("paddock_znodes_reaped", n.Reaped.Load(), "container and TTL znodes that the server removed"),
		counter("paddock_high_sequence_creates_total", n.HighSequences.Load(),
			"sequential creates whose counter is above 80% of its maximum; only the leader counts them").
			alertIf("it grows"),
		counter("digest_mismatches_count", n.DigestMismatches.Load(), "transactions whose digest the tree did not match").
			alertIf("it is above 0"),
		counter("prep_processor_request_queued", proposed, "writes prepared"),
		tails("prep_processor_queue_time_ms", "wait of a write to be prepared or forwarded", &m.Queue),
		summary("prep_processor_queue_size", "writes prepared together", &m.PrepareBatch),
		timer("prep_process_time", "preparing the batch of a write", &m.Prepare),
		tails("close_session_prep_time", "preparing the batch of a closeSession", &m.CloseSession),
		counter("outstanding_changes_queued", proposed, "transactions that this server has put in flight"),
		counter("outstanding_changes_removed", ended, "transactions of this server that are no longer in flight"),
		tails("write_commitproc_time_ms", "wait of a proposed or forwarded write for its commit", &m.Replicate),
		counter("request_commit_queued", n.Commits.Load(), "commits that reached the applier"),
		summary("commit_commit_proc_req_queued", "commits that the applier takes at once", &m.ApplyBatch),
		summary("write_commit_proc_issued", "transactions applied together", &m.ApplyBatch),
		summary("write_commit_proc_req_queued", "writes in flight when a batch is applied", &m.InFlight),
		tails("local_write_committed_time_ms", "wait for the tree's lock, of a write from this server's clients", &m.LocalWait),
		tails("server_write_committed_time_ms", "wait for the tree's lock, of any other transaction", &m.RemoteWait),
		timer("write_batch_time_in_commit_processor", "time for which a batch locks the tree", &m.Locked),
		tails("write_final_proc_time_ms", "a transaction's share of its batch's time under the lock", &m.Execute),
		timer("commit_process_time", "applying a batch and sending its replies", &m.Commit),
	}
}

func (a *Admin) watchMetrics() []Metric {
	m := &a.meters().Watches
	_, paths, watchers := a.src.Pipeline.Watches().Counts()
	dead := a.read(&m.Cleanup).Count
	return []Metric{
		gauge("paddock_watched_paths", paths, "paths with a watch"),
		gauge("paddock_watching_connections", watchers, "connections with a watch"),
		totalCounter("paddock_watch_events", a.src.Pipeline.Counts().Events.Load(), "watch events sent"),
		counter("watch_bytes", m.Bytes.Load(), "bytes of watch events"),
		summary("node_created_watch_count", "watchers of a znode that was created", &m.Created),
		summary("node_deleted_watch_count", "watchers of a znode that was deleted", &m.Deleted),
		summary("node_changed_watch_count", "watchers of a znode whose data changed", &m.Changed),
		summary("node_children_watch_count", "watchers of a znode whose children changed", &m.Children),
		counter("dead_watchers_queued", dead, "connections that closed with watches"),
		counter("dead_watchers_cleared", dead, "closed connections whose watches were removed, which happens at once"),
		tails("dead_watchers_cleaner_latency", "removing the watches of a closed connection", &m.Cleanup),
	}
}

func (a *Admin) histograms() []Metric {
	m := a.meters()
	w := &m.Writes
	phases := parts{"queue": &w.Queue, "prepare": &w.Prepare, "replicate": &w.Replicate, "apply": &w.Apply, "reply": &w.Reply}
	queues := parts{"session": &m.Reads.SessionQueue, "prepare": &w.PrepareBatch, "log": &m.Disk.Batch,
		"apply": &w.ApplyBatch, "in_flight": &w.InFlight, "consensus": &m.Quorum.Events}
	return []Metric{
		seconds("paddock_flush_seconds", "", parts{"": &m.Disk.Flush}, "a flush of the log").alertIf("1 % take more than 0.1"),
		seconds("paddock_write_seconds", "", parts{"": &w.Latency}, "a write from this server's clients, until its reply is sent"),
		seconds("paddock_write_phase_seconds", "phase", phases, "a write's time in queue, prepare, replicate, apply and reply"),
		histogram("paddock_queue_length", "queue", queues, 1, 1, 1<<14,
			"lengths of the queues session, prepare, log, apply, in_flight and consensus"),
	}
}
