// SPDX-License-Identifier: Apache-2.0

package exporter

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"paddock/internal/test/certtest"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
	"paddock/zk"
)

func connect(t *testing.T, s *servertest.Server) *zk.Client {
	return servertest.Connect(t, s.Addr())
}

func create(t *testing.T, c *zk.Client, path, data string) {
	must(c.Create(t.Context(), path, []byte(data), zk.OpenACL, 0))
}

// scrapePause lies between the scrapes of a wait, since each costs far more than virtual time does.
const scrapePause = 250 * time.Millisecond

// await waits for exact values, and for series to be above zero. A server updates its meters
// after it has replied.
func await(t *testing.T, e *Exporter, exact series, positive string) {
	t.Helper()
	var wrong []string
	defer func() {
		if len(wrong) > 0 {
			t.Error(strings.Join(wrong, "\n"))
		}
	}()
	servertest.Await(t, "the metrics", func() bool {
		if wrong != nil {
			time.Sleep(scrapePause)
		}
		got := parse(scrape(t, e))
		wrong = nil
		for name, want := range exact {
			if v, ok := got[name]; !ok || v != want {
				wrong = append(wrong, fmt.Sprintf("%s is %v (present: %t), want %v", name, v, ok, want))
			}
		}
		for name := range strings.FieldsSeq(positive) {
			if !(got[name] > 0) {
				wrong = append(wrong, name+" is not above zero")
			}
		}
		return wrong == nil
	})
}

func TestRequests(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s := servertest.Start(t, options(keys{"forceSync": "yes", "flushDelay": "1"})) // without a delay, a write takes no virtual time
		e, c, ctx := export(t, s), connect(t, s), t.Context()
		c.ExistsWatch(ctx, "/app")
		create(t, c, "/app", "12345")
		c.GetWatch(ctx, "/app")
		c.ChildrenWatch(ctx, "/app")
		must(c.Set(ctx, "/app", []byte("1"), -1))
		create(t, c, "/app/kid", "")
		must(c.Children(ctx, "/app"))
		c.ExistsWatch(ctx, "/app/kid")
		c.Delete(ctx, "/app/kid", -1)
		c.Delete(ctx, "/app/kid", -1) // fails, and writes nothing
		c.GetWatch(ctx, "/")
		c.Detach()
		await(t, e, series{
			`write_per_namespace_count{key="app"}`: 4, `write_per_namespace_sum{key="app"}`: 9 + 5 + 8 + 8,
			`read_per_namespace_count{key="app"}`: 4, `read_per_namespace_sum{key="app"}`: 9 + 4 + 7 + 8 + 4*68,
			"node_created_watch_count_sum": 1, "node_changed_watch_count_sum": 1, "node_children_watch_count_sum": 1,
			"node_deleted_watch_count_sum": 1, "watch_bytes": 4*32 + 3*4 + 8, "dead_watchers_cleared": 1,
			"updatelatency_count": 6, "fsynctime_count": 6, "sync_processor_request_queued": 6, "propagation_latency_count": 6,
			"outstanding_changes_queued": 6, "outstanding_changes_removed": 6, "connection_drop_count": 1, "proposal_count": 0,
			`paddock_flush_seconds_bucket{le="17.179869184"}`: 6, `paddock_queue_length_bucket{queue="log",le="1"}`: 6,
			`paddock_write_phase_seconds_count{phase="queue"}`: 5, `paddock_write_phase_seconds_count{phase="prepare"}`: 6,
			`paddock_write_phase_seconds_count{phase="replicate"}`: 6, `paddock_write_phase_seconds_count{phase="apply"}`: 6,
			`paddock_write_phase_seconds_count{phase="reply"}`: 6, "paddock_ready": 1,
		}, "readlatency_count bytes_received_count response_bytes max_client_response_size updatelatency_sum")

		e.Close()
		must(0, s.Stop())
		must(0, s.Start())
		e = export(t, s)
		await(t, e, series{"startup_txns_loaded_sum": 6, "startup_snap_load_time_count": 1, "dbinittime_count": 1}, "")
	})
}

func TestQuotas(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s := servertest.Start(t, options(keys{"enforceQuota": "true"}))
		c := connect(t, s)
		create(t, c, "/q", "")
		create(t, c, "/zookeeper/quota/q", "")
		for path, limits := range (keys{"/q/a": "count=5,bytes=-1", "/q/b": "count=-1,bytes=-1=;countHardLimit=1"}) {
			create(t, c, path, "123")
			create(t, c, "/zookeeper/quota"+path, "")
			create(t, c, "/zookeeper/quota"+path+"/zookeeper_limits", limits)
			create(t, c, "/zookeeper/quota"+path+"/zookeeper_stats", "")
		}
		c.Create(t.Context(), "/q/b/more", nil, zk.OpenACL, 0)
		await(t, export(t, s), series{`quota_count_limit_per_namespace{key="q"}`: 6, `quota_bytes_limit_per_namespace{key="q"}`: -1,
			`quota_count_usage_per_namespace{key="q"}`: 2, `quota_bytes_usage_per_namespace{key="q"}`: 6,
			`quota_exceeded_error_per_namespace{key="q"}`: 1}, "")
	})
}

func TestConnections(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s := servertest.Start(t, options(keys{"ensembleAuthName": "ours", "nio.sessionlessCnxnTimeout": "500", "snapCount": "2",
			"authProvider.1": "org.apache.zookeeper.server.auth.EnsembleAuthenticationProvider"}))
		silent := must(testnet.Dialer(t)(t.Context(), s.Addr()))
		defer silent.Close()
		e, c := export(t, s), connect(t, s)
		for _, name := range []string{"a", "b", `c"ü`} {
			create(t, c, "/"+name, "")
		}
		must(0, c.AddAuth(t.Context(), "ensemble", []byte("ours")))
		must(0, c.AddAuth(t.Context(), "ensemble", []byte{}))
		must(0, c.Close())
		await(t, e, series{"ensemble_auth_success": 1, "ensemble_auth_skip": 1, "ensemble_auth_fail": 0, "connection_drop_count": 0,
			"close_session_prep_time_count": 1, `write_per_namespace_count{key="c\"ü"}`: 1},
			"sessionless_connections_expired snapshottime_count")
	})
}

func TestThrottles(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s := servertest.Start(t, options(keys{"request_throttle_max_requests": "1", "flushDelay": "20",
			"connection_throttle_tokens": "5", "connection_throttle_fill_time": "3600000"}))
		e := export(t, s)
		clients := []*zk.Client{connect(t, s), connect(t, s), connect(t, s)}
		servertest.Await(t, "a throttled request", func() bool {
			var writes sync.WaitGroup
			for _, c := range clients {
				writes.Go(func() { must(c.Set(t.Context(), "/", nil, -1)) })
			}
			writes.Wait()
			return parse(scrape(t, e))["request_throttle_wait_count"] > 0
		})
		await(t, e, series{"connection_token_deficit_sum": 0 + 1 + 2, "stale_requests": 0},
			"request_throttle_queue_time_ms_sum sync_processor_queue_time_ms_sum")
	})
}

func TestCertificateTimeLeft(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		ca := certtest.NewCA(t)
		settings := ca.Keys("ssl.", ca.Issue("server", certtest.Expires(time.Now().Add(time.Hour))))
		settings["client.portUnification"] = "true"
		e := export(t, servertest.Start(t, options(settings)))
		if left := parse(scrape(t, e))["paddock_client_certificate_seconds_left"]; left != 3600 {
			t.Errorf("%v seconds left of an hour", left)
		}
	})
}

func TestEnsemble(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		servers, id := startEnsemble(t, nil)
		exporters := map[string]*Exporter{}
		for role := range id {
			exporters[role] = export(t, servers.Server(id[role]))
		}
		follower := fmt.Sprintf(`{key="%d"}`, id["follower"])
		const writes = 2 // the session and a create
		await(t, exporters["leader"], series{"proposal_count": writes, "commit_count": writes, "quorum_ack_latency_count": writes,
			"ack_latency_count" + follower: writes, "server_write_committed_time_ms_count": writes, "updatelatency_count": 0},
			"looking_count election_time_count leader_unavailable_time_sum diff_count paddock_epoch_seconds_left "+
				"learner_request_processor_queue_size_sum learner_handler_qp_size_sum"+follower)
		await(t, exporters["follower"], series{"learner_proposal_received_count": writes, "learner_commit_received_count": writes,
			"proposal_latency_count": writes, "proposal_ack_creation_latency_count": writes, "updatelatency_count": writes,
			"sync_processor_request_queued": writes, "commit_count": 0},
			"follower_sync_time_count unavailable_time_sum read_commitproc_time_ms_count reads_issued_from_session_queue_sum")
		await(t, exporters["observer"], series{"commit_propagation_latency_count": writes, `write_per_namespace_sum{key="app"}`: 4},
			"observer_sync_time_count")

		e := exporters["follower"]
		elections := parse(scrape(t, e))["looking_count"]
		servers.Kill(id["leader"])
		servertest.Await(t, "an election", func() bool {
			time.Sleep(scrapePause)
			got := parse(scrape(t, e))
			_, hasQuorum := got["quorum_size"]
			_, hasTree := got["znode_count"]
			return got["looking_count"] > elections && !hasQuorum && !hasTree
		})
		await(t, e, series{"paddock_ready": 0}, "uptime")
	})
}

// As recorded from Apache ZooKeeper 3.10.0, only the client's server counts a request, and every server a TTL znode.
func TestOperationsByMember(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		servers, id := startEnsemble(t, keys{"extendedTypesEnabled": "true", "znode.container.checkIntervalMs": "100"})
		must(connect(t, servers.Server(id["follower"])).Multi(t.Context(),
			zk.CreateTTLOp("/stays", nil, zk.OpenACL, 0, time.Hour),
			zk.CreateTTLOp("/expires", nil, zk.OpenACL, 0, time.Millisecond),
			zk.CreateTTLOp("/deleted", nil, zk.OpenACL, 0, time.Hour),
			zk.CreateContainerOp("/container", nil, zk.OpenACL),
			zk.DeleteOp("/deleted", -1), zk.DeleteOp("/container", -1)))
		for role, want := range map[string]series{
			"leader":   {"op_count_total": 0},
			"observer": {"op_count_total": 0},
			"follower": {"op_count_create_session_total": 2, "op_count_create_total": 1, "op_count_sync_total": 1,
				"op_count_multi_total": 1, "op_count_delete_total": 0},
		} {
			want["ttl_node_created_count_total"], want["ttl_node_deleted_count_total"] = 3, 2
			await(t, export(t, servers.Server(id[role])), want, "")
		}
	})
}

func TestObserverMaster(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		port := fmt.Sprint(testnet.Of(t).Port())
		servers, id := startEnsemble(t, keys{"observerMasterPort": port, "forceSnapshotSync": "true"})
		await(t, export(t, servers.Server(id["leader"])), series{"diff_count": 0}, "snap_count inflight_snap_count_sum")
		await(t, export(t, servers.Server(id["follower"])),
			series{"om_proposal_process_time_ms_count": 2, "om_commit_process_time_ms_count": 2}, `learner_handler_qp_size_sum{key="3"}`)
	})
}

// startEnsemble starts a server in each role, and writes and reads through the follower.
func startEnsemble(t *testing.T, settings keys) (*servertest.Ensemble, map[string]int) {
	servers := servertest.NewEnsemble(t, "ppo", options(settings))
	testnet.Of(t).Partition(1) // without a delay, the first election may take no virtual time
	servers.Start(1, 2, 3)
	time.Sleep(time.Second)
	testnet.Of(t).Partition()
	id := map[string]int{"leader": servers.Leader(), "follower": 3 - servers.Leader(), "observer": 3}
	for role := range id {
		servertest.Await(t, role, func() bool { return servers.Server(id[role]).Mode() == role })
	}
	c := connect(t, servers.Server(id["follower"]))
	create(t, c, "/app", "")
	must(0, c.Sync(t.Context(), "/app"))
	must(c.Children(t.Context(), "/app"))
	return servers, id
}
