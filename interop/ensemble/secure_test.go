// SPDX-License-Identifier: Apache-2.0

//go:build unix

package ensemble

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"paddock/internal/test/certtest"
	"paddock/internal/test/kdctest"
)

// What Apache's server logs when a peer has connected with TLS, and with SASL.
const (
	acceptedTLS  = "Accepted TLS connection from"
	acceptedSASL = "Successfully completed the authentication using SASL. learner addr"
)

// TestSwitchToTLS takes a mixed ensemble from plain links to TLS in three rolling restarts.
func TestSwitchToTLS(t *testing.T) {
	rollingSwitch(t, (*cluster).issueCertificates, acceptedTLS,
		"portUnification=true", "sslQuorum=true", "portUnification=false")
}

// TestSwitchToSASL makes a mixed ensemble require DIGEST-MD5 in three rolling restarts.
func TestSwitchToSASL(t *testing.T) {
	rollingSwitch(t, (*cluster).issuePasswords, acceptedSASL, saslSteps...)
}

var saslSteps = []string{"quorum.auth.enableSasl=true", "quorum.auth.learnerRequireSasl=true", "quorum.auth.serverRequireSasl=true"}

// securedLinks is the configuration after both switches.
var securedLinks = "sslQuorum=true\n" + strings.Join(saslSteps, "\n") + "\n"

// rollingSwitch restarts every server for each step, under load. The server in the middle both dials
// and accepts an election connection with the other kind.
func rollingSwitch(t *testing.T, prepare func(*cluster), proof string, steps ...string) {
	kinds := []string{"PAP"}
	if !testing.Short() {
		kinds = append(kinds, "APA")
	}
	for _, k := range kinds {
		t.Run(k, func(t *testing.T) {
			// Apache's server often cannot load a snapshot that it took under this load (see mend).
			c := newCluster(t, k, "snapCount=1000000\n")
			cr := c.startUnderLoad()
			prepare(c)
			for _, step := range steps {
				for _, s := range c.leaderLast() {
					s.configure(step)
					cr.restart(s, s.kind)
				}
			}
			cr.leadWithBothKinds()
			cr.verify()
			cr.close()
			c.apacheLogged(proof)
		})
	}
}

// TestSecuredMigration replaces Apache's servers one by one in an ensemble that requires TLS and
// Kerberos on its links, and then rolls back. No file changes.
func TestSecuredMigration(t *testing.T) {
	t.Setenv("ENSEMBLE_NETNS", "") // the servers must share the KDC's loopback interface
	c := newCluster(t, "AAA", securedLinks)
	c.issueCertificates()
	c.issueKeytabs(kdctest.Start(t))
	cr := c.startUnderLoad()
	cr.restart(c.at(2), paddock)
	cr.leadWithBothKinds()
	cr.restart(c.at(1), paddock)
	cr.restart(c.at(3), paddock)
	cr.more(300)
	for _, s := range c.leaderLast() {
		cr.restart(s, apache)
	}
	cr.more(300)
	cr.verify()
	cr.close()
	c.apacheLogged(acceptedTLS)
	c.apacheLogged("authenticationID=zookeeper/" + c.lab.addr(2))
}

func (c *cluster) startUnderLoad() *crew {
	c.t.Helper()
	c.flags += " -Dzookeeper.commitLogCount=50000"
	c.startAll()
	cr := newCrew(c, 3)
	cr.start()
	cr.more(100)
	return cr
}

// restart stops a server and starts it as the given kind. The others must serve meanwhile.
func (cr *crew) restart(s *server, k kind) {
	cr.c.t.Helper()
	s.end(syscall.SIGTERM)
	cr.more(20)
	s.start(k)
	cr.c.await()
	cr.more(50)
}

// leadWithBothKinds kills leaders until one of the other kind has taken writes. The load pauses for
// each election, so that the highest id wins.
func (cr *crew) leadWithBothKinds() {
	c := cr.c
	c.t.Helper()
	first := c.awaitLeader().kind
	for range 10 {
		cr.verify()
		old := c.awaitLeader()
		old.kill()
		next := c.awaitLeader()
		old.start(old.kind)
		c.await()
		cr.start()
		cr.more(300) // enough for digests to compare
		if next.kind != first {
			return
		}
	}
	c.t.Fatalf("only %v wins elections", first)
}

// configure appends lines to zoo.cfg. They override earlier ones at the next start.
func (s *server) configure(lines ...string) {
	s.c.t.Helper()
	old, err := os.ReadFile(filepath.Join(s.dir, "zoo.cfg"))
	must(s.c.t, err)
	s.writeFile("zoo.cfg", string(old)+strings.Join(lines, "\n")+"\n")
}

// writeFile writes a file in the server's working directory.
func (s *server) writeFile(name, text string) {
	s.c.t.Helper()
	must(s.c.t, os.WriteFile(filepath.Join(s.dir, name), []byte(text), 0o600))
}

// issueCertificates gives each server its stores. Apache's server verifies host names only outside FIPS mode.
func (c *cluster) issueCertificates() {
	ca := certtest.NewCA(c.t)
	for _, s := range c.servers {
		// Without namespaces, connections come from 127.0.0.1.
		own := ca.Issue(fmt.Sprint("server", s.id), certtest.Hosts(c.lab.addr(s.id), "127.0.0.1"))
		s.configure("fips-mode=false",
			"ssl.quorum.keyStore.location="+own.KeyStore(certtest.PKCS12), "ssl.quorum.keyStore.password="+certtest.Password,
			"ssl.quorum.trustStore.location="+ca.TrustStore(certtest.JKS), "ssl.quorum.trustStore.password="+certtest.Password)
	}
}

const jaasFlag = " -Djava.security.auth.login.config=jaas.conf"

// issuePasswords gives each server a JAAS file for DIGEST-MD5, which Apache's server refuses in FIPS mode.
func (c *cluster) issuePasswords() {
	c.flags += jaasFlag
	for _, s := range c.servers {
		s.configure("fips-mode=false")
		s.writeFile("jaas.conf", `
QuorumServer { org.apache.zookeeper.server.auth.DigestLoginModule required user_peer="peer-secret"; };
QuorumLearner { org.apache.zookeeper.server.auth.DigestLoginModule required username="peer" password="peer-secret"; };`)
	}
}

// issueKeytabs gives each server a principal of its own. A hosts file keeps Java from asking DNS about it.
func (c *cluster) issueKeytabs(kdc *kdctest.KDC) {
	c.flags += jaasFlag + " -Djdk.net.hosts.file=hosts -Djava.security.krb5.conf=" + kdc.Conf
	for _, s := range c.servers {
		principal := "zookeeper/" + c.lab.addr(s.id)
		s.configure("quorum.auth.kerberos.servicePrincipal=zookeeper/_HOST")
		s.writeFile("jaas.conf", kdc.Section("QuorumServer", principal)+kdc.Section("QuorumLearner", principal))
		s.writeFile("hosts", "127.0.0.1 localhost\n")
	}
}

// apacheLogged checks that one of Apache's servers has logged the text, so the settings had an effect.
func (c *cluster) apacheLogged(text string) {
	c.t.Helper()
	for _, s := range c.servers {
		name := program{apache, s.release}.String() + ".log"
		if log, _ := os.ReadFile(filepath.Join(s.dir, name)); strings.Contains(string(log), text) {
			return
		}
	}
	c.t.Errorf("none of Apache's servers has logged %q", text)
}
