// SPDX-License-Identifier: Apache-2.0

package admin

import (
	"runtime"
	"runtime/debug"
	runmetrics "runtime/metrics"
	"time"

	"paddock/internal/observe/meter"
)

// foreignMetrics measure parts of Apache's server that paddock does not have. They exist
// because dashboards and scripts ask for them.
func (*Admin) foreignMetrics() []Metric {
	const (
		noCache = "there is no cache of whole responses"
		noPool  = "there is no commit worker pool"
		noScan  = "the applier does not scan session queues"
		noChain = "there is no chain of request processors"
	)
	return []Metric{
		counter("response_packet_cache_hits", 0, noCache),
		counter("response_packet_cache_misses", 0, noCache),
		counter("response_packet_get_children_cache_hits", 0, noCache),
		counter("response_packet_get_children_cache_misses", 0, noCache),
		summary("concurrent_request_processing_in_commit_processor", noPool),
		timer("time_waiting_empty_pool_in_commit_processor_read_ms", noPool),
		summary("pending_session_queue_size", noScan),
		summary("session_queues_drained", noScan),
		counter("skip_learner_request_to_next_processor_count", 0, noChain),
		counter("requests_not_forwarded_to_commit_processor", 0, noChain),
		counter("add_dead_watcher_stall_time", 0, "there is no queue of closed watchers"),
		summary("netty_queued_buffer_capacity", "there is no Netty"),
		timer("socket_closing_time", "no election waits for a socket to close"),
	}
}

// RuntimeMetrics describes Go's runtime under the JVM's names that Apache's dashboard and
// alert rules use. Only Prometheus gets them.
func (a *Admin) RuntimeMetrics() []Metric {
	type values = map[string]int64
	mem, tree := memory(), a.frozen().treeMemory()
	heap := int64(mem.total - mem.free)
	var gc debug.GCStats
	debug.ReadGCStats(&gc)
	pauses := Sample{Key: "go", Reading: meter.Reading{Totals: meter.Totals{Count: gc.NumGC, Sum: float64(gc.PauseTotal)}}}
	return []Metric{
		gauges("jvm_memory_bytes_used", "area", values{"heap": heap + tree}, "bytes of Go's heap and the tree").
			alertIf("it is above 0.8 of `jvm_memory_bytes_max`"),
		gauges("jvm_memory_bytes_max", "area", values{"heap": int64(mem.max)}, "memory limit of the process, or else of the machine"),
		gauges("jvm_memory_pool_bytes_used", "pool", values{"go": heap, "tree": tree}, "bytes of Go's heap; of the tree"),
		{Name: "jvm_gc_collection_seconds", Help: "Go garbage collection pauses, in seconds", Kind: Summary, Label: "gc",
			Unit: float64(time.Second), Samples: []Sample{pauses}},
		gauge("jvm_threads_current", runtime.NumGoroutine(), "goroutines"),
		gauges("jvm_threads_state", "state", goroutineStates(), "goroutines that are RUNNABLE or WAITING"),
		gauge("jvm_threads_deadlocked", 0, "always zero: Go does not look for deadlocks"),
		gauge("jvm_classes_loaded", 0, "always zero: there are no classes"),
	}
}

// treeMemory estimates the bytes of the tree (docs/internals/architecture.md#tree-memory-layout).
func (a *Admin) treeMemory() int64 {
	if !a.hasTree() {
		return 0
	}
	const znodeBytes = 128 + 8
	v := a.src.Pipeline.Tree().View(0)
	defer v.Close()
	return v.Room().Used + znodeBytes*int64(v.Nodes())
}

func goroutineStates() map[string]int64 {
	s := []runmetrics.Sample{{Name: "/sched/goroutines:goroutines"}, {Name: "/sched/goroutines/waiting:goroutines"}}
	runmetrics.Read(s)
	all, waiting := int64(s[0].Value.Uint64()), int64(s[1].Value.Uint64())
	return map[string]int64{"RUNNABLE": max(all-waiting, 0), "WAITING": waiting}
}
