// SPDX-License-Identifier: Apache-2.0

package config

// laterTable returns the keys that are accepted with a warning: their feature is not built yet, or does not apply.
func laterTable() []section {
	return []section{
		{fate: notYet, why: "there is no pause monitor or path statistics log", rows: []row{
			{key: "jvm.pause.monitor", kind: boolean, spell: fileOnly, def: "false"},
			{key: "jvm.pause.info-threshold.ms", kind: number, spell: fileOnly, def: "1000"},
			{key: "jvm.pause.warn-threshold.ms", kind: number, spell: fileOnly, def: "10000"},
			{key: "jvm.pause.sleep.time.ms", kind: number, spell: fileOnly, def: "500"},
			{key: "pathStats.enabled", kind: boolean, def: "false"},
			{key: "pathStats.slotCapacity", kind: number},
			{key: "pathStats.slotDuration", kind: number},
			{key: "pathStats.maxDepth", kind: number},
			{key: "pathStats.sampleRate", kind: ratio},
			{key: "pathStats.initialDelay", kind: number},
			{key: "pathStats.delay", kind: number},
			{key: "pathStats.topPathMax", kind: number},
		}},
		{fate: noEffect, why: "there are no such threads, buffers or caches here", rows: silent(
			"quorum.cnxn.threads.size", "nio.numSelectorThreads", "nio.numWorkerThreads", "nio.directBufferBytes",
			"nio.shutdownTimeout", "commitProcessor.numWorkerThreads", "commitProcessor.maxReadBatchSize",
			"commitProcessor.maxCommitBatchSize", "commitProcessor.shutdownTimeout", "request_throttler.shutdownTimeout",
			"maxResponseCacheSize", "maxGetChildrenResponseCacheSize", "intBufferStartingSizeBytes",
			"netty.advancedFlowControl.enabled", "watchManagerName", "watcherCleanThreadsNum", "watcherCleanThreshold",
			"watcherCleanIntervalInSeconds", "maxInProcessingDeadWatchers", "bitHashCacheSize",
			"messageTracker.Enabled", "messageTracker.BufferSize", "leader.ackLoggingFrequency",
			"follower.skipLearnerRequestToNextProcessor", "forward_learner_requests_to_commit_processor_disabled",
			"learner.asyncSending", "learner.closeSocketAsync", "leader.closeSocketAsync", "leader.nodelay", "follower.nodelay")},
		{fate: notYet, why: "that form is neither written nor understood here", rows: []row{
			{key: "emulate353TTLNodes", kind: boolean, def: "false", off: "false"},
			// The transaction always names the ephemeral znodes, because Apache's server misreads the other form.
			{key: "closeSessionTxn.enabled", kind: boolean, def: "true", off: "true"},
		}},
		{fate: noEffect, why: "a throttled request is woken when there is room", rows: []row{
			{key: "request_throttle_stall_time", guide: "requestThrottleStallTime", kind: number, def: "100"},
		}},
		{fate: noEffect, why: "all addresses of a member are dialled at once, and the first that responds is used", rows: []row{
			{key: "multiAddress.reachabilityCheckEnabled", kind: boolean, def: "true"},
			{key: "multiAddress.reachabilityCheckTimeoutMs", kind: number, def: "1000"},
		}},
		{fate: noEffect, rows: []row{
			{key: "serverCnxnFactory", why: "there is one network layer here"},
			{key: "admin.httpVersion", kind: number, def: "11", off: "11", why: "the admin server speaks HTTP/1.0 and 1.1"},
			{key: "jmx.log4j.disable", why: "there is no JMX here"},
			{key: "audit.impl.class", why: "a Java class cannot be loaded", off: "org.apache.zookeeper.audit.Slf4jAuditLogger"},
			{key: "kerberos.shutdownTimeoutMs", why: "there is no Java login thread to wait for"},
			{key: "root.logger", why: "log.level and log.toFile replace it"},
			{key: "tracelog.dir", why: "there is no trace log here"},
			{key: "tracelog.file", why: "there is no trace log here"},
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
