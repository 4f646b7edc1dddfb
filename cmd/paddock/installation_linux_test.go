// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"paddock/internal/test/testport"
)

// An installation is the scripts and the program in a temporary directory, with the paths of
// the recordings below it. The directory's name has a blank.
type installation struct {
	t    *testing.T
	root string
	port int
}

const (
	installedBin  = "opt/zookeeper/bin/"
	installedConf = "opt/zookeeper/conf/"
	installedData = "var/lib/zookeeper/"
	installedPID  = installedData + "zookeeper_server.pid"
)

func install(t *testing.T) *installation {
	if _, err := exec.LookPath("bash"); err != nil {
		t.Skip(err)
	}
	dir, err := filepath.EvalSymlinks(t.TempDir())
	must(t, err)
	in := &installation{t, filepath.Join(dir, "a b"), testport.Free(t)}
	must(t, os.MkdirAll(in.path(installedBin), 0o755))
	scripts, _ := filepath.Glob("../../bin/*.sh")
	// A file that this process writes may be busy when it is run: another test's fork keeps it open.
	must(t, exec.Command("cp", append(scripts, in.path(installedBin))...).Run())
	must(t, os.Symlink(paddock().Path, in.path(installedBin+"paddock")))
	in.configure(installedConf + "zoo.cfg")
	t.Cleanup(func() { in.run("zkServer.sh stop") })
	return in
}

func (in *installation) path(name string) string { return filepath.Join(in.root, name) }
func (in *installation) addr() string            { return fmt.Sprint("127.0.0.1:", in.port) }

func (in *installation) write(name, text string) {
	must(in.t, os.MkdirAll(filepath.Dir(in.path(name)), 0o755))
	must(in.t, os.WriteFile(in.path(name), []byte(text), 0o644))
}

// configure writes a configuration file. Its lines override the defaults.
func (in *installation) configure(name string, lines ...string) {
	in.write(name, fmt.Sprintf("dataDir=%s\nclientPortAddress=localhost\nclientPort=%d\nadmin.enableServer=false\n%s\n",
		in.path(installedData), in.port, strings.Join(lines, "\n")))
}

func (in *installation) command(line string) *exec.Cmd {
	cmd := exec.Command("bash", "-c", line)
	cmd.Dir = in.root
	cmd.Env = []string{mainVariable + "=1", "PATH=" + in.path(installedBin) + ":" + os.Getenv("PATH"),
		"ROOT=" + in.root, "ADDR=" + in.addr(), "USER=me", "HOSTNAME=here", "TZ=UTC", "GORACE=atexit_sleep_ms=0"}
	return cmd
}

// run runs a line of shell, and returns the result in the format of the recordings.
func (in *installation) run(line string) string {
	var stdout, stderr strings.Builder
	cmd := in.command(line)
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	cmd.Run()
	result := fmt.Sprintf("--stdout--\n%s--stderr--\n%sexit status: %d\n", &stdout, &stderr, cmd.ProcessState.ExitCode())
	return strings.ReplaceAll(result, in.root, "")
}

// expect runs a line of shell, which must print all texts.
func (in *installation) expect(line string, status int, texts ...string) {
	in.t.Helper()
	got := in.run(line)
	for _, text := range append(texts, fmt.Sprintf("exit status: %d\n", status)) {
		if !strings.Contains(got, text) {
			in.t.Fatalf("$ %s\n%swant %q", line, got, text)
		}
	}
}
