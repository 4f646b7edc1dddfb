// SPDX-License-Identifier: Apache-2.0

package golden

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"paddock/internal/config/seclibs"
	"paddock/internal/server"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
)

// targetEnv names a command that runs another server in place of the one in this module: it is run as "CMD zoo.cfg",
// in the foreground, with the -D flags of the recording in SERVER_JVMFLAGS (zkServer.sh start-foreground does). The
// recordings must pass against Apache ZooKeeper 3.9.5 this way; that is how the replayer itself is checked.
const targetEnv = "PADDOCK_GOLDEN_TARGET_CMD"

// againstApache reports whether the tests run against the recorded implementation: nothing deviates then, and the requests
// that it does not survive are not sent.
func againstApache() bool { return os.Getenv(targetEnv) != "" }

// withTarget runs a test that calls start: on virtual time, or on real time against the recorded implementation.
func withTarget(t *testing.T, test func(*testing.T)) {
	if againstApache() {
		test(t)
		return
	}
	servertest.Bubble(t, test)
}

// target is the server under test.
type target struct {
	*servertest.Server
	dialer func(context.Context, string) (net.Conn, error)
}

func (s *target) dial() (*Conn, error) {
	c, err := s.dialer(context.Background(), s.Addr())
	if err != nil {
		return nil, err
	}
	return NewConn(c), nil
}

// play replays a recording and reports the differences.
func (s *target) play(t *testing.T, rec *Recording, opt Options) {
	t.Helper()
	opt.Dial, opt.LooseEnd = s.dial, againstApache()
	for _, d := range Play(rec, opt) {
		t.Errorf("%v", d)
	}
}

// start runs a server with the settings and data files of meta.
func start(t testing.TB, meta Meta) *target {
	t.Helper()
	opt := servertest.Options{
		Command:  strings.Fields(os.Getenv(targetEnv)),
		Hooks:    server.Options{Security: seclibs.Libraries{}},
		Settings: map[string]string{"tickTime": "", "4lw.commands.whitelist": "", "initLimit": "10", "syncLimit": "5"},
		JVMFlags: "-Dzookeeper.admin.enableServer=false -Dzookeeper.4lw.commands.whitelist=* " + strings.Join(meta.Server.Flags(), " "),
	}
	for k, v := range meta.Server.Cfg {
		opt.Settings[k] = string(v)
	}
	if len(meta.DataFiles) > 0 {
		opt.DataDir = t.TempDir()
	}
	for name, content := range meta.DataFiles {
		p := filepath.Join(opt.DataDir, filepath.FromSlash(name))
		must(t, os.MkdirAll(filepath.Dir(p), 0o755))
		must(t, os.WriteFile(p, content, 0o644))
	}
	s := &target{servertest.Start(t, opt), testnet.Dialer(t)}
	t.Cleanup(func() { s.stop(t) })
	return s
}

func (s *target) stop(t testing.TB) {
	t.Helper()
	if local := s.Local(); local != nil {
		must(t, local.Close())
	}
	s.Kill()
}

// restart stops the server and starts it on the data it left.
func (s *target) restart(t testing.TB) {
	t.Helper()
	s.stop(t)
	must(t, s.Start())
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func load(t testing.TB, file string) *Recording {
	t.Helper()
	rec, err := Load(filepath.Join("testdata", "client", file))
	if err != nil {
		t.Fatal(fmt.Errorf("testdata: %w", err))
	}
	return rec
}
