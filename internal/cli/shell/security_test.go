// SPDX-License-Identifier: Apache-2.0

package shell

import (
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"paddock/internal/test/certtest"
	"paddock/internal/test/kdctest"
	"paddock/internal/test/testport"
	"paddock/internal/test/testutil"
	"paddock/zktest"
	"paddock/zktest/secure"
)

const jaasProperty = " -Djava.security.auth.login.config="

func privateFile(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// A whoAmI is one run of that command.
type whoAmI struct {
	name, env, flags string
	status           int
	identity         string // besides the address
	stderr           string // a part of it; "" if it must be empty
}

// checkIdentities also checks that no run shows a password. Apache's client logged those of its configuration (CVE-2026-24308).
func checkIdentities(t *testing.T, addr string, runs []whoAmI) {
	for _, tt := range runs {
		t.Run(tt.name, func(t *testing.T) {
			t.Setenv("CLIENT_JVMFLAGS", tt.env)
			stdout, stderr, status := paddock(t, strings.Fields("-server "+addr+" "+tt.flags+" whoami")...)
			identity := strings.NewReplacer("Auth scheme: User", "", "ip: 127.0.0.1", "", "\n", "").Replace(stdout)
			if status != tt.status || identity != tt.identity || !strings.Contains(stderr, tt.stderr) || tt.stderr == "" && stderr != "" {
				t.Errorf("got %d, %q, %q; want %d, %q, %q", status, identity, stderr, tt.status, tt.identity, tt.stderr)
			}
			if strings.Contains(stderr, "hunter") || strings.Contains(stderr, certtest.Password) {
				t.Errorf("a password is shown: %s", stderr)
			}
		})
	}
}

func TestTLS(t *testing.T) {
	ca, port := certtest.NewCA(t), strconv.Itoa(testport.Free(t))
	settings := ca.Keys("ssl.", ca.Issue("server", certtest.Hosts("127.0.0.1")))
	settings["secureClientPort"], settings["secureClientPortAddress"] = port, "127.0.0.1"
	plain := zktest.Start(t, secure.Enable(), zktest.WithSettings(settings)).Addr()
	otherPort := strconv.Itoa(testport.Free(t))
	other := ca.Keys("ssl.", ca.Issue("198.51.100.7", certtest.Hosts("198.51.100.7")))
	other["secureClientPort"], other["secureClientPortAddress"] = otherPort, "127.0.0.1"
	zktest.Start(t, secure.Enable(), zktest.WithSettings(other))

	app, password := ca.Issue("app"), privateFile(t, certtest.Password+"\n")
	pem := " -tls-truststore " + ca.TrustStore(certtest.PEM) + " -tls-keystore " + app.KeyStore(certtest.PEM)
	pkcs12 := " -tls-truststore " + ca.TrustStore(certtest.PKCS12) + " -tls-truststore-password-file " + password +
		" -tls-keystore " + app.KeyStore(certtest.PKCS12) + " -tls-keystore-password-file "
	env := " -Dzookeeper.client.secure=true -Dzookeeper.clientCnxnSocket=org.apache.zookeeper.ClientCnxnSocketNetty" +
		" -Dzookeeper.ssl.keyStore.location=" + app.KeyStore(certtest.JKS) + " -Dzookeeper.ssl.keyStore.password=" + certtest.Password +
		" -Dzookeeper.ssl.trustStore.location=" + ca.TrustStore(certtest.JKS) + " -Dzookeeper.ssl.trustStore.passwordPath=" + password
	file := "-client-configuration " + privateFile(t, strings.ReplaceAll(env, " -D", "\n"))
	const id = "x509: CN=app"
	// The shell sorts the identities.
	want := regexp.MustCompile(`(?m)^(Auth scheme|x509|ip): .*\n`).FindAllString(recorded(t, "tls-whoami.txt"), -1)
	whoami := pem + " -tls-keystore " + ca.Issue("localhost").KeyStore(certtest.PEM) + " whoami"
	diff(t, succeed(t, "127.0.0.1:"+port, split(whoami)...), strings.Join(sorted(want), ""))
	checkIdentities(t, "127.0.0.1:"+port, []whoAmI{
		{"PEM", "", pem, exitOK, id, ""},
		{"PKCS12", "", pkcs12 + password, exitOK, id, ""},
		{"environment", env, "", exitOK, id, ""},
		{"file over environment", "-Dzookeeper.client.secure=false", file, exitOK, id, ""},
		{"flag over file", "", file + " -tls-keystore " + ca.Issue("other").KeyStore(certtest.JKS), exitOK, "x509: CN=other", ""},
		{"turned off", env, "-tls=false -server " + plain, exitOK, "", ""},
		{"system's authorities", "", "-tls", exitFailed, "", "TLS handshake"},
		{"another name of this host", "", pem + " -server localhost:" + port, exitOK, id, ""},
		{"other host", "", pem + " -server localhost:" + otherPort, exitFailed, "", "TLS handshake"},
		{"host not verified", "-Dzookeeper.ssl.hostnameVerification=false", pem + " -server localhost:" + otherPort,
			exitOK, id, ""},
		{"plain port", "", pem + " -server " + plain, exitFailed, "", "no TLS on this port"},
		{"no TLS", "", "", exitFailed, "", "TLS"},
		{"wrong password", "", pkcs12 + privateFile(t, "hunter3"), exitUsage, "", "password"},
		{"missing store", "", "-tls-truststore none.pem", exitUsage, "", "none.pem"},
		{"missing file", "", "-client-configuration none.cfg", exitUsage, "", "none.cfg"},
		{"typing error", "-Dzookeeper.client.secure=yes", "", exitUsage, "", "true or false"},
	})
}

func TestDigestMD5(t *testing.T) {
	s := zktest.Start(t, secure.Enable(), zktest.WithSetting("saslUser.bob", "hunter2"), zktest.WithSetting("saslUser.eve", "hunter4"))
	file := privateFile(t, `
		Client { org.apache.zookeeper.server.auth.DigestLoginModule required username="bob" password="hunter2"; };
		Other { org.apache.kafka.common.security.plain.PlainLoginModule required username="eve" password="hunter4"; };`)
	env, section := jaasProperty+file, " -Dzookeeper.sasl.clientconfig="
	eve := "-sasl-user eve -sasl-password-file " + privateFile(t, "hunter4\r\n")
	open := privateFile(t, "hunter2")
	if err := os.Chmod(open, 0o644); err != nil {
		t.Fatal(err)
	}
	checkIdentities(t, s.Addr(), []whoAmI{
		{"flags over environment", env, eve, exitOK, "sasl: eve", ""},
		{"UTF-16", "", "-sasl-user eve -sasl-password-file " + privateFile(t, testutil.UTF16("hunter4\n")), exitOK, "sasl: eve", ""},
		{"JAAS flag", "", "-jaas " + file, exitOK, "sasl: bob", ""},
		{"JAAS property", env, "", exitOK, "sasl: bob", ""},
		{"other section", env + section + "Other", "", exitOK, "sasl: eve", ""},
		{"turned off", env + " -Dzookeeper.sasl.client=false", "", exitOK, "", ""},
		{"property without the section", env + section + "None", "", exitOK, "", "continuing without SASL"},
		{"flag without the section", section + "None", "-jaas " + file, exitUsage, "", "no section None"},
		{"open file", "", "-sasl-user bob -sasl-password-file " + open, exitOK, "sasl: bob", "open to other users"},
		{"wrong password", "", eve + " -sasl-user bob", exitFailed, "", "refused the SASL credentials"},
		{"no password", "", "-sasl-user bob", exitUsage, "", "must be used together"},
		{"two mechanisms", "", eve + " -kerberos", exitUsage, "", "only one"},
		{"principal of no use", "", eve + " -server-principal zk", exitUsage, "", "needs a login with Kerberos"},
		{"keytab alone", "", "-keytab k", exitUsage, "", "needs -principal"},
	})
}

func TestKerberosShell(t *testing.T) {
	k := kdctest.Start(t)
	file := privateFile(t, k.Section("Server", "zookeeper/localhost")+k.Section("Client", "alice"))
	conf := "-Djava.security.krb5.conf=" + k.Conf
	s := zktest.Start(t, secure.Enable(), zktest.WithSettings(map[string]string{
		"authProvider.sasl":               "org.apache.zookeeper.server.auth.SASLAuthenticationProvider",
		"java.security.auth.login.config": file,
		"java.security.krb5.conf":         k.Conf,
	}))
	t.Setenv("KRB5CCNAME", k.Cache("carol"))
	keytab, bob := "-principal bob -keytab "+k.Keytab("bob"), "sasl: bob@"+k.Realm
	literal := conf + " -Dzookeeper.sasl.client.canonicalize.hostname=false"
	checkIdentities(t, s.Addr(), []whoAmI{
		{"JAAS", conf + jaasProperty + file, "", exitOK, "sasl: alice@" + k.Realm, ""},
		{"keytab", conf, keytab, exitOK, bob, ""},
		{"ticket cache", conf, "-kerberos", exitOK, "sasl: carol@" + k.Realm, ""},
		{"host as given", literal, keytab, exitFailed, "", "zookeeper/127.0.0.1"},
		{"server by flag", literal, keytab + " -server-principal zookeeper/localhost", exitOK, bob, ""},
		{"server by property", literal + " -Dzookeeper.server.principal=zookeeper/localhost", keytab, exitOK, bob, ""},
		{"other service", conf + " -Dzookeeper.sasl.client.username=zk", keytab, exitFailed, "", "zk/localhost"},
		{"other realm", conf + " -Dzookeeper.server.realm=OTHER.TEST", keytab, exitFailed, "", "OTHER.TEST"},
	})
}
