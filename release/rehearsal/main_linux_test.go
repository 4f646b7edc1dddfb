// SPDX-License-Identifier: Apache-2.0

package rehearsal

import (
	"log"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"
)

var (
	scratch = os.Getenv("PADDOCK_REHEARSAL")
	origin  = scratch + "/origin.git" // the commit under test
	clone   = scratch + "/paddock"    // the same, renamed and built
)

func TestMain(m *testing.M) {
	// The tests mount over /etc/hosts and push to a registry, which is safe only in namespaces of their own.
	if scratch == "" || os.Getpid() != 1 {
		log.Fatal("run these tests with .ci/rehearsal")
	}
	m.Run()
}

func command(dir, script string, args ...string) *exec.Cmd {
	cmd := exec.Command("bash", append([]string{"-euo", "pipefail", "-c", script, "bash"}, args...)...)
	cmd.Dir = dir
	return cmd
}

// sh runs a script that must succeed, and returns its trimmed standard output.
func sh(t *testing.T, dir, script string, args ...string) string {
	t.Helper()
	var stderr strings.Builder
	cmd := command(dir, script, args...)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s%s", script, err, out, &stderr)
	}
	return strings.TrimSpace(string(out))
}

// fails runs a script that must fail with a message.
func fails(t *testing.T, dir, script, message string) {
	t.Helper()
	out, err := command(dir, script).CombinedOutput()
	if err == nil {
		t.Errorf("%s succeeded", script)
	}
	contains(t, string(out), message)
}

// serve runs a server until the test ends, and waits until the script probe succeeds.
func serve(t *testing.T, server *exec.Cmd, probe string) {
	t.Helper()
	var output strings.Builder
	server.Stdout, server.Stderr = &output, &output
	must(t, server.Start())
	stop := func() {
		server.Process.Kill()
		server.Wait()
	}
	t.Cleanup(stop)
	deadline := time.Now().Add(time.Minute)
	for command(".", probe).Run() != nil {
		if time.Now().After(deadline) {
			stop()
			t.Fatalf("%s did not start:\n%s", server, &output)
		}
		time.Sleep(100 * time.Millisecond)
	}
}

func contains(t *testing.T, text, want string) {
	t.Helper()
	if !strings.Contains(text, want) {
		t.Errorf("missing %q in:\n%s", want, text)
	}
}

func equal(t *testing.T, got, want string) {
	t.Helper()
	if got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
