// SPDX-License-Identifier: Apache-2.0

package secure

import (
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"syscall"
	"testing"

	"paddock/internal/test/certtest"
	"paddock/internal/test/servertest"
	"paddock/internal/test/servertest/process"
	"paddock/internal/test/testport"
	"paddock/zk"
)

// Many installations name Kafka's login module in ZooKeeper's sections. Both modules only carry
// their options, so the brokers use one each.
const (
	zookeeperModule = "org.apache.zookeeper.server.auth.DigestLoginModule"
	kafkaModule     = "org.apache.kafka.common.security.plain.PlainLoginModule"

	kafkaUsers = `Server {
	` + zookeeperModule + ` required
	user_super="admin-secret"
	user_kafka="kafka-secret";
};`
	brokerJAAS = `KafkaServer {
	` + kafkaModule + ` required
	username="admin"
	password="admin-secret"
	user_admin="admin-secret";
};

Client {
	%s required
	username="kafka"
	password="kafka-secret";
};`
)

// TestKafka runs two brokers with DIGEST-MD5 and ACLs, one of them over TLS. The first starts on
// Apache's server, and the server under test takes over its files. Then the controller stops.
func TestKafka(t *testing.T) {
	needSuite(t)
	ca := certtest.NewCA(t)
	settings := saslOffered.with(stores(ca, ca.Issue("server"), certtest.JKS)).with(properties{"ssl.clientAuth": "none"})
	s, secure := startTLS(t, reference, settings, jaasFlag(t, kafkaUsers))
	first := startBroker(t, 1, zookeeperModule, properties{
		"zookeeper.connect":                 secure,
		"zookeeper.ssl.client.enable":       "true",
		"zookeeper.clientCnxnSocket":        nettySocket,
		"zookeeper.ssl.protocol":            "TLSv1.3",
		"zookeeper.ssl.truststore.location": settings["ssl.trustStore.location"],
		"zookeeper.ssl.truststore.password": settings["ssl.trustStore.password"],
	})

	s.Kill()
	s.Command = command(sut)
	must(t, s.Start())
	second := startBroker(t, 2, kafkaModule, properties{"zookeeper.connect": s.Addr()})
	expect(t, "one", java("KAFKA_CLASSPATH", "Topic", second.addr, "orders", "one")...)
	anonymous, err := connect(t, s.Addr())
	must(t, err)
	awaitCluster(t, anonymous, 1, 1, 2)

	first.Stop(t, syscall.SIGTERM)
	awaitCluster(t, anonymous, 2, 2)
	expect(t, "one two", java("KAFKA_CLASSPATH", "Topic", second.addr, "orders", "two")...)

	for _, path := range []string{"/controller", "/brokers/ids/2", "/brokers/topics/orders", partitionState} {
		if got := owners(t, anonymous, path); got != "sasl:kafka" {
			t.Errorf("%s belongs to %q", path, got)
		}
		if _, err := anonymous.Set(t.Context(), path, nil, zk.AnyVersion); !errors.Is(err, zk.ErrNoAuth) {
			t.Errorf("an anonymous write to %s: %v", path, err)
		}
	}
}

type broker struct {
	*process.Process
	addr string
}

// startBroker starts a broker and waits until it serves.
func startBroker(t *testing.T, id int, loginModule string, more properties) broker {
	t.Helper()
	addr := fmt.Sprint("127.0.0.1:", testport.Free(t))
	settings := more.with(properties{
		"broker.id":                            fmt.Sprint(id),
		"listeners":                            fmt.Sprintf("PLAINTEXT://%s,SASL_PLAINTEXT://127.0.0.1:%d", addr, testport.Free(t)),
		"security.inter.broker.protocol":       "SASL_PLAINTEXT",
		"sasl.enabled.mechanisms":              "PLAIN",
		"sasl.mechanism.inter.broker.protocol": "PLAIN",
		"log.dirs":                             t.TempDir(),
		"log.cleaner.enable":                   "false",
		"default.replication.factor":           "2",
		"zookeeper.set.acl":                    "true",
		"zookeeper.session.timeout.ms":         "40000",
	})
	args := java("KAFKA_CLASSPATH", jaasFlag(t, fmt.Sprintf(brokerJAAS, loginModule)),
		"kafka.Kafka", file(t, "server.properties", settings.lines("")))
	var log servertest.Log
	cmd := exec.Command(args[0], args[1:]...)
	cmd.Stdout, cmd.Stderr = &log, &log
	p, err := process.Start(cmd)
	must(t, err)
	t.Cleanup(func() {
		p.Kill()
		if t.Failed() {
			t.Logf("end of the log of broker %d:\n%s", id, log.Tail(60))
		}
	})
	log.Await(t, "Connecting to zookeeper")
	log.Await(t, fmt.Sprintf("[KafkaServer id=%d] started", id))
	return broker{p, addr}
}

const partitionState = "/brokers/topics/orders/partitions/0/state"

// awaitCluster waits until the znodes name the controller and the topic's replicas in sync.
func awaitCluster(t *testing.T, c *zk.Client, controller int, inSync ...int) {
	t.Helper()
	servertest.Await(t, fmt.Sprintf("broker %d controls, and %v are in sync", controller, inSync), func() bool {
		var state struct {
			BrokerID int
			ISR      []int
		}
		for _, path := range []string{"/controller", partitionState} {
			data, _, err := c.Get(t.Context(), path)
			if errors.Is(err, zk.ErrNoNode) {
				return false
			}
			must(t, err)
			must(t, json.Unmarshal(data, &state))
		}
		slices.Sort(state.ISR)
		return state.BrokerID == controller && slices.Equal(state.ISR, inSync)
	})
}
