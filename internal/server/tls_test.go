// SPDX-License-Identifier: Apache-2.0

package server_test

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"paddock/internal/config/seclibs"
	"paddock/internal/server"
	"paddock/internal/test/certtest"
	"paddock/internal/test/servertest"
	"paddock/proto"
	"paddock/zk"
)

// tlsOptions returns a server with a TLS port, and further settings as key=value.
func tlsOptions(t *testing.T, ca *certtest.CA, own *certtest.Cert, settings ...string) servertest.Options {
	all := ca.Keys("ssl.", own)
	all["secureClientPort"], all["secureClientPortAddress"] = strconv.Itoa(freePort(t)), "127.0.0.1"
	for _, s := range settings {
		key, value, _ := strings.Cut(s, "=")
		all[key] = value
	}
	return servertest.Options{Settings: all, Hooks: server.Options{Security: seclibs.Libraries{}}}
}

func certified(ca *certtest.CA, name string) zk.Option {
	return zk.WithTLS(ca.Client(ca.Issue(name, certtest.Hosts(name+".example"))))
}

// tlsWord is like wordOn, over a new connection with TLS.
func tlsWord(t *testing.T, config *tls.Config, addr, word string) string {
	config = config.Clone()
	if config.ServerName == "" {
		config.ServerName, _, _ = net.SplitHostPort(addr)
	}
	return wordOn(tls.Client(mustDial(t, addr), config), word)
}

var bySAN = []string{"ssl.x509.clientCertIdType=SAN", "ssl.x509.clientCertIdSanMatchType=2",
	"ssl.x509.clientCertIdSanMatchRegex=example$", "ssl.x509.clientCertIdSanExtractRegex=(.*)[.]",
	"ssl.x509.clientCertIdSanExtractMatcherGroupIndex=1"}

func TestX509Identities(t *testing.T) {
	ca := certtest.NewCA(t)
	for _, tc := range []struct {
		name, setting string
		own           *certtest.Cert
		want          string
	}{
		{"need", "ssl.clientAuth=need", ca.Issue("app"), "x509:CN=app"},
		{"need, without", "ssl.clientAuth=need", nil, "refused"},
		{"want", "ssl.clientAuth=want", ca.Issue("app"), "x509:CN=app"},
		{"want, without", "ssl.clientAuth=want", nil, ""},
		{"want, of another authority", "ssl.clientAuth=want", certtest.NewCA(t).Issue("app"), "refused"},
		{"none", "ssl.clientAuth=none", ca.Issue("app"), ""},
		{"TLS 1.2", "ssl.protocol=TLSv1.2", ca.Issue("app"), "x509:CN=app"},
		{"its host", "ssl.clientHostnameVerification=true", ca.Issue("app"), "x509:CN=app"},
		{"another host", "ssl.clientHostnameVerification=true", ca.Issue("app", certtest.Hosts("app.example")), "refused"},
		{"super user", "X509AuthenticationProvider.superUser=CN=app", ca.Issue("app"), "super: x509:CN=app"},
	} {
		runToday(t, tc.name, func(t *testing.T) {
			s := servertest.Start(t, tlsOptions(t, ca, ca.Issue("server"), tc.setting))
			config, got := ca.Client(tc.own), "refused"
			config.ClientSessionCache = tls.NewLRUClientSessionCache(1) // the second connection resumes
			if tlsWord(t, config, s.SecureAddr(), "ruok") == "imok" {
				got = loginResult(t, s.SecureAddr(), zk.WithTLS(config))
			} else if tc.own != nil {
				servertest.Await(t, "the failure is counted", func() bool { return authFailures(s) == 1 })
			}
			if got != tc.want {
				t.Errorf("%q, want %q", got, tc.want)
			}
		})
	}
}

func TestX509ACLs(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		ca := certtest.NewCA(t)
		for prefix, settings := range map[string][]string{"CN=": nil, "": bySAN} {
			s := servertest.Start(t, tlsOptions(t, ca, ca.Issue("server"),
				append(settings, "X509AuthenticationProvider.superUser="+prefix+"admin")...))
			plain := mustLogin(t, s.Addr())
			if _, err := plain.Create(t.Context(), "/a", nil, []zk.ACL{{Perms: proto.PermRead, Scheme: "x509", ID: prefix + "app"}}, 0); err != nil {
				t.Fatal(err)
			}
			if _, _, err := plain.Get(t.Context(), "/a"); !errors.Is(err, zk.ErrNoAuth) {
				t.Errorf("without TLS: %v", err)
			}
			for name, want := range map[string]error{"app": nil, "admin": nil, "other": zk.ErrNoAuth} {
				if _, _, err := mustLogin(t, s.SecureAddr(), certified(ca, name)).Get(t.Context(), "/a"); !errors.Is(err, want) {
					t.Errorf("%s%s: %v, want %v", prefix, name, err, want)
				}
			}
		}
	})
}

// One port takes both kinds of client, and only a certificate satisfies the enforced scheme.
func TestX509EnforcedOnAUnifiedPort(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		ca := certtest.NewCA(t)
		s := servertest.Start(t, tlsOptions(t, ca, ca.Issue("server"), "secureClientPort=", "secureClientPortAddress=",
			"client.portUnification=true", "ssl.clientAuth=want", "enforce.auth.enabled=true", "enforce.auth.schemes=x509"))
		if got := loginResult(t, s.Addr(), certified(ca, "app")); got != "x509:CN=app" {
			t.Errorf("with a certificate: %q", got)
		}
		for name, opts := range map[string][]zk.Option{"plain": nil, "no certificate": {zk.WithTLS(ca.Client(nil))}} {
			if _, _, err := mustLogin(t, s.Addr(), opts...).Get(t.Context(), "/"); !errors.Is(err, proto.ErrSessionClosedSASL) {
				t.Errorf("%s: %v", name, err)
			}
		}
	})
}

func TestWordsAboutTLS(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		ca := certtest.NewCA(t)
		s := servertest.Start(t, tlsOptions(t, ca, ca.Issue("server"), "ssl.clientAuth=none"))
		mustLogin(t, s.SecureAddr(), certified(ca, "app"))
		if text := wordOn(mustDial(t, s.Addr()), "cons"); text == "" || strings.Contains(text, "sid=") {
			t.Errorf("cons on the plain port: %q", text)
		}
		for word, want := range map[string]string{
			"cons": "sid=",
			"conf": fmt.Sprintf("clientPort=%d\nsecureClientPort=%s\n", s.Port(), s.Settings["secureClientPort"]),
			"mntr": "zk_non_mtls_local_conn_count\t1\nzk_non_mtls_remote_conn_count\t0\n",
		} {
			if text := tlsWord(t, ca.Client(nil), s.SecureAddr(), word); !strings.Contains(text, want) {
				t.Errorf("%s lacks %q:\n%s", word, want, text)
			}
		}
		servertest.Await(t, "srvr counts both ports", func() bool { return strings.Contains(wordOn(mustDial(t, s.Addr()), "srvr"), "Connections: 2\n") })
	})
}

// daysLeft returns the metric of the client or quorum certificate in whole days.
func daysLeft(mntr, kind string) (days int) {
	_, value, _ := strings.Cut(mntr, "zk_paddock_"+kind+"_certificate_seconds_left\t")
	fmt.Sscan(value, &days)
	return days / (24 * 3600)
}

func endsIn(days time.Duration) certtest.Option {
	return certtest.Expires(time.Now().Add((24*days + 12) * time.Hour))
}

// reloadTime is enough for a server to see a new file at two polls, one second apart.
const reloadTime = 3 * time.Second

func TestClientPortRenewsItsCertificate(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		ca := certtest.NewCA(t)
		s := servertest.Start(t, tlsOptions(t, ca, ca.Issue("old", endsIn(10)), "client.certReload=true"))
		store := s.Settings["ssl.keyStore.location"]
		if days := daysLeft(wordOn(mustDial(t, s.Addr()), "mntr"), "client"); days != 10 || len(s.Log.Lines("level=WARN", store)) != 1 {
			t.Errorf("%d days are left, want 10 and a warning", days)
		}
		client := mustLogin(t, s.SecureAddr(), certified(ca, "app"))
		if err := os.Rename(ca.Keys("", ca.Issue("new", endsIn(90)))["keyStore.location"], store); err != nil {
			t.Fatal(err)
		}
		config, shown := ca.Client(ca.Issue("probe")), ""
		config.VerifyConnection = func(cs tls.ConnectionState) error { shown = cs.PeerCertificates[0].Subject.CommonName; return nil }
		time.Sleep(reloadTime)
		days := daysLeft(tlsWord(t, config, s.SecureAddr(), "mntr"), "client")
		if days != 90 || shown != "new" {
			t.Errorf("the server shows the certificate %q, and %d days are left", shown, days)
		}
		_, _, err := client.Get(t.Context(), "/")
		if n := s.Local().Pipe().Counts().Connections.Load(); err != nil || n != 1 {
			t.Errorf("the earlier client: %v, after %d connections", err, n)
		}
	})
}

func TestTLSEndsTheStart(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		ca := certtest.NewCA(t)
		own := ca.Issue("server")
		expired := ca.Issue("server", certtest.Expires(time.Now().Add(-time.Minute))).KeyStore(certtest.JKS)
		for _, tc := range []struct{ store, password, why string }{
			{expired, certtest.Password, "expired"},
			{own.KeyStore(certtest.JKS), "mistaken", "password"},
			{own.TrustStore(certtest.JKS), certtest.Password, "private key"},
		} {
			err := servertest.New(t, tlsOptions(t, ca, own, "ssl.keyStore.location="+tc.store, "ssl.keyStore.password="+tc.password)).Start()
			if err == nil || !strings.Contains(err.Error(), tc.store) || !strings.Contains(err.Error(), tc.why) {
				t.Errorf("%v, want the file and %q", err, tc.why)
			}
		}
		err := servertest.New(t, tlsOptions(t, ca, own, "ssl.authProvider=own", "authProvider.own=com.example.Own")).Start()
		if err == nil || !strings.Contains(err.Error(), "ssl.authProvider=own") {
			t.Errorf("a Java provider: %v", err)
		}
	})
}

// A port that cannot speak TLS stays closed, and plain clients are still served.
func TestUnusableTLSPort(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		ca := certtest.NewCA(t)
		for _, setting := range []string{"ssl.keyStore.location=", "ssl.ciphersuites=TLS_AES_128_GCM_SHA256"} {
			s := servertest.Start(t, tlsOptions(t, ca, ca.Issue("server"), setting, "ssl.protocol=TLSv1.2", "client.portUnification=true"))
			mustLogin(t, s.Addr())
			if addr := s.Local().SecureClientAddr(); addr != nil {
				t.Errorf("%s: the server listens on %v", setting, addr)
			}
		}
	})
}

// This test uses a real socket and a real disk, for the wiring of TLS.
func TestOnlyTheTLSPort(t *testing.T) {
	ca := certtest.NewCA(t)
	opt := tlsOptions(t, ca, ca.Issue("server"), "clientPort=0")
	opt.DataDir = t.TempDir()
	s, err := servertest.Open(opt)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	addr := s.SecureClientAddr().String()
	mustLogin(t, addr, certified(ca, "app"))
	if text := tlsWord(t, ca.Client(ca.Issue("app")), addr, "conf"); s.ClientAddr() != nil || !strings.HasPrefix(text, "clientPort=-1\n") {
		t.Errorf("plain port %v, conf:\n%s", s.ClientAddr(), text)
	}
}

// The members' lines have the TLS ports.
func TestTLSPortsOfAnEnsemble(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		ca := certtest.NewCA(t)
		stores := peerStores(ca, ca.Issue("server", endsIn(90)))
		c := newCluster(t, "ppp", stores+strings.ReplaceAll(stores, "ssl.quorum.", "ssl.")+"sslQuorum=true\nreconfigEnabled=true\n"+
			"X509AuthenticationProvider.superUser=CN=admin\nnetty.server.earlyDropSecureConnectionHandshakes=true")
		for i := range c.Members {
			c.Members[i] += fmt.Sprintf(";;127.0.0.1:%d", freePort(t))
		}
		addr := func(sid int) string { return c.Server(sid).Local().SecureClientAddr().String() }
		probe := ca.Client(ca.Issue("probe"))
		c.Start(1)
		if tlsWord(t, probe, addr(1), "ruok") != "" {
			t.Error("a handshake without a leader")
		}
		c.Start(2, 3)
		followers := others(c.Leader())
		if text := tlsWord(t, probe, addr(1), "mntr"); daysLeft(text, "quorum") != 90 || !strings.Contains(text, "without_zk_server_running\t1\n") {
			t.Error(text)
		}

		// Only a super user may reconfigure, so the identity must reach the leader.
		admin, sid := mustLogin(t, addr(followers[0]), certified(ca, "admin")), followers[1]
		line, _, _ := strings.Cut(c.Members[sid-1], ";")
		_, _, err := admin.Reconfig(t.Context(), zk.Reconfiguration{Joining: []string{line + ";" + addr(sid)}, Version: -1})
		if !errors.Is(err, zk.ErrBadArguments) {
			t.Errorf("a line with one semicolon: %v", err)
		}
		moved := fmt.Sprintf("127.0.0.1:%d", freePort(t))
		text, _, err := admin.Reconfig(t.Context(), zk.Reconfiguration{Joining: []string{line + ";;" + moved}, Version: -1})
		c.must(err)
		c.with(moved, func(has string) bool { return has == string(text) })
		c.await("the TLS port at its new address", func() bool { return addr(sid) == moved })
		c.Stop(sid)
		c.Start(sid)
		c.Leader()
		mustLogin(t, moved, certified(ca, "app"))
	})
}
