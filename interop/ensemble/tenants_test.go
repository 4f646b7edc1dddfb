// SPDX-License-Identifier: Apache-2.0

//go:build unix

package ensemble

import (
	"fmt"
	"os"
	"path/filepath"
)

// A tenant is an application on the cluster of productionPage. Its chroot and TLS settings come from its row.
type tenant struct {
	application
	settings string // its file; without one, its settings are environment variables
	measured bool   // its limits follow from its use, instead of being the guide's examples

	prepare  func(*tenancy) // optional: what followRow leaves to do
	takeover func(*tenancy) // replaces the application's leader, and starts that daemon again
	end      func(*tenancy) // optional: the application's own way to shut down, before its daemons get SIGTERM
}

// tenants has the order of the table. A leader is stopped instead of killed if its session would take a minute to
// expire, or if a crash may lose acknowledged work, as with Patroni's asynchronous replication.
var tenants = []tenant{
	{application: kafkaTenant, settings: "server.properties", measured: true, takeover: killed},
	{application: solrTenant, measured: true, takeover: killed},
	{application: hadoop, settings: "yarn-site.xml", takeover: killed},
	{application: hdfs, settings: "core-site.xml", prepare: useDefaultACL, takeover: killed},
	{application: hbase, settings: "hbase-site.xml", prepare: admitClient("r"), takeover: stopped, end: stopHBase},
	{application: flinkApplication, settings: "config.yaml", prepare: submitNoJob, takeover: stopped, end: finishJob},
	{application: storm, settings: "storm.yaml", takeover: killed, end: killTopology},
	{application: dubbo, prepare: admitClient("cdrwa"), takeover: stopped},
	{application: clickhouseLibrary, settings: "library.xml", prepare: secureClickHouse, takeover: restarted},
	{application: patroni, settings: "config.yml", prepare: securePatroni, takeover: stopped},
}

func killed(te *tenancy)    { te.replaceActive() }
func stopped(te *tenancy)   { te.failOver() }
func restarted(te *tenancy) { te.systemctl("restart", te.active()) }

func useDefaultACL(te *tenancy) {
	te.unset("ha.zookeeper.auth")
	te.unset("ha.zookeeper.acl")
}

// admitClient gives the workload a certificate of its own, with the permissions that the manual advises.
func admitClient(permissions string) func(*tenancy) {
	return func(te *tenancy) {
		te.runOn("", "paddock cert client --dir pki client")
		for _, znode := range te.row.znodes {
			te.runOn("zk1", fmt.Sprintf("paddock cli setAcl %s %s,x509:CN=client:%s", znode, te.ownACL(), permissions))
		}
		te.workload.flags = "-Dzookeeper.ssl.keyStore.location=" + te.workload.file("pki/client.pem")
	}
}

func submitNoJob(te *tenancy) { te.workload.command = "Application$Feeder" }

func secureClickHouse(te *tenancy) {
	client := "<openSSL><client>" + te.tlsSettings("<%[1]s>%[2]s</%[1]s>") + "</client></openSSL>"
	te.edit(func(text string) string {
		text = insertBefore(text, "</node>", codeSpans(te.row.tls)[0])
		return insertBefore(text, "</clickhouse>", client)
	})
}

func securePatroni(te *tenancy) {
	te.set("zookeeper", fmt.Sprintf("{hosts: %q%s}", connectString, te.tlsSettings(", %s: %s")))
}

// stopHBase does what stop-hbase.sh does.
func stopHBase(te *tenancy) {
	te.runTool("org.apache.hadoop.hbase.master.HMaster stop --shutDownCluster")
	for _, h := range te.hosts {
		te.expectExit(h, 0)
	}
}

// finishJob ends the job's input. The standby is stopped first, or it could take over and wait for work.
func finishJob(te *tenancy) {
	active := te.active()
	for _, h := range te.hosts[:2] {
		if h != active {
			te.stopCleanly(h)
		}
	}
	must(te.t, os.WriteFile(filepath.Join(siteDir, "shared", "end-of-input"), nil, 0o600))
	te.expectExit(active, 0)
}

func killTopology(te *tenancy) {
	te.runTool("Kill")
	te.waitFor("the supervisor has stopped the worker", func() bool { return te.logged("STATE .* -> empty") > 0 })
}
