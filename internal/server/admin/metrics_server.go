// SPDX-License-Identifier: Apache-2.0

package admin

import (
	"runtime"
	"time"

	"paddock/internal/data/tree"
)

// hasTree reports whether the tree is complete. While one is loaded, a view would wait.
func (a *Admin) hasTree() bool { return a.Serving() || a.health().Serving }

func (a *Admin) loadMetrics() []Metric {
	var (
		s          serverStatus
		room       tree.Room
		ephemerals int
		data       int64
	)
	p := a.src.Pipeline
	if a.hasTree() {
		s = a.currentStatus()
		v := p.Tree().View(0)
		ephemerals, data, room = v.EphemeralCount(), v.DataSize(), v.Room()
		v.Close()
	}
	watches, _, _ := p.Watches().Counts()
	globals, locals := p.Sessions().Count()
	return onlyIf(a.hasTree(),
		fraction("avg_latency", s.Latency.Avg, "mean time for a request, in ms").alertIf("it is above 100"),
		gauge("max_latency", s.Latency.Max, "longest time for a request, in ms"),
		gauge("min_latency", s.Latency.Min, "shortest time for a request, in ms"),
		gauge("packets_received", s.Received, "packets from clients"),
		gauge("packets_sent", s.Sent, "packets to clients"),
		gauge("num_alive_connections", s.Connections, "open connections"),
		gauge("outstanding_requests", s.Outstanding, "writes and syncs in flight").alertIf("it stays high"),
		gauge("znode_count", s.Nodes, "znodes").alertIf("it keeps growing"),
		gauge("watch_count", watches, "watches").alertIf("it keeps growing"),
		gauge("ephemerals_count", ephemerals, "ephemeral znodes"),
		gauge("approximate_data_size", data+rootTwice, "bytes of paths and data"),
		gauge("global_sessions", globals, "sessions that all servers know"),
		gauge("local_sessions", locals, "sessions that only this server knows"),
		gauge("last_client_response_size", s.Responses.Last, "bytes of the last reply; -1 before the first"),
		gauge("max_client_response_size", s.Responses.Max, "bytes of the largest reply").alertIf("it nears `jute.maxbuffer`"),
		gauge("min_client_response_size", s.Responses.Min, "bytes of the smallest reply"),
		gauge("paddock_tree_bytes", room.Used, "bytes of names and data").alertIf("it nears its [limit](../operate/sizing.md#maximum-data-size)"),
		gauge("paddock_tree_bytes_limit", room.Limit, "limit of the bytes of names and data"),
	)
}

func (a *Admin) processMetrics() []Metric {
	open, limit := descriptors()
	mem := memory()
	return []Metric{
		gauge("open_file_descriptor_count", open, "open files").alertIf("it nears its limit"),
		gauge("max_file_descriptor_count", limit, "limit of open files"),
		gauge("uptime", time.Since(a.src.Started).Milliseconds(), "ms since the start"),
		gauge("paddock_ready", oneIf(a.Ready() == nil), "1 if the server is ready for clients").
			alertIf("it is 0 for a minute, unless `paddock_only_leads` is 1"),
		gauge("paddock_only_leads", oneIf(a.onlyLeads()),
			"1 if it is unready only because it leads with `leaderServes=no`"),
		counter("unrecoverable_error_count", oneIf(a.Live() != nil), "errors that stop the server").alertIf("it is above 0"),
		tails("jvm_pause_time_ms", "stalls of the server's timer of more than a second", &a.meters().Pauses).
			alertIf("its count grows"),
		gauge("paddock_goroutines", runtime.NumGoroutine(), "goroutines"),
		gauge("paddock_heap_bytes", mem.total-mem.free, "bytes of Go's heap"),
	}
}

func (a *Admin) memoryMetrics() []Metric {
	account := a.src.Pipeline.Memory()
	use := account.Use()
	znodes, acls := a.src.Pipeline.Tree().Held()
	kinds := map[string]int64{"znodes": znodes, "acls": acls, "sessions": use.Sessions, "watches": use.Watches,
		"connections": use.Connections}
	return []Metric{
		gauges("paddock_data_bytes", "kind", kinds, "memory of znodes, ACLs, watches, sessions and connections").
			alertIf("their sum is above `paddock_data_warning_bytes`"),
		gauge("paddock_data_limit_bytes", account.Policy().Limit, "the [data limit](../operate/sizing.md#the-data-limit) in effect; 0 is off"),
		gauge("paddock_data_warning_bytes", account.Policy().WarnFrom,
			"0.8 of that limit, or [less under `-Xmx`, `memory.high` or a pod's request]"+
				"(../operate/sizing.md#heap-size-and-container-memory-limits)"),
		gauge("paddock_memory_bytes", a.src.Memory(), "memory of the container, or else of the machine; 0 is unknown"),
		gauges("paddock_refused_total", "why", account.Refusals(),
			"writes, watches, sessions and connections that the data limit has refused").
			as(Counter).alertIf("it grows"),
		counter("paddock_memory_waits_total", a.src.Pipeline.Counts().MemoryWaits.Load(),
			"requests that had to [wait for memory](../operate/sizing.md#requests-and-responses)"),
	}
}

func (a *Admin) accessMetrics() []Metric {
	entries := len(a.src.InForce().ACLSubtrees)
	return []Metric{
		gauge("paddock_acl_subtrees", entries, "entries in [`acl.subtrees`](../security/isolation.md)").
			alertIf("it drops to 0"),
	}
}

func oneIf(b bool) int64 {
	if b {
		return 1
	}
	return 0
}

func (a *Admin) tlsMetrics() []Metric {
	t := a.src.TLS()
	left := func(name string, end time.Time, what string) Metric {
		return gauge(name, end.Unix()-time.Now().Unix(), "with TLS only: seconds until "+what+" expires").
			alertIf("it is below 2,592,000 (30 days)").onlyIf(!end.IsZero())
	}
	return []Metric{
		gauge("outstanding_tls_handshake", t.Handshakes, "TLS handshakes of clients in progress"),
		counter("unsuccessful_handshake", t.Failed, "TLS handshakes that failed").alertIf("many fail"),
		counter("tls_handshake_exceeded", t.Exceeded, "TLS handshakes refused at their limit"),
		counter("cnxn_closed_without_zk_server_running", t.NotServing, "TLS handshakes refused without a leader"),
		gauge("non_mtls_local_conn_count", t.PlainLocal, "connections so far without TLS from loopback"),
		gauge("non_mtls_remote_conn_count", t.PlainRemote, "connections so far without TLS from elsewhere").
			alertIf("it grows after a move to TLS"),
		left("paddock_client_certificate_seconds_left", t.ClientNotAfter, "the certificate for clients"),
		left("paddock_quorum_certificate_seconds_left", t.QuorumNotAfter, "the certificate for other servers"),
		left("paddock_client_authority_seconds_left", t.ClientTrustNotAfter, "the first CA or pinned certificate of clients"),
		left("paddock_quorum_authority_seconds_left", t.QuorumTrustNotAfter, "the first CA or pinned certificate of other servers"),
		gauge("paddock_quorum_certificate_self_test", t.QuorumSelfTest,
			"with TLS only: 0 if the certificate passed its self-test, 1 if other servers may refuse it, 2 if they will").
			alertIf("it is 2").onlyIf(!t.QuorumNotAfter.IsZero()),
	}
}

func (a *Admin) diskMetrics() []Metric {
	m := &a.meters().Disk
	free := func(name, key, dir string) Metric {
		bytes, err := a.freeBytes(dir)
		return gauge(name, bytes, "Linux only: free bytes on the disk of "+key).
			alertIf("it is below 1 GiB plus two snapshots").onlyIf(err == nil)
	}
	return []Metric{
		free("paddock_data_dir_free_bytes", "dataDir", a.src.Config.DataDir),
		free("paddock_log_dir_free_bytes", "dataLogDir", a.src.Config.DataLogDir),
		timer("fsynctime", "log write and fsync time", &m.Fsync).alertIf("the mean is above 100"),
		counter("sync_processor_request_queued", int64(a.read(&m.Batch).Sum), "transactions logged"),
		summary("sync_processor_batch_size", "transactions in one flush of the log", &m.Batch),
		summary("sync_processor_queue_size", "transactions that wait for the log; a flush takes them all", &m.Batch),
		tails("sync_processor_queue_time_ms", "wait of a batch's first transaction for the flush to begin", &m.Wait),
		tails("sync_processor_queue_flush_time_ms", "a flush of the log, also without forceSync", &m.Flush),
		timer("sync_process_time", "the log's work on a batch, which is its flush", &m.Flush),
		tails("sync_processor_queue_and_flush_time_ms", "a batch's wait and its flush", &m.WaitAndFlush),
		timer("snapshottime", "writing a snapshot", &m.Snapshot),
		timer("dbinittime", "loading the data directory", &m.Recovery),
		timer("startup_snap_load_time", "loading the snapshot", &m.Load),
		timer("startup_txns_load_time", "replaying the log", &m.Replay),
		summary("startup_txns_loaded", "transactions replayed", &m.Replayed),
	}
}

func (a *Admin) adminMetrics() []Metric {
	m := &a.meters().Admin
	return []Metric{
		counter("snapshot_error_count", m.SnapshotErrors.Load(), "snapshot commands that failed").alertIf("it grows"),
		counter("snapshot_rate_limited_count", m.SnapshotsLimited.Load(), "snapshot commands that were rate-limited"),
		counter("restore_error_count", m.RestoreErrors.Load(), "restore commands that failed"),
		counter("restore_rate_limited_count", m.RestoresLimited.Load(), "restore commands that were rate-limited"),
		timer("restore_time", "a restore", &m.Restore),
		counter("insecure_admin_count", m.Insecure.Load(), "plain connections to an admin port that also speaks TLS"),
	}
}
