// SPDX-License-Identifier: Apache-2.0

package server_test

import (
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"paddock/internal/config"
	"paddock/internal/config/credentials"
	"paddock/internal/config/seclibs"
	"paddock/internal/security/jaas"
	"paddock/internal/server"
	"paddock/internal/sys/hostnames"
	"paddock/internal/test/certtest"
	"paddock/internal/test/kdctest"
	"paddock/internal/test/servertest"
	"paddock/zk"
)

const (
	saslEnabled  = "quorum.auth.enableSasl=true\n"
	saslLearners = saslEnabled + "quorum.auth.learnerRequireSasl=true\n"
	saslRequired = saslLearners + "quorum.auth.serverRequireSasl=true\n"
	tlsRequired  = "sslQuorum=true\n"
)

// peerJAAS writes a JAAS file and returns the line that names it.
func peerJAAS(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "jaas.conf")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return "java.security.auth.login.config=" + path + "\n"
}

func peerDigest(t *testing.T, password string) string {
	return peerJAAS(t, fmt.Sprintf(`QuorumServer { %[1]s user_peer=%[2]q; }; QuorumLearner { %[1]s username="peer" password=%[2]q; };`,
		"org.apache.zookeeper.server.auth.DigestLoginModule required", password))
}

func peerStores(trusted *certtest.CA, own *certtest.Cert) (lines string) {
	for key, value := range trusted.Keys("ssl.quorum.", own) {
		lines += key + "=" + value + "\n"
	}
	return lines
}

// idleLogin is the Kerberos login of a member, and counts the calls that would reach the KDC.
type idleLogin struct {
	seclibs.Libraries
	credentials.MemberLogin
	loads, starts, closes int
}

func (l *idleLogin) Start() { l.starts++ }
func (l *idleLogin) Close() { l.closes++ }

func (l *idleLogin) LoginAsMember(*config.Config, jaas.Entry, hostnames.Resolver, *slog.Logger) (credentials.MemberLogin, error) {
	l.loads++
	return l, nil
}

func TestLoadingCredentialsAsksNoKDC(t *testing.T) {
	keys := saslRequired + peerJAAS(t, `QuorumServer { a required user_peer="x"; }; QuorumLearner { a.Krb5LoginModule required; };`)
	e := servertest.NewEnsemble(t, "ppp", servertest.Options{})
	e.Extra = keys
	cfg, err := config.Load(config.Source{File: e.Server(1).ConfigFile()})
	if err != nil {
		t.Fatal(err)
	}
	login := new(idleLogin)
	loaded, refusals := credentials.Load(cfg, login, slog.New(slog.DiscardHandler))
	loaded.Close()
	if len(refusals) > 0 || *login != (idleLogin{loads: 1, closes: 1}) {
		t.Errorf("got %+v, %v", *login, refusals)
	}
}

// restartWith starts a server with a new zoo.cfg that has these lines after Extra.
func (c *cluster) restartWith(sid int, lines string) {
	c.t.Helper()
	c.Stop(sid)
	c.must(os.Remove(c.Server(sid).ConfigFile()))
	defer func(extra string) { c.Extra = extra }(c.Extra)
	c.Extra += "\n" + lines
	c.Start(sid)
}

// keepsOut checks that server 1 refuses a server for a reason, and that the server does not serve.
func (c *cluster) keepsOut(sid int, why string) {
	c.t.Helper()
	c.await("a refusal with "+why, func() bool { return len(c.Server(1).Log.Lines("election port is refused", why)) > 0 })
	if h := c.Server(sid).Local().Health(); h.Serving || len(c.Server(1).Log.Lines(`msg="election connection"`, fmt.Sprint("sid=", sid))) > 0 {
		c.t.Fatalf("%s: server %d takes part: %+v", why, sid, h)
	}
}

// The switches of docs/security/quorum-security.md lose no write, and end with the old settings refused.
func TestRollingSwitch(t *testing.T) {
	ca := certtest.NewCA(t)
	for _, tc := range []struct {
		name, files, refusal string
		steps                []string
	}{
		{"TLS", peerStores(ca, ca.Issue("peer")), "does not speak TLS",
			[]string{"portUnification=true", tlsRequired + "portUnification=true", tlsRequired}},
		{"SASL", peerDigest(t, "right"), "does not begin SASL", []string{saslEnabled, saslLearners, saslRequired}},
	} {
		runToday(t, tc.name, func(t *testing.T) {
			c := newCluster(t, "ppp", "maxSessionTimeout=60000")
			c.slowDisks()
			c.Start()
			c.Leader()
			load := c.startWriters(3)
			for _, step := range tc.steps {
				for sid := 1; sid <= 3; sid++ {
					c.restartWith(sid, tc.files+step)
					c.Leader()
					load.more(fmt.Sprintf("after server %d got %q", sid, step))
				}
			}
			load.finish()
			if n := len(c.Server(1).Log.Lines("can still join")); n != 2 {
				t.Errorf("%d warnings, want one for each step but the last", n)
			}
			c.Members = append(c.Members, c.Add('o'))
			c.Start(4)
			c.keepsOut(4, tc.refusal)
		})
	}
}

// CVE-2018-8012: any endpoint could join a quorum.
// CVE-2026-59969: with the default fips-mode, a certificate for another host was accepted.
func TestAServerMustProveItself(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		ca := certtest.NewCA(t)
		goodTLS, goodSASL := tlsRequired+peerStores(ca, ca.Issue("peer")), saslRequired+peerDigest(t, "right-password")
		c := newCluster(t, "ppp", "")
		c.restartWith(1, goodTLS+goodSASL)
		c.restartWith(2, goodTLS+goodSASL)
		c.Leader()
		for why, lines := range map[string]string{
			"does not speak TLS":  goodSASL,
			"unknown authority":   goodSASL + tlsRequired + peerStores(ca, certtest.NewCA(t).Issue("peer")),
			"other.invalid":       goodSASL + tlsRequired + peerStores(ca, ca.Issue("other.invalid", certtest.Hosts("other.invalid"))),
			"does not begin SASL": goodTLS,
			"SASL: ":              goodTLS + saslRequired + peerDigest(t, "wrong-password"),
		} {
			c.restartWith(3, lines)
			c.keepsOut(3, why)
		}
		servertest.Await(t, "the server's own warning of its host", func() bool {
			return c.Server(3).Log.Lines("the TLS handshake self-test failed", "other.invalid") != nil
		})
		c.restartWith(3, goodTLS+goodSASL)
		c.Leader()
		if n := c.Server(1).Local().Pipe().Counts().AuthFailed.Load(); n < 5 {
			t.Errorf("%d failures are counted, want at least 5", n)
		}
		for _, s := range c.Servers {
			if lines := s.Log.Lines("-password"); lines != nil {
				t.Errorf("server %d logs a password: %s", s.ID, lines)
			}
		}
	})
}

// An observer gets a snapshot and sends writes through a follower, under TLS and SASL.
func TestSecuredObserverMaster(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		ca := certtest.NewCA(t)
		own := ca.Issue("peer", certtest.Hosts("127.0.0.1", "127.0.0.2", "127.0.0.3"))
		c := newSpread(t, "ppo", tlsRequired+peerStores(ca, own)+saslRequired+peerDigest(t, "right")+"forceSnapshotSync=true")
		c.Start(1, 2)
		c.Leader()
		paths := c.fill(c.connect(1), "a", 20)
		c.Start(3)
		if lead := c.Leader(); c.master(3) != 3-lead {
			t.Errorf("%d leads, and the observer learns from %d", lead, c.master(3))
		}
		c.create(c.connect(3), "/through")
		c.has(3, append(paths, "/through")...)
		c.agree()
	})
}

func TestQuorumCertificateIsReloaded(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		ca := certtest.NewCA(t)
		c := newCluster(t, "pp", tlsRequired+"sslQuorumReloadCertFiles=true\n"+
			peerStores(ca, ca.Issue("peer", certtest.Expires(time.Now().Add(time.Hour)))))
		c.Start()
		c.Leader()
		secondsLeft := func() (n int) {
			_, rest, _ := strings.Cut(c.ask(1, "mntr"), "paddock_quorum_certificate_seconds_left")
			fmt.Sscan(rest, &n)
			return n
		}
		if n := secondsLeft(); n <= 0 || n > 3600 {
			t.Fatalf("%d seconds left of an hour", n)
		}
		epoch := c.Server(1).Local().Health().Epoch
		c.must(os.Rename(ca.Issue("peer").KeyStore(certtest.PEM), c.load(1).QuorumTLS.KeyStore.Location))
		time.Sleep(reloadTime)
		if n := secondsLeft(); n <= 3600 {
			t.Errorf("%d seconds left of the new certificate", n)
		}
		c.create(c.connect(), "/a")
		if now := c.Server(1).Local().Health().Epoch; now != epoch {
			t.Errorf("the epoch went from %d to %d", epoch, now)
		}
	})
}

func TestQuorumSecurityMistakesEndTheStart(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		missing := filepath.Join(t.TempDir(), "missing.conf")
		for _, tc := range []struct{ lines, want string }{
			{tlsRequired, "ssl.quorum.keyStore.location"},
			{"portUnification=true", "ssl.quorum.keyStore.location"},
			{saslEnabled, "set java.security.auth.login.config"},
			{saslEnabled + "java.security.auth.login.config=" + missing, missing},
			{saslEnabled + peerDigest(t, "x") + "quorum.auth.server.saslLoginContext=Leader", "no section Leader"},
			{saslEnabled + peerDigest(t, "x") + "quorum.auth.learner.saslLoginContext=Learner", "no section Learner"},
			{saslEnabled + peerDigest(t, "x") + "quorum.auth.server.saslLoginContext=QuorumLearner", "user_NAME"},
			{saslEnabled + peerDigest(t, "x") + "quorum.auth.learner.saslLoginContext=QuorumServer", "username and password"},
		} {
			err := newCluster(t, "ppp", tc.lines).Server(1).Start()
			if err == nil || !strings.Contains(err.Error(), tc.want) || server.ExitStatus(err) != 1 {
				t.Errorf("%q: %v; want %q and status 1", tc.lines, err, tc.want)
			}
		}
	})
}

func peerKerberos(kdc *kdctest.KDC) string {
	return saslRequired + "quorum.auth.kerberos.servicePrincipal=zk/_HOST\njava.security.krb5.conf=" + kdc.Conf + "\n"
}

// CVE-2023-44981: a principal without a host passed the check against the server lines.
func TestKerberosBetweenServers(t *testing.T) {
	kdc := kdctest.Start(t)
	c := newSpread(t, "ppp", peerKerberos(kdc)+"reconfigEnabled=true\nskipACL=yes")
	start := func(sid int, dials string) {
		c.restartWith(sid, peerJAAS(t, kdc.Section("QuorumServer", fmt.Sprint("zk/127.0.0.", sid))+kdc.Section("QuorumLearner", dials)))
	}
	start(1, "zk/127.0.0.1")
	start(2, "learner/127.0.0.2")
	c.Leader()
	c.create(c.connect(1), "/a")
	for _, principal := range []string{"eve", "127.0.0.3", "zk/other.invalid", "zk/127.0.0.3/more"} {
		start(3, principal)
		c.keepsOut(3, "principal "+principal+"@")
	}
	start(3, "zk/127.0.0.3")
	c.Leader()
	c.has(3, "/a")

	line := strings.Replace(c.Add('p'), "127.0.0.1", "127.0.0.4", 1)
	c.Members = append(c.Members, line)
	start(4, "zk/127.0.0.4")
	c.keepsOut(4, "principal zk/127.0.0.4@")
	c.change(zk.Reconfiguration{Joining: []string{line + ";" + c.Server(4).Addr()}},
		func(text string) bool { return strings.Contains(text, "server.4") })
	c.Leader()
	c.has(4, "/a")
}

// Each line has 127.0.0.2N and then 127.0.0.1N. The KDC knows only the host that counts.
func TestKerberosHostOfSeveralAddresses(t *testing.T) {
	for reconfig, prefix := range map[string]string{"reconfigEnabled=false": "zk/127.0.0.1", "reconfigEnabled=true": "zk/127.0.0.2"} {
		t.Run(reconfig, func(t *testing.T) {
			kdc := kdctest.Start(t)
			c := newSpread(t, "ppp", peerKerberos(kdc)+"multiAddress.enabled=true\n"+reconfig)
			address := regexp.MustCompile(`=127\.0\.0\.(\d:\d+:\d+)`)
			for i, line := range c.Members {
				c.Members[i] = address.ReplaceAllString(line, "=127.0.0.2$1|127.0.0.1$1")
			}
			for sid := 1; sid <= 3; sid++ {
				own := fmt.Sprint(prefix, sid)
				sections := kdc.Section("QuorumServer", own) + kdc.Section("QuorumLearner", own)
				c.restartWith(sid, peerJAAS(t, strings.ReplaceAll(sections, own, "zk/_HOST")))
			}
			first := c.Leader()
			c.Stop(first) // the others have now seen its sorted lines
			c.create(c.connect(c.Leader()), "/a")
			c.Start(first)
			c.Leader()
			c.has(first, "/a")
		})
	}
}

// The server lines have 127.0.0.1, and the principals its name.
func TestKerberosCanonicalHosts(t *testing.T) {
	kdc := kdctest.Start(t)
	sections := kdc.Section("QuorumServer", "zk/localhost") + kdc.Section("QuorumLearner", "zk/localhost")
	c := newCluster(t, "pp", peerKerberos(kdc)+"kerberos.canonicalizeHostNames=true\n"+
		peerJAAS(t, strings.ReplaceAll(sections, "zk/localhost", "zk/_HOST")))
	c.Start()
	c.Leader()
	c.create(c.connect(1), "/a")
	c.has(2, "/a")
}

// As in Apache's guide, each server has a certificate that signs itself, and keytool's 90 days are over.
func TestPinnedCertificatesAfterTheirEnd(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		pinned := certtest.NewCA(t, certtest.Hosts("127.0.0.1"), endsIn(-10))
		key, chain := pinned.Pair()
		c := newCluster(t, "pp", "")
		for id := range 2 {
			c.restartWith(1+id, tlsRequired+"ssl.quorum.keyStore.location="+filepath.ToSlash(key)+
				"\nssl.quorum.keyStore.certificatePath="+filepath.ToSlash(chain)+"\nssl.quorum.trustStore.location="+filepath.ToSlash(chain)+"\n")
		}
		c.Leader()
		if lines := c.Server(1).Log.Lines("level=WARN", "has expired"); len(lines) != 1 {
			t.Errorf("want one warning, got %q", lines)
		}
	})
}
