// SPDX-License-Identifier: Apache-2.0

package config

import (
	"cmp"
	"math"
	"regexp"
	"slices"
	"strings"
	"sync"

	"paddock/internal/security/acl"
)

// A section is a group of rows that share a heading, a fate and the reason for it.
type section struct {
	title string // "" for ignored keys, which the manual only lists
	fate  fate
	why   string // for rows that give no reason of their own
	rows  []row
}

// table has every key. docs/reference/configuration.md is generated from it.
var table = sync.OnceValue(func() []section {
	all := slices.Concat(standaloneTable(), ensembleTable(), securePortTable(), storesTable(), adminTable(), metricsTable(), laterTable())
	for _, s := range all {
		for i := range s.rows {
			r := &s.rows[i]
			r.fate = s.fate
			r.why = cmp.Or(r.why, s.why)
			if r.kind == boolean && r.def == "false" {
				r.off = "false"
			}
		}
	}
	return all
})

var allRows = sync.OnceValue(func() []*row {
	var rows []*row
	for _, s := range table() {
		for i := range s.rows {
			rows = append(rows, &s.rows[i])
		}
	}
	return rows
})

var rowsByKey = sync.OnceValue(func() map[string]*row {
	m := map[string]*row{}
	for _, r := range allRows() {
		if m[r.key] != nil {
			panic("config: two rows for " + r.key)
		}
		m[r.key] = r
	}
	return m
})

// find returns the row of a key or of its family, or nil.
func find(key string) *row {
	byKey := rowsByKey()
	if r := byKey[key]; r != nil && !r.pattern() {
		return r
	}
	dot := strings.IndexByte(key, '.')
	if dot < 0 || dot == len(key)-1 {
		return nil
	}
	return cmp.Or(byKey[key[:dot]+".N"], byKey[key[:dot]+".*"])
}

// IsSecret reports whether the value of a key, with or without the zookeeper. prefix, is not for display.
func IsSecret(name string) bool {
	key := strings.TrimPrefix(name, "zookeeper.")
	if r := find(key); r != nil && (r.secret || !r.pattern() || r.key == LimitPrefix+"*") {
		return r.secret
	}
	return secretName.MatchString(key)
}

// secretName matches secret keys that have no row, such as misspelt ones.
var secretName = regexp.MustCompile(`(?i)passw|pwd|secret|digest|credential|token|authname|sasl.?user`)

// mask returns value, or asterisks if the key is a secret.
func mask(key, value string) string {
	if value != "" && IsSecret(key) {
		return "****"
	}
	return value
}

// standaloneTable returns the keys that a single server honours.
func standaloneTable() []section {
	return []section{
		{title: "Data directories", rows: []row{
			{key: "dataDir", kind: path, spell: fileOnly, bind: func(c *Config) any { return &c.DataDir },
				doc: "Directory for snapshots and `myid`, and for the logs unless `dataLogDir` is set. Required in a file."},
			{key: "dataLogDir", kind: path, spell: fileOnly, bind: func(c *Config) any { return &c.DataLogDir },
				doc: "Directory for the transaction logs. Default: `dataDir`. The server does not create it if `dataDir` has snapshots, because its disk may not be mounted."},
			{key: "datadir.autocreate", kind: boolean, def: "true", bind: func(c *Config) any { return &c.DatadirAutocreate },
				doc: "Create a missing data directory. With `false` the server refuses to start without it. The variable ZOO_DATADIR_AUTOCREATE_DISABLE sets `false`."},
			{key: "db.autocreate", kind: boolean, def: "true", bind: func(c *Config) any { return &c.DBAutocreate },
				doc: "Treat an empty data directory as a new database. With `false` that needs a file named `initialize` in dataLogDir."},
		}},
		{title: "Client port and connections", rows: []row{
			{key: "clientPort", kind: port, spell: fileOnly, hi: 65535, bind: func(c *Config) any { return &c.ClientPort },
				doc: "Port for clients. If it is absent or 0 in a file, the server opens none. On the command line, 0 picks a free port."},
			{key: "clientPortAddress", kind: text, spell: fileOnly, bind: func(c *Config) any { return &c.ClientPortAddress },
				doc: "Host name or address to listen on. Default: every interface. An empty value means loopback."},
			{key: PreferIPv4Key, kind: text, spell: bare, def: "false",
				doc: "With `true`, the client, quorum, election, admin and metrics ports accept only IPv4 if they " +
					"listen on every interface. Any other value means `false`. An explicit IPv6 address, including " +
					"`[::]`, takes precedence. With `reconfig`, put that address in the server line, " +
					"as in `;[::]:2181`. The flag is ignored if this server's own `server.N` host is " +
					"an IPv6 address, and does not affect outgoing connections."},
			{key: "clientPortListenBacklog", kind: number, spell: fileOnly, def: "-1", lo: -1, bind: func(c *Config) any { return &c.ListenBacklog },
				doc: "Backlog of the listening socket; -1 is the system's."},
			{key: "maxClientCnxns", live: true, kind: number, spell: fileOnly, def: "60", lo: any32, floor: true, bind: func(c *Config) any { return &c.MaxClientCnxns },
				doc: "Maximum connections per client address; 0 is unlimited."},
			{key: "maxCnxns", live: true, kind: number, def: "0", lo: any32, floor: true, bind: func(c *Config) any { return &c.MaxCnxns },
				doc: "Maximum total client connections; 0 is unlimited."},
			{key: "clientTcpKeepAlive", kind: boolean, def: "false", bind: func(c *Config) any { return &c.TCPKeepAlive },
				doc: "TCP keep-alive on client connections."},
			{key: "clientReadInRounds", kind: boolean, def: "true", bind: func(c *Config) any { return &c.ReadInRounds },
				doc: "paddock only. On Linux a few goroutines read all client connections, which takes less CPU. With `false` each connection is read by its own goroutine, as on other systems."},
			{key: "nio.sessionlessCnxnTimeout", live: true, kind: span, unit: ms, def: "10000", lo: 1, bind: func(c *Config) any { return &c.SessionlessTimeout },
				doc: "Time after which a connection without a session is closed, in ms."},
			{key: "4lw.commands.whitelist", kind: words, def: "srvr", bind: func(c *Config) any { return &c.FourLetterWords },
				doc: "The [four-letter words](../operate/monitoring.md#four-letter-words) to allow besides `srvr`, `redy`, `lnge` and `link`, or `*`."},
		}},
		{title: "Time and sessions", rows: []row{
			{key: "tickTime", kind: span, unit: ms, spell: fileOnly, def: "3000", lo: 1, hi: largest / 20, bind: func(c *Config) any { return &c.TickTime },
				doc: "The unit of other timeouts, in ms."},
			{key: "minSessionTimeout", live: true, kind: span, unit: ms, spell: fileOnly, def: "-1", lo: -1, bind: func(c *Config) any { return &c.MinSessionTimeout },
				doc: "The shortest session timeout, in ms; -1 is 2 ticks."},
			{key: "maxSessionTimeout", live: true, kind: span, unit: ms, spell: fileOnly, def: "-1", lo: -1, bind: func(c *Config) any { return &c.MaxSessionTimeout },
				doc: "The longest session timeout, in ms; -1 is 20 ticks."},
		}},
		{title: "Storage", rows: []row{
			{key: "snapCount", kind: number, def: "100000", lo: 2, raise: true, bind: func(c *Config) any { return &c.SnapCount },
				doc: "Transactions between [snapshots](../operate/storage.md#snapshots). " +
					"If `snapSizeLimitInKb` is set, the default is 100000."},
			{key: "snapSizeLimitInKb", kind: size, unit: kib, def: "4194304", lo: any32, hi: largestK, floor: true, bind: func(c *Config) any { return &c.SnapSizeLimit },
				doc: "KiB of log between snapshots; 0 or less is off."},
			{key: "txnLogSizeLimitInKb", kind: size, unit: kib, def: "-1", lo: any32, hi: largestK, floor: true, bind: func(c *Config) any { return &c.TxnLogSizeLimit },
				doc: "KiB after which a log file is rolled; 0 or less is off."},
			{key: "preAllocSize", kind: size, unit: kib, def: "65536", lo: 0, hi: largestK, bind: func(c *Config) any { return &c.PreAllocSize },
				doc: "Maximum KiB of zeros [preallocated in the log](../operate/storage.md#files); 0 is off. " +
					"The server uses at most 2 MiB. " +
					"Use 0 on copy-on-write file systems (btrfs, ZFS), where the zeros only double the writes."},
			{key: "forceSync", kind: yesNo, def: "yes", bind: func(c *Config) any { return &c.ForceSync },
				doc: "`no` acknowledges writes before they are on disk. A power failure then loses them."},
			{key: "fsync.warningthresholdms", kind: span, unit: ms, spell: bareAlso, def: "1000", bind: func(c *Config) any { return &c.FsyncWarning },
				doc: "Log any fsync slower than this, in ms."},
			{key: "flushDelay", kind: span, unit: ms, def: "0", lo: any32, floor: true, bind: func(c *Config) any { return &c.FlushDelay },
				doc: "How long a write may wait for others to share its fsync, in ms."},
			{key: "maxWriteQueuePollTime", kind: span, unit: ms, lo: 0, bind: func(c *Config) any { return &c.MaxWriteQueuePollTime },
				doc: "How long an open batch waits for the next write, in ms. Default: a third of `flushDelay`."},
			{key: "maxBatchSize", kind: number, def: "1000", lo: any32, floor: true, bind: func(c *Config) any { return &c.MaxBatchSize },
				doc: "Batch size that ends `flushDelay` early; 0 is no limit. An fsync covers all pending transactions."},
			{key: "snapshot.compression.method", kind: text, oneOf: []string{"", "gz", "snappy"}, bind: func(c *Config) any { return &c.SnapshotCompression },
				doc: "`gz`, `snappy`, or empty for none."},
			{key: "snapshot.trust.empty", kind: boolean, def: "false", bind: func(c *Config) any { return &c.SnapshotTrustEmpty },
				doc: "Start on transaction logs that have no snapshot, as after an upgrade from 3.4."},
			{key: "serializeLastProcessedZxid.enabled", kind: boolean, def: "true", bind: func(c *Config) any { return &c.SerializeLastZxid },
				doc: "Write the last zxid into snapshots."},
			{key: "digest.enabled", kind: boolean, def: "true", bind: func(c *Config) any { return &c.DigestEnabled },
				doc: "Keep a digest of the tree, write it with transactions and snapshots, and compare on recovery."},
			{key: "digest.enforce", kind: boolean, def: "true", bind: func(c *Config) any { return &c.DigestEnforced },
				doc: "paddock only. A member with a [digest mismatch](../operate/ensembles.md#inconsistent-data-digest-mismatch) stops serving and resyncs. A server also refuses to start if the digests show a [missing log](../protocol/recovery.md#damaged-logs), or copied files mixed with a [repair](../operate/storage.md#automatic-repair). With `false` these are only logged."},
			{key: "repair.enabled", kind: boolean, def: "true", bind: func(c *Config) any { return &c.RepairEnabled },
				doc: "paddock only. [Rewrite data files](../operate/storage.md#automatic-repair) that are deleted or " +
					"replaced while the server runs. With `false` the server only warns once."},
			{key: "autopurge.snapRetainCount", kind: number, spell: fileOnly, def: "3", lo: 3, raise: true, bind: func(c *Config) any { return &c.SnapRetainCount },
				doc: "Snapshots to keep, with the logs they need. If it is set, `autopurge.history` is 0 unless that is set too."},
			{key: "autopurge.history", kind: hours, def: "24", bind: func(c *Config) any { return &c.History },
				doc: "paddock only. Hours of history to [retain](../operate/storage.md#retention) if disk space allows, or a number with ms, s, m, h or d."},
			{key: "autopurge.purgeInterval", kind: hours, spell: fileOnly, def: "1", bind: func(c *Config) any { return &c.PurgeInterval },
				doc: "Hours between [purges of old files](../operate/storage.md#retention), or a number with ms, s, m, h or d; 0 is off."},
		}},
		{title: "Requests and limits", rows: []row{
			{key: "jute.maxbuffer", kind: size, spell: bare, def: "1048575", lo: 1, bind: func(c *Config) any { return &c.JuteMaxBuffer },
				doc: "Maximum request size, in bytes."},
			{key: "jute.maxbuffer.extrasize", kind: size, lo: 0, bind: func(c *Config) any { return &c.JuteMaxBufferExtra },
				doc: "Bytes that the server may add to a request in its transaction, at least 1024. Default: `jute.maxbuffer`."},
			{key: "largeRequestMaxBytes", live: true, kind: size, def: "104857600", lo: 1, bind: func(c *Config) any { return &c.LargeRequestMaxBytes },
				doc: "Maximum total bytes of in-flight large requests."},
			{key: "largeRequestThreshold", live: true, kind: size, def: "-1", lo: any32, bind: func(c *Config) any { return &c.LargeRequestThreshold },
				doc: "Size in bytes at which a request counts as large; 0 or less is off."},
			{key: "multiRead.maxOps", kind: number, def: "0", lo: any32, bind: func(c *Config) any { return &c.MultiReadMaxOps },
				doc: "Maximum operations in a multiRead; 0 or less is no limit."},
			{key: "multiRead.maxResponseBytes", kind: size, def: "0", lo: any32, hi: math.MaxInt64, bind: func(c *Config) any { return &c.MultiReadMaxBytes },
				doc: "Maximum bytes of data and child names in a multiRead response. With 0 or less, only the [response limit](../operate/sizing.md#requests-and-responses) applies."},
			{key: LimitPrefix + "*", live: true, kind: text,
				doc: "paddock only. A [rate or connection limit](../operate/applications.md#rate-limits-and-connection-limits) for a subtree or an identity, such as `limit.billing=path:/billing writes=500`."},
			{key: "globalOutstandingLimit", live: true, kind: number, def: "1000", lo: 1, bind: func(c *Config) any { return &c.GlobalOutstandingLimit },
				doc: "Queued requests above which the server stops reading from clients."},
			{key: "request_throttle_max_requests", live: true, guide: "requestThrottleLimit", kind: number, def: "0", lo: any32, floor: true, bind: func(c *Config) any { return &c.RequestThrottle.MaxRequests },
				doc: "Maximum requests in progress; 0 is unlimited."},
			{key: "request_throttle_drop_stale", live: true, guide: "requestThrottleDropStale", kind: boolean, def: "true", bind: func(c *Config) any { return &c.RequestThrottle.DropStale },
				doc: "Drop a stale request instead of processing it."},
			{key: "request_stale_connection_check", live: true, guide: "requestStaleConnectionCheck", kind: boolean, def: "true", bind: func(c *Config) any { return &c.RequestThrottle.StaleConnectionCheck },
				doc: "A request is stale when its connection is closed."},
			{key: "request_stale_latency_check", live: true, guide: "requestStaleLatencyCheck", kind: boolean, def: "false", bind: func(c *Config) any { return &c.RequestThrottle.StaleLatencyCheck },
				doc: "A request is stale when it has waited longer than its session's timeout."},
			{key: "throttled_op_wait_time", live: true, guide: "throttledOpWaitTime", kind: span, unit: ms, def: "0", lo: any32, floor: true, bind: func(c *Config) any { return &c.ThrottledOpWaitTime },
				doc: "Time in the queue after which a request fails with THROTTLEDOP, in ms; 0 is off."},
			{key: "slowRequestMs", live: true, kind: span, unit: ms, def: "1000", lo: 0, bind: func(c *Config) any { return &c.SlowRequest },
				doc: "paddock only. [Log requests](../operate/applications.md#slow-requests) that take at least this long, in ms; 0 is off."},
			{key: "connection_throttle_tokens", live: true, guide: "connectionMaxTokens", kind: number, def: "0", lo: any32, floor: true, bind: func(c *Config) any { return &c.ConnectionThrottle.Tokens },
				doc: "Size of the token bucket for new connections; 0 is off."},
			{key: "connection_throttle_fill_time", live: true, guide: "connectionTokenFillTime", kind: span, unit: ms, def: "1", lo: 1, bind: func(c *Config) any { return &c.ConnectionThrottle.FillTime },
				doc: "Time between fills, in ms."},
			{key: "connection_throttle_fill_count", live: true, guide: "connectionTokenFillCount", kind: number, def: "1", lo: 0, bind: func(c *Config) any { return &c.ConnectionThrottle.FillCount },
				doc: "Tokens per fill."},
			{key: "connection_throttle_freeze_time", live: true, guide: "connectionFreezeTime", kind: span, unit: ms, def: "-1", lo: any32, bind: func(c *Config) any { return &c.ConnectionThrottle.FreezeTime },
				doc: "Time between changes of the drop probability, in ms. Below 0, the probability stays 0."},
			{key: "connection_throttle_drop_increase", live: true, guide: "connectionDropIncrease", kind: ratio, def: "0.02", bind: func(c *Config) any { return &c.ConnectionThrottle.DropIncrease },
				doc: "Added to the drop probability when the bucket is empty."},
			{key: "connection_throttle_drop_decrease", live: true, guide: "connectionDropDecrease", kind: ratio, def: "0.002", bind: func(c *Config) any { return &c.ConnectionThrottle.DropDecrease },
				doc: "Subtracted from it when the bucket is fuller than the ratio below."},
			{key: "connection_throttle_decrease_ratio", live: true, guide: "connectionDecreaseRatio", kind: ratio, def: "0", bind: func(c *Config) any { return &c.ConnectionThrottle.DecreaseRatio },
				doc: "Share of the bucket that counts as recovered."},
			{key: "connection_throttle_weight_enabled", live: true, kind: boolean, def: "false", bind: func(c *Config) any { return &c.ConnectionThrottle.WeightEnabled },
				doc: "Connections cost the weights below instead of one token."},
			{key: "connection_throttle_global_session_weight", live: true, kind: number, def: "3", lo: 1, bind: func(c *Config) any { return &c.ConnectionThrottle.GlobalWeight },
				doc: "Token cost of a new session."},
			{key: "connection_throttle_local_session_weight", live: true, kind: number, def: "1", lo: 1, bind: func(c *Config) any { return &c.ConnectionThrottle.LocalWeight },
				doc: "Token cost of a new local session."},
			{key: "connection_throttle_renew_session_weight", live: true, kind: number, def: "2", lo: 1, bind: func(c *Config) any { return &c.ConnectionThrottle.RenewWeight },
				doc: "Token cost of a resumed session."},
		}},
		{title: "Znodes", rows: []row{
			{key: "extendedTypesEnabled", kind: boolean, def: "false", bind: func(c *Config) any { return &c.ExtendedTypes },
				doc: "Allow TTL znodes."},
			{key: "enforceQuota", live: true, kind: boolean, def: "false", bind: func(c *Config) any { return &c.EnforceQuota },
				doc: "Hard quotas refuse writes; otherwise every quota only warns. In an ensemble the leader's value decides."},
			{key: "memory.dataLimit", live: true, kind: size, suffix: true, def: "-1", lo: -1, hi: 1 << 50, check: checkDataLimit, bind: func(c *Config) any { return &c.DataLimit },
				doc: "paddock only. The [memory for znodes, ACLs and watches](../operate/sizing.md#the-data-limit), in bytes or with K, M or G. -1 derives it from container or machine memory; 0 is off."},
			{key: "maxEphemeralsPerSession", kind: number, def: "200000", bind: func(c *Config) any { return &c.MaxEphemerals },
				doc: "paddock only. Maximum ephemeral znodes per session; their paths may take 256 times as many bytes. 0 means no limit."},
			{key: "keeper.features", kind: boolean, def: "false", bind: func(c *Config) any { return &c.KeeperFeatures },
				doc: "paddock only. Offer [ClickHouse Keeper's operations](../protocol/keeper.md) if every voter enables this."},
			{key: "znode.container.checkIntervalMs", kind: span, unit: ms, spell: bare, def: "60000", lo: 1, bind: func(c *Config) any { return &c.Container.CheckInterval },
				doc: "Time between sweeps for empty containers and expired TTL znodes."},
			{key: "znode.container.maxPerMinute", kind: number, spell: bare, def: "10000", lo: 1, bind: func(c *Config) any { return &c.Container.MaxPerMinute },
				doc: "Maximum znodes removed per minute."},
			{key: "znode.container.maxNeverUsedIntervalMs", kind: span, unit: ms, spell: bare, def: "0", bind: func(c *Config) any { return &c.Container.MaxNeverUsed },
				doc: "Time after which a container that never had a child is removed; 0 is never."},
		}},
		{title: "Authentication and permissions", rows: []row{
			{key: "skipACL", kind: yesNo, def: "no", bind: func(c *Config) any { return &c.SkipACL },
				doc: "`yes` turns all permission checks off."},
			{key: "acl.subtrees", protects: AnyValue, live: true, kind: list, check: CheckSubtrees,
				bind: func(c *Config) any { return &c.ACLSubtrees },
				doc: "paddock only. Znodes whose ACL [also applies to everything below them]" +
					"(../security/isolation.md), such as `/shop,/teams/*`. Use the same value on all members."},
			{key: "DigestAuthenticationProvider.enabled", kind: boolean, def: "true", bind: func(c *Config) any { return &c.Digest.Enabled },
				doc: "Enable the digest scheme."},
			{key: "DigestAuthenticationProvider.superDigest", protects: AnyValue, kind: text, secret: true,
				check: checkSuperDigest, bind: func(c *Config) any { return &c.Digest.SuperDigest },
				doc: "`user:digest` of the super user, who bypasses all ACL checks."},
			{key: "DigestAuthenticationProvider.digestAlg", kind: text, def: "SHA1", check: parsedBy(acl.DigestAlg), bind: func(c *Config) any { return &c.Digest.Alg },
				doc: "Hash of the digest scheme: SHA1, SHA-224, SHA-256, SHA-384, SHA-512, SHA3-224 to SHA3-512, or MD5."},
			{key: "ensembleAuthName", protects: AnyValue, kind: list, secret: true,
				empty: "is empty: every name is accepted", bind: func(c *Config) any { return &c.EnsembleAuthNames },
				doc: "Names that the `ensemble` scheme accepts. A client that gives another is disconnected."},
			{key: "authProvider.N", kind: text,
				doc: "Apache's class names of the digest, ip, ensemble, SASL and X509 providers are recognised, and so are [providers written in Go](../security/schemes.md). Other Java classes cannot be loaded and are named in a warning."},
			{key: "enforce.auth.enabled", protects: "true", kind: boolean, def: "false",
				bind: func(c *Config) any { return &c.EnforceAuth.Enabled },
				doc:  "Refuse the requests of clients that did not authenticate with one of the schemes below."},
			{key: "enforce.auth.schemes", kind: list, bind: func(c *Config) any { return &c.EnforceAuth.Schemes },
				doc: "The accepted schemes."},
			{key: "sessionRequireClientSASLAuth", protects: "true", kind: boolean, def: "false",
				bind: func(c *Config) any { return &c.SessionRequireClientSASLAuth },
				doc:  "Enforce the `sasl` scheme. It overrides the two keys above."},
			{key: "authFailureMaxDelay", kind: span, unit: ms, def: "1000", bind: func(c *Config) any { return &c.AuthFailureMaxDelay },
				doc: "paddock only. Maximum authentication delay after repeated failures from one address, in ms; 0 is off."},
		}},
		saslSection(),
		logsSection(),
	}
}
