// SPDX-License-Identifier: Apache-2.0

package secure

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"paddock/internal/security/pki"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testport"
)

// issue returns a directory with the files of paddock cert, for the servers zk1 to zk3 and the clients
// shop and other.
func issue(t *testing.T) string {
	dir := t.TempDir()
	for role, subjects := range map[pki.Role][]string{
		pki.Server: {"zk1,127.0.0.1", "zk2,127.0.0.1", "zk3,127.0.0.1"},
		pki.Client: {"shop", "other"},
	} {
		_, err := pki.Issue(pki.Request{Role: role, Dir: dir, Subjects: subjects, ValidFor: 24 * time.Hour}, time.Now())
		must(t, err)
	}
	return dir
}

// issuedSettings returns the settings of an ensemble's member that uses those files for its peers and clients.
func issuedSettings(t *testing.T, dir string, id int) properties {
	own := filepath.Join(dir, fmt.Sprintf("zk%d.pem", id))
	return properties{
		"admin.enableServer":             "false",
		"fips-mode":                      "false", // or Apache's server does not verify hostnames
		"serverCnxnFactory":              "org.apache.zookeeper.server.NettyServerCnxnFactory",
		"secureClientPort":               fmt.Sprint(testport.Free(t)),
		"secureClientPortAddress":        "127.0.0.1",
		"ssl.keyStore.location":          own,
		"ssl.trustStore.location":        filepath.Join(dir, "client-ca.pem"),
		"sslQuorum":                      "true",
		"ssl.quorum.keyStore.location":   own,
		"ssl.quorum.trustStore.location": filepath.Join(dir, "server-ca.pem"),
	}
}

func TestIssuedCertificatesWithOpenSSL(t *testing.T) {
	needSuite(t)
	t.Chdir(issue(t))
	for args, valid := range map[string]bool{
		"-CAfile server-ca.pem -purpose sslserver -verify_hostname zk1 zk1.pem": true,
		"-CAfile server-ca.pem -purpose sslclient -verify_ip 127.0.0.1 zk1.pem": true,
		"-CAfile client-ca.pem -purpose sslclient shop.pem":                     true,
		"-CAfile client-ca.pem -purpose sslserver shop.pem":                     false,
		"-CAfile server-ca.pem -purpose sslclient shop.pem":                     false,
	} {
		out, err := exec.Command("openssl", strings.Fields("verify -x509_strict "+args)...).CombinedOutput()
		if (err == nil) != valid {
			t.Errorf("%s: %v\n%s", args, err, out)
		}
	}
}

// Apache's server is in the middle, so it both dials and accepts an election connection.
func TestIssuedCertificatesInAMixedEnsemble(t *testing.T) {
	needSuite(t)
	dir := issue(t)
	serverCA, shop := filepath.Join(dir, "server-ca.pem"), filepath.Join(dir, "shop.pem")
	e := servertest.NewEnsemble(t, "ppp", servertest.Options{Command: command(sut)})
	e.Server(2).Command = command(reference)
	for _, s := range e.Servers {
		s.Settings = properties(s.Settings).with(issuedSettings(t, dir, s.ID))
	}
	e.Start()
	e.Leader()
	page, err := os.ReadFile("../../docs/operate/production.md")
	must(t, err)
	printed := regexp.MustCompile(`(?m)(^zookeeper\..*\n)+`).Find(page)
	settings := file(t, "client.properties", strings.ReplaceAll(string(printed), "/etc/shop", dir))
	for which, s := range map[string]*servertest.Server{sut: e.Server(1), reference: e.Server(2)} {
		t.Run("kazoo/"+which, func(t *testing.T) {
			expect(t, "x509:CN=shop", "/usr/bin/python3", "probes/probe.py", s.SecureAddr(), serverCA, shop)
		})
		t.Run("4lw/"+which, func(t *testing.T) {
			withTLS := []string{s.SecureAddr(), "--tls-truststore", serverCA, "--tls-keystore", shop}
			for _, target := range [][]string{{s.Addr()}, withTLS} {
				if out, err := sendWord(t, "ruok", target...); out != "imok" || err != nil {
					t.Errorf("ruok at %s: %q, %v", target[0], out, err)
				}
				if out, err := sendWord(t, "nope", target...); err == nil {
					t.Errorf("an unknown word at %s succeeds: %q", target[0], out)
				}
			}
		})
		t.Run("zkCli/"+which, func(t *testing.T) {
			addr := fmt.Sprintf("zk%d:%s", s.ID, s.Settings["secureClientPort"])
			out := zkCli(t, "-client-configuration", settings, "-server", addr, "whoami")
			if !strings.Contains(out, "x509: CN=shop\n") {
				t.Errorf("whoami printed:\n%s", out)
			}
		})
	}
}

// sendWord runs paddock 4lw from this checkout, because the server under test may be another program.
func sendWord(t *testing.T, word string, args ...string) (string, error) {
	argv := append([]string{"run", "paddock/cmd/paddock", "4lw", word}, args...)
	out, err := exec.CommandContext(t.Context(), "go", argv...).Output()
	return string(out), err
}

// zkCli runs the class that Apache's zkCli.sh starts. Kafka's libraries supply commons-cli.
func zkCli(t *testing.T, args ...string) string {
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	t.Setenv("CLASSPATH", os.Getenv("PROBE_CLASSPATH")+":"+os.Getenv("KAFKA_CLASSPATH"))
	hosts := "-Djdk.net.hosts.file=" + file(t, "hosts", "127.0.0.1 localhost zk1 zk2\n")
	argv := append(java("CLASSPATH", hosts, "org.apache.zookeeper.ZooKeeperMain"), args...)
	out, err := exec.CommandContext(ctx, argv[0], argv[1:]...).CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return string(out)
}
