// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"paddock/internal/test/certtest"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testutil"
)

// A stockConfig resembles what a distribution ships or recommends.
type stockConfig struct {
	name      string
	file      string // "" for a container
	keys      string // of the file; or the container's variables, with + for a space
	options   string // JVMFLAGS in java.env
	peer      bool   // a second member runs, where no lookup finds it
	port      string // default 2181
	tls, sasl bool   // clients need it

	undoNeeds  []string // what undo asks for without credentials
	adminNeeds []string // what admin asks for
	limitsUndo bool     // the doctor notes autopurge.snapRetainCount
}

const (
	archiveConfig = "@/opt/conf/zoo.cfg"
	debianConfig  = "@/etc/zookeeper/conf/zoo.cfg"
	kafkaConfig   = "@/etc/kafka/zookeeper.properties"

	stockBase  = "tickTime=2000 initLimit=10 syncLimit=5 clientPort=2181 "
	stockKafka = "maxClientCnxns=0 admin.enableServer=false "
	stockPeers = " server.1=127.0.0.1:2888:3888 server.2=127.0.0.1:2889:3889 quickFailover=false"
	stockSASL  = " authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider requireClientAuthScheme=sasl jaasLoginRenew=3600000 "
	stockJAAS  = "-Djava.security.auth.login.config=@/jaas.conf"
	stockNetty = "org.apache.zookeeper.server.NettyServerCnxnFactory"
	stockTLS   = " secureClientPort=2281 serverCnxnFactory=" + stockNetty + " ssl.keyStore.location=@/key.p12 ssl.keyStore.password=" + certtest.Password +
		" ssl.trustStore.location=@/ca.pem "
	confluentTLS = " ZOOKEEPER_SECURE_CLIENT_PORT=2281 ZOOKEEPER_SERVER_CNXN_FACTORY=" + stockNetty + " ZOOKEEPER_SSL_KEYSTORE_LOCATION=@/key.p12" +
		" ZOOKEEPER_SSL_KEYSTORE_PASSWORD=" + certtest.Password + " ZOOKEEPER_SSL_TRUSTSTORE_LOCATION=@/ca.pem"
)

var adminIsOff = []string{"the server has admin.enableServer=false"}

// The first three, one for each kind of installation, run in the short form too.
var stockConfigs = []stockConfig{
	{name: "Kafka", file: kafkaConfig, keys: stockKafka + "clientPort=2181", adminNeeds: adminIsOff},
	{name: "Solr ensemble", file: archiveConfig, peer: true, limitsUndo: true,
		keys: stockBase + "4lw.commands.whitelist=mntr,conf,ruok autopurge.snapRetainCount=3 autopurge.purgeInterval=1" + stockPeers},
	{name: "Confluent image with TLS", keys: "ZOOKEEPER_CLIENT_PORT=2181" + confluentTLS},

	{name: "Kafka with SASL", file: kafkaConfig, keys: stockKafka + "clientPort=2181" + stockSASL, options: stockJAAS, adminNeeds: adminIsOff},
	{name: "Kafka with only TLS", file: kafkaConfig, keys: stockKafka + stockTLS, port: "2281", tls: true,
		undoNeeds: []string{"--tls-truststore"}, adminNeeds: adminIsOff},
	{name: "Confluent with TLS and required SASL", file: kafkaConfig, keys: stockTLS + stockSASL + "sessionRequireClientSASLAuth=true admin.serverPort=8081",
		options: stockJAAS, port: "2281", tls: true, sasl: true, undoNeeds: []string{"--tls-truststore", "--jaas"}},
	{name: "Confluent image", keys: "ZOOKEEPER_CLIENT_PORT=32181 ZOOKEEPER_TICK_TIME=2000", port: "32181"},
	{name: "Confluent image with SASL", keys: "ZOOKEEPER_CLIENT_PORT=2181 KAFKA_OPTS=" + stockJAAS + "+-DrequireClientAuthScheme=sasl" +
		"+-Dzookeeper.authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider"},
	{name: "Confluent image with only TLS", keys: confluentTLS, port: "2281", tls: true, undoNeeds: []string{"--tls-truststore"}},
	{name: "bitnami", keys: "ALLOW_ANONYMOUS_LOGIN=yes ZOO_ENABLE_ADMIN_SERVER=no", adminNeeds: adminIsOff},
	{name: "bitnami with SASL", sasl: true,
		keys: "ZOO_ENABLE_AUTH=yes ZOO_SERVER_USERS=app ZOO_SERVER_PASSWORDS=secret ZOO_CLIENT_USER=app ZOO_CLIENT_PASSWORD=secret"},
	{name: "bitnami with TLS", keys: "ALLOW_ANONYMOUS_LOGIN=yes ZOO_TLS_CLIENT_ENABLE=true ZOO_TLS_CLIENT_KEYSTORE_FILE=@/key.p12 " +
		"ZOO_TLS_CLIENT_TRUSTSTORE_FILE=@/ca.pem ZOO_TLS_CLIENT_KEYSTORE_PASSWORD=" + certtest.Password},
	{name: "official image"},
	{name: "official image with autopurge", limitsUndo: true,
		keys: "ZOO_AUTOPURGE_PURGEINTERVAL=1 ZOO_AUTOPURGE_SNAPRETAINCOUNT=3 ZOO_4LW_COMMANDS_WHITELIST=* ZOO_STANDALONE_ENABLED=false"},
	{name: "Debian", file: debianConfig, keys: stockBase},
	{name: "Solr", file: packageConfig, keys: stockBase + "4lw.commands.whitelist=mntr,conf,ruok", options: "-Djute.maxbuffer=0x9fffff"},
	{name: "HBase", file: packageConfig, keys: "clientPort=2222 maxClientCnxns=300 maxSessionTimeout=90000 admin.serverPort=8081", port: "2222"},
	{name: "Cloudera", file: debianConfig, limitsUndo: true, adminNeeds: adminIsOff,
		keys: stockBase + "dataLogDir=@/txlog minSessionTimeout=4000 maxSessionTimeout=60000 autopurge.purgeInterval=24 autopurge.snapRetainCount=5 " +
			"leaderServes=yes admin.enableServer=false 4lw.commands.whitelist=conf,cons,crst,dirs,dump,envi,gtmk,ruok,stmk,srst,srvr,stat,wchs,mntr,isro"},
	{name: "Cloudera ensemble with TLS", file: debianConfig, peer: true, adminNeeds: []string{"admin.forceHttps=true: give --tls-truststore"},
		keys: stockBase + "sslQuorum=true ssl.quorum.keyStore.location=@/key.pem ssl.quorum.trustStore.location=@/ca.pem admin.forceHttps=true" + stockPeers},
	{name: "Altinity", file: debianConfig, limitsUndo: true,
		keys: "tickTime=2000 initLimit=300 syncLimit=10 clientPort=2181 maxClientCnxns=2000 maxSessionTimeout=60000000 dataLogDir=@/txlog " +
			"autopurge.snapRetainCount=10 autopurge.purgeInterval=1 snapCount=3000000 4lw.commands.whitelist=* " +
			"metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider"},
}

func TestStockConfigurations(t *testing.T) {
	t.Parallel()
	for _, c := range stockConfigs[:testutil.Sample(3, len(stockConfigs))] {
		t.Run(c.name, func(t *testing.T) { onTestHost(t, c.test) })
	}
}

func (c stockConfig) test(h *testHost) {
	logs := c.start(h)
	var tls, sasl string
	if c.tls {
		tls = " --tls-truststore @/ca.pem --tls-keystore @/key.pem"
	}
	if c.sasl {
		sasl = " --jaas @/jaas.conf"
	}
	file, server := cmp.Or(c.file, "@/conf/zoo.cfg"), "--server localhost:"+cmp.Or(c.port, "2181")+tls
	servertest.Await(h.t, "a ready server", func() bool { return h.command("status "+server).Run() == nil })
	h.createAndDelete(server+sasl, "old-value")

	undo := undoConfig
	if c.undoNeeds != nil {
		h.want(undo, 1, c.undoNeeds...)
		undo += tls + sasl
	}
	h.want(undo, 0, foundLocal+file, "1 created")
	h.want("cli "+server+sasl+" get /config", 0, "old-value")
	h.want("history /config", 0, "delete")
	h.want("backup @/copy"+tls, 0, "backup=full")
	h.want("get /config --from @/copy", 0, "old-value")

	warnings := func() (all []string) {
		for _, log := range logs {
			all = slices.Concat(all, log.Lines("level=WARN"), log.Lines("level=ERROR"))
		}
		return all
	}
	before := warnings()
	doctor := "doctor --timeout 60s --skip disk" + tls // the test's disk may be slow or full
	for _, line := range []string{doctor + " " + file, doctor} {
		out, _ := h.command(line).Output()
		report := string(out)
		hasFile := strings.Contains(report, h.expand("examined "+file))
		if !strings.Contains(report, "\n0 errors,") || hasFile != (line != doctor || c.port != "") ||
			strings.Contains(report, "snapRetainCount limits undo") != (hasFile && c.limitsUndo) {
			h.t.Errorf("%s:\n%s", line, report)
		}
	}
	if after := warnings(); len(after) > len(before) {
		h.t.Errorf("the doctor has left warnings:\n%q\nbefore:\n%q", after, before)
	}

	if c.adminNeeds != nil {
		h.want("admin set maxClientCnxns=77", 1, c.adminNeeds...)
	} else {
		h.want("admin set maxClientCnxns=77", 0, "maxClientCnxns=77")
	}
}

// start returns the logs of the servers.
func (c stockConfig) start(h *testHost) (logs []*servertest.Log) {
	ca := certtest.NewCA(h.t)
	key := ca.Issue("zk")
	for name, file := range map[string]string{"@/ca.pem": ca.TrustStore(certtest.PEM), "@/key.pem": key.KeyStore(certtest.PEM), "@/key.p12": key.KeyStore(certtest.PKCS12)} {
		must(h.t, os.Rename(file, h.expand(name)))
	}
	h.write("@/jaas.conf", fmt.Sprintf(`Server { %s user_app="secret"; }; Client { %[1]s username="app" password="secret"; };`,
		"org.apache.zookeeper.server.auth.DigestLoginModule required"))
	switch c.file {
	case "":
		for _, pair := range strings.Fields("ZOO_DATA_DIR=@/data ZOO_DATA_LOG_DIR=@/datalog ZOO_LOG_DIR=@/logs " + c.keys) {
			h.setenv(strings.ReplaceAll(pair, "+", " "))
		}
		_, log := h.start("container")
		return append(logs, log)
	case kafkaConfig:
		h.write("@/etc/default/paddock", "PADDOCK_CONFIG='"+c.file+"'\n")
	case archiveConfig:
		h.program = h.expand("@/opt/bin/paddock")
		must(h.t, exec.Command("install", "-D", paddock().Path, h.program).Run())
	}
	h.write(filepath.Dir(c.file)+"/java.env", "SERVER_JVMFLAGS='"+c.options+"'\n")
	if c.peer {
		h.write("@/data/myid", "1")
		h.write("@/peer/myid", "2")
		h.write("@/peer/zoo.cfg", strings.Join(strings.Fields(c.keys+" dataDir=@/peer"), "\n"))
		_, log := startLogged(h.t, h.command("server @/peer/zoo.cfg --port 2182 --set admin.enableServer=false"), "level=INFO")
		logs = append(logs, log)
	}
	_, log := h.serve(c.file, c.keys+" dataDir=@/data")
	return append(logs, log)
}
