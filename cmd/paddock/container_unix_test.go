// SPDX-License-Identifier: Apache-2.0

//go:build unix

package main

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"paddock/internal/data/datadir"
	"paddock/internal/test/certtest"
	"paddock/internal/test/servertest"
	"paddock/internal/test/servertest/process"
	"paddock/internal/test/testport"
	"paddock/internal/test/testutil"
)

// A box runs programs with the variables of one container.
type box struct {
	t          *testing.T
	dir, admin string
	env        []string
}

func newBox(t *testing.T, env ...string) *box {
	dir, admin := t.TempDir(), fmt.Sprint(testport.Free(t))
	return &box{t, dir, "http://127.0.0.1:" + admin, append(env, mainVariable+"=1", "ZOO_CONF_DIR="+dir, "ZOO_DATA_DIR="+dir+"/data",
		"ZOO_DATA_LOG_DIR="+dir+"/data", "ZOO_ADMIN_SERVER_PORT_NUMBER="+admin, "ZOO_CFG_admin_serverAddress=127.0.0.1",
		"ZOO_CFG_fsync_warningthresholdms=60000")} // some tests count the warnings
}

// command runs the program under the name args[0], as a link does.
func (b *box) command(args ...string) *exec.Cmd {
	cmd := paddock()
	cmd.Args, cmd.Env = args, b.env
	return cmd
}

func (b *box) start(args ...string) *process.Process {
	p, err := process.StartLogged(b.command(args...), filepath.Join(b.dir, "log"))
	must(b.t, err)
	b.t.Cleanup(p.Kill)
	return p
}

func (b *box) log() string {
	text, _ := os.ReadFile(filepath.Join(b.dir, "log"))
	return string(text)
}

func (b *box) expect(status int, text string, args ...string) {
	b.t.Helper()
	cmd := b.command(args...)
	if out, _ := cmd.CombinedOutput(); cmd.ProcessState.ExitCode() != status || !strings.Contains(string(out), text) {
		b.t.Errorf("%s: %v, want status %d and %q in\n%s", args, cmd.ProcessState, status, text, out)
	}
}

func TestContainerWithBitnamisVariables(t *testing.T) {
	t.Parallel()
	port := fmt.Sprint(testport.Free(t))
	addr := "127.0.0.1:" + port
	b := newBox(t, "ZOO_PORT_NUMBER="+port, "ZOO_CFG_clientPortAddress=127.0.0.1", "ZOO_ENABLE_AUTH=yes",
		"ZOO_SERVER_USERS=app", "ZOO_SERVER_PASSWORDS=let\"me", "ZOO_CLIENT_USER=app", "ZOO_CLIENT_PASSWORD=let\"me")
	server := b.start("paddock", "zkServer.sh", "start-foreground")
	must(t, server.AwaitServing(addr))
	if log := b.log(); strings.Contains(log, "WARN") {
		t.Errorf("the start has warned:\n%s", log)
	}
	b.expect(0, "Created /mine", "/usr/bin/zkCli.sh", "-server", addr, "create", "/mine")
	b.expect(1, "", "paddock", "cli", "-server", addr, "create", "/stranger")
	b.expect(0, "[mine, zookeeper]", "zkCli.sh", "-server", addr, "ls", "/")
	b.expect(0, "Mode: standalone", "zkServer.sh", "status")
	b.expect(2, "usage", "zkServer.sh", "restart")
	b.expect(0, "standalone", "paddock", "container", "health")
	server.Kill()
	b.expect(1, "not running", "zkServer.sh", "status")
	b.expect(1, "down", "paddock", "container", "health")

	b.env = append(b.env, "ZOO_CONF_DIR="+t.TempDir(), "ZOO_DATA_LOG_DIR="+t.TempDir())
	b.expect(3, "set ZOO_DATA_LOG_DIR="+b.dir+"/data", "paddock", "container")
	b.env = append(b.env, "ZOO_ENABLE_KERBEROS=yes")
	b.expect(2, "ZOO_ENABLE_KERBEROS", "paddock", "container")
}

func TestContainerRefusesAMisspeltKey(t *testing.T) {
	t.Parallel()
	b := newBox(t, "KAFKA_OPTS=-Dzookeeper.sessionRequireClientSASLAuht=true", "ZOO_CFG_clientPortAddress=127.0.0.1", fmt.Sprint("ZOO_PORT_NUMBER=", testport.Free(t)))
	b.expect(2, "the key sessionRequireClientSASLAuth", "paddock", "container")
}

func TestMemberWithoutALeaderIsHealthy(t *testing.T) {
	t.Parallel()
	var servers []string
	for range 3 {
		servers = append(servers, fmt.Sprintf("127.0.0.1:%d:%d", testport.Free(t), testport.Free(t)))
	}
	b := newBox(t, "ZOOKEEPER_SERVER_ID=1", "ZOOKEEPER_SERVERS="+strings.Join(servers, ";"),
		fmt.Sprint("ZOOKEEPER_CLIENT_PORT=", testport.Free(t)), "ZOOKEEPER_CLIENT_PORT_ADDRESS=127.0.0.1")
	b.start("paddock", "container")
	servertest.Await(t, "the port", func() bool { return strings.Contains(b.log(), "listening;") })
	b.expect(0, "not-ready", "paddock", "container", "health")
}

func TestToolsAfterAReconfigToTLSOnly(t *testing.T) {
	t.Parallel()
	ca := certtest.NewCA(t)
	keys, trust := ca.Issue("server").KeyStore(certtest.PEM), ca.TrustStore(certtest.PEM)
	plain, secure := fmt.Sprint("127.0.0.1:", testport.Free(t)), fmt.Sprint("127.0.0.1:", testport.Free(t))
	line := fmt.Sprintf("server.1=127.0.0.1:%d:%d;", testport.Free(t), testport.Free(t))
	b := newBox(t, "ZOO_SERVERS="+line+plain+";"+secure, "ZOO_STANDALONE_ENABLED=false", "ZOO_4LW_COMMANDS_WHITELIST=*",
		"ZOO_CFG_EXTRA=reconfigEnabled=true skipACL=yes ssl.keyStore.location="+keys+" ssl.trustStore.location="+trust)
	b.start("paddock", "container")
	servertest.Await(t, "a leader", func() bool { return process.Mode(plain) == "leader" })
	b.expect(0, "Committed", "paddock", "cli", "-server", secure, "-tls-keystore", keys, "-tls-truststore", trust,
		"reconfig", "-add", line+";"+secure)
	servertest.Await(t, "a note with only the TLS port", func() bool {
		note, _ := datadir.ReadServerNote(b.dir + "/data")
		return note.Addr == "" && note.SecureAddr == secure
	})

	b.expect(0, "", "paddock", "container", "health")
	b.expect(0, "clientPort=0", "paddock", "admin", "settings", "clientPort", "--admin", b.admin)
	withTLS := func(args ...string) []string { return append(args, "--tls-keystore", keys, "--tls-truststore", trust) }
	b.expect(0, secure+"  ready", withTLS("paddock", "status", secure)...)
	b.expect(0, "", withTLS("paddock", "backup", "--from", b.dir+"/zoo.cfg", t.TempDir())...)
	b.expect(0, "0 errors", withTLS("paddock", "doctor", b.dir+"/zoo.cfg", "--skip", "disk")...)
}

func TestFrozenServerWithOnlyTLSIsUnhealthy(t *testing.T) {
	t.Parallel()
	ca := certtest.NewCA(t)
	keys, trust := ca.Issue("server").KeyStore(certtest.PEM), ca.TrustStore(certtest.PEM)
	frozen, err := net.Listen("tcp", "127.0.0.1:0") // the kernel accepts connections, but nobody serves them
	must(t, err)
	defer frozen.Close()
	b := newBox(t)
	text := fmt.Sprintf("dataDir=%s\nsecureClientPortAddress=127.0.0.1\nsecureClientPort=%d\n"+
		"ssl.keyStore.location=%s\nssl.trustStore.location=%s\n", b.dir, frozen.Addr().(*net.TCPAddr).Port, keys, trust)
	must(t, os.WriteFile(b.dir+"/zoo.cfg", []byte(text), 0o600))
	b.expect(1, "did not respond", "paddock", "container", "health")
}

func TestLogFollowsAPOSIXZone(t *testing.T) {
	t.Parallel()
	port := fmt.Sprint(testport.Free(t))
	addr := "127.0.0.1:" + port
	b := newBox(t, "TZ=CST-8", "ZOO_PORT_NUMBER="+port, "ZOO_CFG_clientPortAddress=127.0.0.1")
	must(t, b.start("paddock", "container").AwaitServing(addr))
	servertest.Await(t, "the log", func() bool { return strings.Contains(b.log(), "level=INFO") })
	if log := b.log(); !strings.Contains(log, "+08:00 level=INFO") {
		t.Errorf("the log has another zone:\n%s", log)
	}
	b.expect(0, " CST ", "paddock", "cli", "-server", addr, "stat", "/")
}

func TestNotReadyWithoutAClientPort(t *testing.T) {
	t.Parallel()
	b := newBox(t, "ZOO_SERVERS=server.1=localhost:2888:3888")
	b.start("paddock", "container")
	var answer *http.Response
	servertest.Await(t, "the admin server", func() bool {
		var err error
		answer, err = http.Get(b.admin + "/readyz")
		return err == nil
	})
	defer answer.Body.Close()
	if reason, _ := io.ReadAll(answer.Body); answer.StatusCode == http.StatusOK || !strings.Contains(string(reason), "no client port") {
		t.Errorf("/readyz: %s: %s", answer.Status, reason)
	}
	b.expect(1, "no client port", "paddock", "container", "health")
	if log := b.log(); strings.Count(log, "WARN") != 1 {
		t.Errorf("want one warning:\n%s", log)
	}
}

func TestAwaitName(t *testing.T) {
	testutil.VirtualTime(t, func(t *testing.T) {
		silent, unknown := &net.DNSError{Err: "i/o timeout", IsTimeout: true}, &net.DNSError{Err: "no such host", IsNotFound: true}
		ended, cancel := context.WithCancel(t.Context())
		cancel()
		for name, tc := range map[string]struct {
			ctx     context.Context
			answers []error // the last one counts
		}{
			"a late name server": {t.Context(), []error{silent, nil}},
			"a wrong name":       {t.Context(), []error{unknown}},
			"no time is left":    {ended, []error{silent}},
		} {
			left := tc.answers
			err := awaitName(tc.ctx, func(context.Context, string) (_ []string, err error) {
				err, left = left[0], left[1:]
				return nil, err
			}, "zk1", io.Discard)
			if len(left) > 0 || err != tc.answers[len(tc.answers)-1] {
				t.Errorf("%s: got %v, with %d answers left", name, err, len(left))
			}
		}
	})
}
