// SPDX-License-Identifier: Apache-2.0

package config

// laterTable returns the keys that are accepted with a warning: their feature is not built yet, or does not apply.
func laterTable() []section {
	return []section{
		{title: "Diagnosis", fate: notYet, why: "there is no pause monitor or path statistics log", rows: []row{
			{key: "jvm.pause.monitor", kind: boolean, spell: fileOnly, def: "false", doc: "Report pauses of the process."},
			{key: "jvm.pause.info-threshold.ms", kind: number, spell: fileOnly, def: "1000", doc: "Shortest pause to log."},
			{key: "jvm.pause.warn-threshold.ms", kind: number, spell: fileOnly, def: "10000", doc: "Shortest pause to warn about."},
			{key: "jvm.pause.sleep.time.ms", kind: number, spell: fileOnly, def: "500", doc: "Time between checks."},
			{key: "pathStats.enabled", kind: boolean, def: "false", doc: "Log the busiest paths. `paddock top` shows them without this key."},
			{key: "pathStats.slotCapacity", kind: number, doc: "Tuning of pathStats."},
			{key: "pathStats.slotDuration", kind: number, doc: "Tuning of pathStats."},
			{key: "pathStats.maxDepth", kind: number, doc: "Tuning of pathStats."},
			{key: "pathStats.sampleRate", kind: ratio, doc: "Tuning of pathStats."},
			{key: "pathStats.initialDelay", kind: number, doc: "Tuning of pathStats."},
			{key: "pathStats.delay", kind: number, doc: "Tuning of pathStats."},
			{key: "pathStats.topPathMax", kind: number, doc: "Tuning of pathStats."},
		}},
		{title: "Threads, buffers and caches of the Java server", fate: noEffect, why: "there are no such threads, buffers or caches here", rows: silent(
			"quorum.cnxn.threads.size", "nio.numSelectorThreads", "nio.numWorkerThreads", "nio.directBufferBytes",
			"nio.shutdownTimeout", "commitProcessor.numWorkerThreads", "commitProcessor.maxReadBatchSize",
			"commitProcessor.maxCommitBatchSize", "commitProcessor.shutdownTimeout", "request_throttler.shutdownTimeout",
			"maxResponseCacheSize", "maxGetChildrenResponseCacheSize", "intBufferStartingSizeBytes",
			"netty.advancedFlowControl.enabled", "watchManagerName", "watcherCleanThreadsNum", "watcherCleanThreshold",
			"watcherCleanIntervalInSeconds", "maxInProcessingDeadWatchers", "bitHashCacheSize",
			"messageTracker.Enabled", "messageTracker.BufferSize", "leader.ackLoggingFrequency",
			"follower.skipLearnerRequestToNextProcessor", "forward_learner_requests_to_commit_processor_disabled",
			"learner.asyncSending", "learner.closeSocketAsync", "leader.closeSocketAsync", "leader.nodelay", "follower.nodelay")},
		{title: "Old forms on disk", fate: notYet, why: "that form is neither written nor understood here", rows: []row{
			{key: "emulate353TTLNodes", kind: boolean, def: "false", off: "false", doc: "TTLs in the encoding of 3.5.3."},
			{key: "closeSessionTxn.enabled", kind: boolean, def: "true", off: "true",
				doc: "Name the ephemeral znodes in the transaction that closes their session. paddock always does, because Apache's server misreads the other form."},
		}},
		{title: "Waits", fate: noEffect, why: "a throttled request is woken when there is room", rows: []row{
			{key: "request_throttle_stall_time", guide: "requestThrottleStallTime", kind: number, def: "100", doc: "Time between checks of a throttled request, in ms."},
		}},
		{title: "Probes of addresses", fate: noEffect, why: "all addresses of a member are dialled at once, and the first that responds is used", rows: []row{
			{key: "multiAddress.reachabilityCheckEnabled", kind: boolean, def: "true", doc: "Probe the addresses of a member before they are dialled."},
			{key: "multiAddress.reachabilityCheckTimeoutMs", kind: number, def: "1000", doc: "Timeout of a probe, in ms."},
		}},
		{title: "Java classes and logging", fate: noEffect, rows: []row{
			{key: "serverCnxnFactory", why: "there is one network layer here", doc: "NIO or Netty; either name is accepted."},
			{key: "admin.httpVersion", kind: number, def: "11", off: "11", why: "the admin server speaks HTTP/1.0 and 1.1",
				doc: "Version of HTTP inside TLS."},
			{key: "jmx.log4j.disable", why: "there is no JMX here", doc: "JMX beans of the log."},
			{key: "audit.impl.class", why: "a Java class cannot be loaded", off: "org.apache.zookeeper.audit.Slf4jAuditLogger", doc: "The writer of the audit log."},
			{key: "kerberos.shutdownTimeoutMs", why: "there is no Java login thread to wait for", doc: "Time to wait for the ticket renewal thread at shutdown."},
			{key: "root.logger", why: "log.level and log.toFile replace it", doc: "Set by the scripts of older releases."},
			{key: "tracelog.dir", why: "there is no trace log here", doc: "Set by the scripts of older releases."},
			{key: "tracelog.file", why: "there is no trace log here", doc: "Set by the scripts of older releases."},
		}},
	}
}

// silent returns rows for keys whose values are not validated.
func silent(keys ...string) []row {
	bareKeys := map[string]bool{"learner.asyncSending": true, "learner.closeSocketAsync": true,
		"leader.closeSocketAsync": true, "leader.nodelay": true, "follower.nodelay": true}
	rows := make([]row, len(keys))
	for i, k := range keys {
		rows[i] = row{key: k}
		switch {
		case bareKeys[k]:
			rows[i].spell = bareAlso
		case k == "quorum.cnxn.threads.size":
			rows[i].spell = fileOnly
		}
	}
	return rows
}
