// SPDX-License-Identifier: Apache-2.0

package main

import (
	"net"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"paddock/internal/config/seclibs"
	"paddock/internal/server"
	"paddock/internal/test/certtest"
	"paddock/internal/test/servertest"
)

func TestStatusOfServers(t *testing.T) {
	t.Parallel()
	ca := certtest.NewCA(t)
	settings := ca.Keys("ssl.", ca.Issue("server"))
	settings["client.portUnification"], settings["4lw.commands.whitelist"] = "true", ""
	single := servertest.Start(t, servertest.Options{Settings: settings, Hooks: server.Options{Security: seclibs.Libraries{}}}).Addr()
	e := servertest.NewEnsemble(t, "ppp", servertest.Options{})
	e.Start(1)
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	second := servertest.Start(t, servertest.Options{}).Addr()
	keys := "--tls-keystore=" + ca.Issue("operator").KeyStore(certtest.PEM)
	ready := single + ` +ready +standalone +0x0\n` // the zxid stays, so no run has opened a session
	for _, tt := range []struct {
		name string
		args []string
		code int
		want string
	}{
		{"ready", []string{single}, 0, ready},
		{"TLS", []string{keys, "--tls-truststore", ca.TrustStore(certtest.PEM), single}, 0, ready},
		{"TLS without the authority", []string{keys, single}, 1, `.* down .*TLS: .*\n`},
		{"several", []string{e.Addr(1, 2), single}, 1, e.Addr(1) + ` +not-ready .*\n` + e.Addr(2) + ` +down .*\n` + ready},
		{"two standalone servers", []string{single, second}, 0, ready + `.* ready .*\npaddock: warning: .*` + second + `\n`},
		{"silent", []string{"--timeout=300ms", silent.Addr().String()}, 1, `.* down .*(no response within 300ms .*|timeout)\n`},
		{"wait times out", []string{"--wait=300ms", e.Addr(1)}, 1, `.* not-ready .*\n`},
		{"bad wait", []string{"--wait=soon", single}, 2, `paddock: .*\n`},
		{"bad address", []string{"127.0.0.1:port"}, 2, `paddock: .*\n`},
		{"bad timeout", []string{"--timeout=0", single}, 2, `paddock: .*\n`},
	} {
		cmd := paddock(append([]string{"status", "--timeout=40s"}, tt.args...)...)
		out, _ := cmd.CombinedOutput()
		if code := cmd.ProcessState.ExitCode(); code != tt.code || !regexp.MustCompile("^"+tt.want+"$").Match(out) {
			t.Errorf("%s: status %d and %q, want %d and %q", tt.name, code, out, tt.code, tt.want)
		}
	}
}

func TestStatusOfAnEnsemble(t *testing.T) {
	t.Parallel()
	settings := steady(map[string]string{"4lw.commands.whitelist": "srvr"})
	e := servertest.NewEnsemble(t, "ppp", servertest.Options{Settings: settings})
	want := func(code int, pattern string, args ...string) {
		t.Helper()
		cmd := paddock(append([]string{"status", "--ensemble", "--timeout=40s"}, args...)...)
		out, _ := cmd.CombinedOutput()
		if got := cmd.ProcessState.ExitCode(); got != code || !regexp.MustCompile("^"+pattern+"$").Match(out) {
			t.Errorf("%s: status %d and %q, want %d and %q", args, got, out, code, pattern)
		}
	}
	want(1, `.* down .*\nserver.\* +unknown .* cannot list the members: pass .* serving clients\n`, "--wait=300ms", e.Addr(1))
	e.Start()
	want(0, `(\S+ +ready .*\n){3}`, "--wait=2m", e.Addr())
	want(1, `\S+ +ready .*\n(server.\d +unknown .* pass its client address .*\n){2}`, e.Addr(1)) // they share a host
	e.Stop(2)
	e.Leader()
	want(1, `{.*"ready".*\n{"address":"`+e.Addr(2)+`","state":"down",.*\n{.*"ready".*\n`, "--json", e.Addr())

	single := servertest.Start(t, servertest.Options{}).Addr()
	want(1, `\S+ +ready +standalone +0x0\nserver.\* +unknown .* pass an ensemble member .* serving clients\n`, single)
}

// Health checks search both outputs for a mode, so the reason must not name one.
func TestServerStatusGivesTheReasonOnStandardError(t *testing.T) {
	t.Parallel()
	e := servertest.NewEnsemble(t, "pppo", servertest.Options{Settings: steady(map[string]string{"leaderServes": "no"})})
	awaitReason := func(id int, reason string) {
		t.Helper()
		pattern := regexp.MustCompile("not serving requests: .*" + reason)
		servertest.Await(t, "the reason "+reason, func() bool {
			return pattern.MatchString(failedServerStatus(t, e.Addr(id)))
		})
	}
	e.Start(3, 4)
	awaitReason(3, `leading server .*\(no quorum\).* Start those servers`)
	awaitReason(4, `leading server .*\(no quorum\).* Start those servers`)

	e.Start(1)
	servertest.Await(t, "a follower", func() bool { return e.Server(1).Mode() == "follower" })
	awaitReason(3, "it leads")

	// A server with data also offers a recovery, which involves standaloneEnabled.
	servertest.Connect(t, e.Addr(1)).Close()
	e.Kill(3)
	servertest.Await(t, "the loss of the quorum", func() bool { return e.Server(1).Mode() != "follower" })
	awaitReason(1, `\(no quorum\).* Start those servers.* run "paddock status `)
}

// failedServerStatus checks the output of "paddock server status" for a server that does not serve.
// It returns the standard error.
func failedServerStatus(t *testing.T, addr string) string {
	t.Helper()
	host, port, _ := net.SplitHostPort(addr)
	file := filepath.Join(t.TempDir(), "zoo.cfg")
	must(t, os.WriteFile(file, []byte("dataDir=.\nclientPortAddress="+host+"\nclientPort="+port), 0o600))
	var stderr strings.Builder
	cmd := paddock("server", "status", file)
	cmd.Stderr = &stderr
	stdout, _ := cmd.Output()
	namesMode := regexp.MustCompile("leader|follower|standalone|observer").MatchString(string(stdout) + stderr.String())
	if cmd.ProcessState.ExitCode() != 1 || namesMode ||
		!strings.HasSuffix(string(stdout), "SSL: false.\nError contacting service. It is probably not running.\n") {
		t.Fatalf("%v, stdout %q, stderr %q", cmd.ProcessState, stdout, &stderr)
	}
	return stderr.String()
}
