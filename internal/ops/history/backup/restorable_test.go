// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"paddock/internal/data/storage"
	"paddock/internal/ops/history/past"
	"paddock/internal/ops/probe/control"
	"paddock/internal/ops/progress"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
	"paddock/proto"
)

func TestBrokenBackupIsNotContinued(t *testing.T) {
	for name, spoil := range map[string]func(dir string){
		"a log is missing":          func(dir string) { must(t, os.Remove(filepath.Join(dir, "log.1"))) },
		"a log is damaged":          func(dir string) { damage(t, dir, "log.1") },
		"the snapshot is cut short": func(dir string) { must(t, os.Truncate(filepath.Join(dir, "snapshot.0"), 100)) },
	} {
		t.Run(name, func(t *testing.T) {
			source, dir := early(t), t.TempDir()
			must(t, os.Remove(filepath.Join(source, "snapshot.d")))
			must(t, os.Remove(filepath.Join(source, "snapshot.1f")))
			backUp(t, ofDir(source), dir)
			spoil(dir)
			_, err := ToDir(t.Context(), ofDir(source), dir)
			wantError(t, err, "back up into a new directory")
		})
	}
}

func TestLogsInAnotherDirectory(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		opt := settings()
		opt.Settings["dataLogDir"] = t.TempDir()
		s, dir := servertest.Start(t, opt), t.TempDir()
		backUp(t, ofServer(t, s), dir) // a new server has no logs anywhere
		c := connect(t, s)
		servertest.Await(t, "two more snapshots", func() bool {
			_, err := c.Set(t.Context(), "/", nil, -1)
			must(t, err)
			return strings.Count(names(t, filepath.Join(s.DataDir, versionDir)), " snapshot.") >= 2
		})
		apaches := recorded(t, "rolled-standalone", "log.1", "log.f", "log.21", "log.31", "log.44", "log.53", "log.5e")
		for _, source := range []string{s.DataDir, apaches} {
			_, err := ToDir(t.Context(), ofDir(source), dir)
			wantError(t, err, "DATADIR,DATALOGDIR")
		}
		both := ofServer(t, s)
		both.LogDir = opt.Settings["dataLogDir"]
		if r := backUp(t, both, dir); r.Full || r.Last != c.LastZxid() {
			t.Errorf("%+v, want an increment up to %s", r, c.LastZxid())
		}
	})
}

func TestRestoredServerHasNoLogs(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s := servertest.Start(t, settings())
		to := control.Admin{Dial: testnet.NetDial(t), Authorization: "ip", Servers: []string{startAdmin(t, s)}}
		for _, from := range []string{early(t), recorded(t, "rolled-standalone")} {
			_, err := RestoreOnline(t.Context(), &past.Files{DataDir: from}, past.Moment{}, to, RestoreOptions{})
			must(t, err)
			dir := t.TempDir()
			backUp(t, ofServer(t, s), dir)
			wantState(t, dir, s.DataDir, storage.Latest)
		}
	})
}

// The server starts from its newest snapshot and never misses that log.
func TestLastLogOfAnEpochIsMissing(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		e := servertest.NewEnsemble(t, "ppp", settings())
		e.Start(1, 2)
		s := e.Server(e.Leader())
		_, err := connect(t, s).Create(t.Context(), "/large", make([]byte, 100<<10), open, 0)
		must(t, err)
		e.Stop(1)
		e.Stop(2)
		e.Start(1, 2)
		e.Leader()
		last := create(t, s, "/later")
		must(t, s.Stop())

		files := filepath.Join(s.DataDir, versionDir)
		state, err := (&past.Files{DataDir: files}).Tree(t.Context(), past.AtZxid(last))
		must(t, err)
		defer state.Close()
		source, dir := t.TempDir(), t.TempDir()
		_, err = WriteSnapshot(t.Context(), state.Tree, last, source, progress.None)
		must(t, err)
		for _, name := range []string{"snapshot.0", fmt.Sprintf("log.%x", int64(last-proto.Zxid(last.Counter())+1))} {
			must(t, os.Rename(filepath.Join(files, name), filepath.Join(source, versionDir, name)))
		}
		backUp(t, ofDir(source), dir)
		wantState(t, dir, source, storage.Latest)
		restoreDir(t, dir, past.Moment{}, t.TempDir())
	})
}
