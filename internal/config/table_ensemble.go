// SPDX-License-Identifier: Apache-2.0

package config

// ensembleTable returns the keys that only an ensemble uses. A standalone server validates them and lists them in
// one warning.
func ensembleTable() []section {
	return []section{
		{title: "Membership", fate: ensemble, rows: []row{
			{key: "server.N", kind: text, spell: fileOnly,
				doc: "A member of the ensemble: `host:quorumPort:electionPort[:participant|observer][;[host:]clientPort]`. `|` separates several addresses. A single voter runs standalone, on the client address of its line."},
			{key: "group.N", kind: text, spell: fileOnly, doc: "Server ids of a group in a hierarchical quorum, separated by colons."},
			{key: "weight.N", kind: text, spell: fileOnly, doc: "Votes of a server; default 1, 0 never counts."},
			{key: "dynamicConfigFile", kind: path, spell: fileOnly, bind: func(c *Config) any { return &c.Ensemble.DynamicConfigFile },
				doc: "File with the server, group and weight lines."},
			{key: "standaloneEnabled", kind: boolean, spell: fileOnly, def: "true", off: "true", bind: func(c *Config) any { return &c.Ensemble.StandaloneEnabled },
				doc: "`false`: even one server runs as an ensemble."},
			{key: "reconfigEnabled", kind: boolean, spell: fileOnly, def: "false", bind: func(c *Config) any { return &c.Ensemble.ReconfigEnabled },
				doc: "Allow [changes of the membership](ensembles.md#add-and-remove-servers) at run time."},
			{key: "peerType", kind: text, spell: fileOnly, check: checkPeerType, off: "participant", doc: "`participant` or `observer`; the server's own line wins."},
			{key: "oraclePath", kind: path, spell: fileOnly, bind: func(c *Config) any { return &c.Ensemble.OraclePath },
				doc: "File of the [oracle](ensembles.md#two-servers-and-an-oracle) that lets one of two voters continue alone."},
			{key: "multiAddress.enabled", kind: boolean, def: "false", bind: func(c *Config) any { return &c.Ensemble.MultiAddress },
				doc: "Allow several addresses in a server line."},
		}},
		{title: "Time, election and learners", fate: ensemble, rows: []row{
			{key: "initLimit", kind: number, spell: fileOnly, def: "0", bind: func(c *Config) any { return &c.Ensemble.InitLimit },
				doc: "Ticks for a server to join a leader; required in an ensemble. The time to transfer and save a snapshot does not count, though an Apache leader counts the saving."},
			{key: "syncLimit", kind: number, spell: fileOnly, def: "0", bind: func(c *Config) any { return &c.Ensemble.SyncLimit },
				doc: "Ticks for which a silent server counts as alive; required in an ensemble."},
			{key: "connectToLearnerMasterLimit", kind: number, spell: fileOnly, def: "0", bind: func(c *Config) any { return &c.Ensemble.ConnectToLearnerMasterLimit },
				doc: "Ticks to reach the leader after an election; 0: initLimit."},
			{key: "electionAlg", kind: number, spell: fileOnly, def: "3", off: "3", oneOf: []string{"3"}, bind: func(c *Config) any { return &c.Ensemble.ElectionAlg },
				doc: "3 is the only one."},
			{key: "quorumListenOnAllIPs", kind: boolean, spell: fileOnly, def: "false", bind: func(c *Config) any { return &c.Ensemble.ListenOnAllIPs },
				doc: "Quorum and election ports on every interface."},
			{key: "observerMasterPort", kind: port, spell: fileOnly, def: "0", hi: 65535, bind: func(c *Config) any { return &c.Ensemble.ObserverMasterPort },
				doc: "Port on which followers serve observers; 0 is none."},
			{key: "syncEnabled", kind: boolean, spell: fileOnly, def: "true", bind: func(c *Config) any { return &c.Ensemble.SyncEnabled },
				doc: "Observers write logs and snapshots."},
			{key: "observer.syncEnabled", kind: boolean, doc: "The same; wins over syncEnabled."},
			{key: "readonlymode.enabled", kind: boolean, spell: bare, def: "false", bind: func(c *Config) any { return &c.ReadOnlyMode },
				doc: "Serve reads without a quorum. It also allows the word `isro`, even on a standalone server."},
			{key: "localSessionsEnabled", kind: boolean, spell: fileOnly, def: "false", bind: func(c *Config) any { return &c.LocalSessions }, doc: "Sessions that only one server knows."},
			{key: "localSessionsUpgradingEnabled", kind: boolean, spell: fileOnly, def: "false", bind: func(c *Config) any { return &c.LocalSessionsUpgrading }, doc: "Make them global when they create an ephemeral znode."},
			{key: "leaderServes", kind: yesNo, def: "yes", off: "yes", bind: func(c *Config) any { return &c.LeaderServes }, doc: "The leader serves clients."},
			{key: "enableEagerACLCheck", kind: boolean, def: "false", bind: func(c *Config) any { return &c.EagerACLCheck }, doc: "A server refuses writes that its own copy of the tree forbids, before it forwards them. That copy can lag behind a change of permissions. Writes in a multi are exempt."},
			{key: "commitLogCount", kind: number, def: "500", lo: 500, raise: true, bind: func(c *Config) any { return &c.CommitLogCount }, doc: "Committed transactions kept in memory for learners."},
			{key: "snapshotSizeFactor", kind: text, def: "0.33", check: checkFloat, doc: "Log to replay, relative to a snapshot, before a learner gets the snapshot."},
			{key: "forceSnapshotSync", kind: boolean, def: "false", doc: "Always send learners a snapshot."},
			{key: "leader.maxConcurrentSnapSyncs", guide: "maxConcurrentSnapSyncs", kind: number, def: "10", doc: "Learners that may receive a snapshot at once; 0 is unlimited. An observer above the limit is disconnected and retries. Voters are always served."},
			{key: "leader.maxConcurrentDiffSyncs", guide: "maxConcurrentDiffSyncs", kind: number, def: "100", doc: "The same for learners that receive only the transactions they lack."},
			{key: "leader.maxTimeToWaitForEpoch", guide: "maxTimeToWaitForEpoch", kind: number, def: "-1", lo: any32, doc: "Time in ms after which a new leader gives up if a voter that it waits for starts another election; -1 is `initLimit`."},
			{key: "cnxTimeout", kind: number, def: "5000", doc: "Timeout to open an election connection, in ms."},
			{key: "quorumCnxnTimeoutMs", kind: number, def: "-1", lo: any32, doc: "Timeout to read from an election connection; -1 is `syncLimit`."},
			{key: "electionPortBindRetry", kind: number, def: "3", doc: "Attempts to bind the election port; 0 is for ever."},
			{key: "fastleader.minNotificationInterval", kind: number, def: "200", doc: "The shortest wait before votes are sent again, in ms."},
			{key: "fastleader.maxNotificationInterval", kind: number, def: "2000", doc: "The longest such wait, in ms."},
			{key: "tcpKeepAlive", kind: boolean, def: "false", doc: "TCP keep-alive on election connections."},
			{key: "observer.reconnectDelayMs", kind: number, def: "0", doc: "Delay before an observer reconnects."},
			{key: "observer.election.DelayMs", kind: number, def: "200", doc: "Delay before an observer asks for the leader again."},
			{key: "observerMaster.sizeLimit", kind: number, def: "33554432", lo: any32, doc: "Bytes that a follower queues for an observer before it disconnects the observer; at least 65536."},
			{key: "leaderConnectDelayDuringRetryMs", kind: number, def: "100", doc: "A learner tries to reach a new leader five times within this time, and gives up after five times as long."},
		}},
		{title: "Security between servers", fate: ensembleLater, why: "TLS and SASL between servers are not built yet", rows: []row{
			{key: "sslQuorum", kind: boolean, spell: fileOnly, def: "false", doc: "TLS between servers. **With `true` a member refuses to start.**"},
			{key: "portUnification", kind: boolean, spell: fileOnly, def: "false", doc: "Quorum ports accept TLS and plain text. **With `true` a member refuses to start.**"},
			{key: "sslQuorumReloadCertFiles", kind: boolean, spell: fileOnly, def: "false", doc: "Watch the key and trust stores."},
			{key: "quorum.auth.enableSasl", kind: boolean, spell: fileOnly, def: "false", doc: "SASL between servers. **With `true` a member refuses to start.**"},
			{key: "quorum.auth.learnerRequireSasl", kind: boolean, spell: fileOnly, def: "false", doc: "Learners require it. **With `true` a member refuses to start.**"},
			{key: "quorum.auth.serverRequireSasl", kind: boolean, spell: fileOnly, def: "false", doc: "Leaders require it. **With `true` a member refuses to start.**"},
			{key: "quorum.auth.learner.saslLoginContext", kind: text, spell: fileOnly, def: "QuorumLearner", doc: "Section of the JAAS file."},
			{key: "quorum.auth.server.saslLoginContext", kind: text, spell: fileOnly, def: "QuorumServer", doc: "Section of the JAAS file."},
			{key: "quorum.auth.kerberos.servicePrincipal", kind: text, spell: fileOnly, def: "zkquorum/localhost", doc: "Kerberos principal of the servers."},
		}},
		{title: "TLS stores between servers", fate: ensembleLater, why: "TLS between servers is not built yet", rows: tlsRows("ssl.quorum.", "true")},
	}
}

// tlsRows returns the TLS keys that the client port and the quorum ports have in common.
func tlsRows(prefix, hostChecks string) []row {
	rows := []row{
		{key: "protocol", doc: "TLS version to offer."},
		{key: "enabledProtocols", doc: "Comma list of TLS versions."},
		{key: "ciphersuites", doc: "Comma list of cipher suites."},
		{key: "hostnameVerification", kind: boolean, def: "true", doc: "Check the peer's name against its certificate."},
		{key: "clientHostnameVerification", kind: boolean, def: hostChecks, doc: "The same for the side that connects."},
		{key: "allowReverseDnsLookup", kind: boolean, def: hostChecks, doc: "Look names up for that check."},
		{key: "crl", kind: boolean, def: "false", doc: "Certificate revocation lists."},
		{key: "ocsp", kind: boolean, def: "false", doc: "OCSP."},
		{key: "clientAuth", def: "need", oneOf: []string{"need", "want", "none", "NEED", "WANT", "NONE"}, doc: "Ask for a client certificate: need, want or none."},
		{key: "handshakeDetectionTimeoutMillis", kind: number, def: "5000", doc: "Timeout to detect TLS."},
		{key: "context.supplier.class", doc: "A Java class; it cannot be loaded."},
	}
	for _, store := range []string{"keyStore", "trustStore"} {
		rows = append(rows,
			row{key: store + ".location", doc: "File."},
			row{key: store + ".password", secret: true, doc: "Password of the file."},
			row{key: store + ".passwordPath", doc: "File that holds the password; wins over the password given inline."},
			row{key: store + ".type", oneOf: []string{"", "JKS", "PEM", "PKCS12", "BCFKS"}, doc: "JKS, PEM or PKCS12; by default from the file's ending."},
		)
	}
	for i := range rows {
		rows[i].key = prefix + rows[i].key
	}
	return rows
}
