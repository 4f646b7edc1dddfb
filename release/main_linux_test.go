// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"fmt"
	"log"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"paddock/release/site"
)

const (
	native   = "linux/" + runtime.GOARCH
	patience = time.Minute
)

// localhost is the line that an installer or a container runtime writes to /etc/hosts.
const localhost = "127.0.0.1 localhost\n"

// TestMain sets these.
var (
	dist    string
	targets []string
)

// TestMain moves into namespaces of its own. The build therefore has no network, the servers can have their usual ports,
// and no process or mount outlives the tests.
func TestMain(m *testing.M) {
	if os.Getenv("PADDOCK_DEBIAN") == "" {
		log.Fatal("run these tests with release/test.sh")
	}
	if os.Getenv("PADDOCK_UNSHARED") == "" {
		for _, p := range slices.Concat(debianPackages("amd64"), debianPackages("arm64")) {
			if _, err := p.fetch(debianMirror); err != nil {
				log.Fatal(err)
			}
		}
		if _, err := site.Generator(); err != nil {
			log.Fatal(err)
		}
		args := append([]string{"unshare", "--net", "--pid", "--kill-child", "--mount-proc"}, os.Args...)
		log.Fatal(syscall.Exec("/usr/bin/unshare", args, append(os.Environ(), "PADDOCK_UNSHARED=1")))
	}
	_, err := output(nil, "ip", "link", "set", "lo", "up")
	if err != nil {
		log.Fatal(err)
	}
	if dist, err = os.MkdirTemp("", "paddock-dist"); err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(dist)
	targets = append(strings.Fields(cmp.Or(os.Getenv("PADDOCK_TARGETS"), "windows/amd64")), native)
	if targets[0] == "all" {
		targets = allTargets
	}
	targets = slices.Compact(slices.Sorted(slices.Values(targets)))
	if err := build(dist, debianMirror, targets, unchecked); err != nil {
		log.Panic(err)
	}
	m.Run()
}

// built returns the path of a file of the release.
func built(t *testing.T, target, extension string) string {
	t.Helper()
	return only(t, fmt.Sprintf("%s/paddock_*_%s.%s", dist, strings.ReplaceAll(target, "/", "_"), extension))
}

func version(t *testing.T) string {
	return strings.Split(filepath.Base(built(t, native, "deb")), "_")[1]
}

func only(t *testing.T, pattern string) string {
	t.Helper()
	found, _ := filepath.Glob(pattern)
	if len(found) != 1 {
		t.Fatalf("%s matches %q, want one file", pattern, found)
	}
	return found[0]
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func read(t *testing.T, file string) string {
	t.Helper()
	data, err := os.ReadFile(file)
	must(t, err)
	return string(data)
}

func write(t *testing.T, file, text string) {
	t.Helper()
	must(t, os.MkdirAll(filepath.Dir(file), 0o755))
	must(t, os.WriteFile(file, []byte(text), 0o644))
}

func contains(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("%q is missing from:\n%.3000s", part, text)
		}
	}
}

// run returns both outputs of a program, which must succeed.
func run(t *testing.T, program string, args ...string) string {
	t.Helper()
	return succeed(t, exec.Command(program, args...))
}

func succeed(t *testing.T, cmd *exec.Cmd) string {
	t.Helper()
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", cmd, err, out)
	}
	return string(out)
}

// awaitStatus waits until a GET of url has that status.
func awaitStatus(t *testing.T, url string, status int) {
	t.Helper()
	client := http.Client{Timeout: time.Second, Transport: &http.Transport{DisableKeepAlives: true}}
	for deadline := time.Now().Add(patience); ; time.Sleep(20 * time.Millisecond) {
		resp, err := client.Get(url)
		if err == nil {
			resp.Body.Close()
			if resp.StatusCode == status {
				return
			}
		}
		if time.Now().After(deadline) {
			t.Fatalf("%s: got %v, %v; want status %d", url, resp, err, status)
		}
	}
}

// A root is a file system, with the user and the environment of the programs that run in it.
type root struct {
	dir      string
	uid, gid uint32
	env      []string
}

func (r root) command(args ...string) *exec.Cmd {
	return &exec.Cmd{Path: args[0], Args: args, Dir: "/", Env: r.env,
		SysProcAttr: &syscall.SysProcAttr{Chroot: r.dir, Credential: &syscall.Credential{Uid: r.uid, Gid: r.gid}}}
}

func (r root) paddock(t *testing.T, args ...string) string {
	t.Helper()
	return succeed(t, r.command(append([]string{"/usr/bin/paddock"}, args...)...))
}

// start starts a server. The function stop sends SIGTERM, expects status 0 and returns the log.
func start(t *testing.T, cmd *exec.Cmd) (stop func() string) {
	t.Helper()
	var out strings.Builder
	cmd.Stdout, cmd.Stderr = &out, &out
	must(t, cmd.Start())
	t.Cleanup(func() {
		cmd.Process.Kill()
		cmd.Wait()
		if t.Failed() {
			t.Logf("%s:\n%s", cmd, &out)
		}
	})
	return func() string {
		t.Helper()
		defer time.AfterFunc(patience, func() { cmd.Process.Kill() }).Stop()
		must(t, cmd.Process.Signal(syscall.SIGTERM))
		must(t, cmd.Wait())
		return out.String()
	}
}
