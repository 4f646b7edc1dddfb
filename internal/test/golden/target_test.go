// SPDX-License-Identifier: Apache-2.0

package golden

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"paddock/internal/config/seclibs"
	"paddock/internal/server"
	"paddock/internal/test/servertest"
)

// targetEnv names a command that runs another server in place of the one in this module: it is run as "CMD zoo.cfg",
// in the foreground, with the -D flags of the recording in SERVER_JVMFLAGS (zkServer.sh start-foreground does). The
// recordings must pass against Apache ZooKeeper 3.9.5 this way; that is how the replayer itself is checked.
const targetEnv = "PADDOCK_GOLDEN_TARGET_CMD"

// againstApache reports whether the tests run against the recorded implementation: nothing deviates then, and the requests
// that it does not survive are not sent.
func againstApache() bool { return os.Getenv(targetEnv) != "" }

// target is the server under test.
type target struct{ *servertest.Server }

// start runs a server with the settings and data files of meta.
func start(t testing.TB, meta Meta) *target {
	t.Helper()
	opt := servertest.Options{
		Command:  strings.Fields(os.Getenv(targetEnv)),
		Hooks:    server.Options{Security: seclibs.Libraries{}},
		DataDir:  t.TempDir(),
		Settings: map[string]string{"tickTime": "", "4lw.commands.whitelist": "", "initLimit": "10", "syncLimit": "5"},
		JVMFlags: "-Dzookeeper.admin.enableServer=false -Dzookeeper.4lw.commands.whitelist=* " + strings.Join(meta.Server.Flags(), " "),
	}
	for k, v := range meta.Server.Cfg {
		opt.Settings[k] = string(v)
	}
	for name, content := range meta.DataFiles {
		p := filepath.Join(opt.DataDir, filepath.FromSlash(name))
		must(t, os.MkdirAll(filepath.Dir(p), 0o755))
		must(t, os.WriteFile(p, content, 0o644))
	}
	s := &target{servertest.Start(t, opt)}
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
