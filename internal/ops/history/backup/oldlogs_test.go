// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"paddock/internal/data/datadir"
	"paddock/internal/ops/history/past"
	"paddock/internal/sys/vfs"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
)

// dateLogs gives the logs in dir a date before any restore of a test.
func dateLogs(t *testing.T, dir string) {
	logs, err := filepath.Glob(filepath.Join(dir, versionDir, "log.*"))
	must(t, err)
	for _, log := range logs {
		must(t, os.Chtimes(log, time.Time{}, time.Unix(1, 0)))
	}
}

func TestServerRefusesLogsFromBeforeARestore(t *testing.T) {
	for name, c := range map[string]struct {
		afterBackup func(*testing.T, *servertest.Server)
		refused     bool
	}{
		"the logs end before the snapshot": {afterBackup: func(*testing.T, *servertest.Server) {}},
		"a log passes the snapshot": {refused: true, afterBackup: func(t *testing.T, s *servertest.Server) {
			create(t, s, "/later")
		}},
		"a log ends at the snapshot": {refused: true, afterBackup: func(t *testing.T, s *servertest.Server) {
			connect(t, s).Detach()
		}},
		"a log begins after the snapshot": {refused: true, afterBackup: func(t *testing.T, s *servertest.Server) {
			connect(t, s).Detach() // this session has the zxid that the restored snapshot will get
			must(t, s.Stop())
			must(t, s.Start())
			create(t, s, "/later")
		}},
	} {
		t.Run(name, func(t *testing.T) {
			testnet.Bubble(t, func(t *testing.T) {
				opt, logDir, dir := settings(), t.TempDir(), t.TempDir()
				opt.Settings["dataLogDir"] = logDir
				s := servertest.Start(t, opt)
				create(t, s, "/first")
				source := ofServer(t, s)
				source.LogDir = logDir
				backUp(t, source, dir)
				c.afterBackup(t, s)
				empty(t, s)
				dateLogs(t, logDir)
				restoreDir(t, dir, past.Moment{}, s.DataDir)
				if c.refused {
					for range 2 { // the first attempt must not pass for a start
						wantError(t, s.Start(), "is from before the restore")
					}
					must(t, os.Rename(datadir.Files(logDir), filepath.Join(logDir, "old")))
					must(t, os.Mkdir(datadir.Files(logDir), 0o755))
				}
				must(t, s.Start())
				create(t, s, "/new")

				// The logs of the new data are accepted even if a copy has changed their dates.
				must(t, s.Stop())
				dateLogs(t, logDir)
				must(t, s.Start())
				wantChildren(t, "first new", s)
			})
		})
	}
}

// Apache's standalone server leaves no trace of its start, and a copy can date its logs before the restore.
func TestServerAcceptsCopiedLogsFromAfterARestore(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		opt, logDir, dir := settings(), t.TempDir(), t.TempDir()
		opt.Settings["dataLogDir"] = logDir
		s := servertest.Start(t, opt)
		create(t, s, "/first")
		source := ofServer(t, s)
		source.LogDir = logDir
		backUp(t, source, dir)
		empty(t, s)
		must(t, os.RemoveAll(datadir.Files(logDir)))
		must(t, os.Mkdir(datadir.Files(logDir), 0o755))
		restoreDir(t, dir, past.Moment{}, s.DataDir)
		must(t, s.Start())
		create(t, s, "/new")
		empty(t, s)
		restoreDir(t, dir, past.Moment{}, s.DataDir)
		must(t, datadir.RemoveStarted(vfs.OS, datadir.Files(s.DataDir)))
		must(t, datadir.RemoveStarted(vfs.OS, datadir.Files(logDir)))
		dateLogs(t, logDir)
		must(t, s.Start())
		wantChildren(t, "first new", s)
	})
}

// Apache's server starts with an old log that ends at the restored zxid, so the logs seem to have no gap.
func TestBackupDoesNotFollowLogsAcrossARestore(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s, dir := servertest.Start(t, settings()), t.TempDir()
		c := connect(t, s)
		backUp(t, ofServer(t, s), dir)
		_, _, err := c.CreateWithStat(t.Context(), "/lost", nil, open, 0)
		must(t, err)
		c.Detach()
		must(t, s.Stop())
		log := filepath.Join(datadir.Files(s.DataDir), "log.1")
		old, err := os.ReadFile(log)
		must(t, err)
		must(t, s.Start())
		empty(t, s)
		restoreDir(t, dir, past.Moment{}, s.DataDir)
		must(t, s.Start())
		create(t, s, "/new")
		must(t, s.Stop())
		must(t, os.WriteFile(log, old, private))
		if _, err := ToDir(t.Context(), ofDir(s.DataDir), dir); !errors.Is(err, ErrGap) {
			t.Errorf("got %v, want a gap", err)
		}
	})
}

// A new session does not change the digest, so the backup and the restored server have equal trees at that zxid.
func TestBackupDoesNotTakeARestoreForItsLastTransaction(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s, earlier, dir := servertest.Start(t, settings()), t.TempDir(), t.TempDir()
		create(t, s, "/kept")
		backUp(t, ofServer(t, s), earlier)
		connect(t, s).Detach()
		end := backUp(t, ofServer(t, s), dir).Last
		empty(t, s)
		restoreDir(t, earlier, past.Moment{}, s.DataDir)
		if z, _ := datadir.RestoredZxid(vfs.OS, datadir.Files(s.DataDir)); z != end {
			t.Fatalf("the restore has the zxid %s, want %s", z, end)
		}
		must(t, s.Start())
		create(t, s, "/new")
		if _, err := ToDir(t.Context(), ofServer(t, s), dir); !errors.Is(err, ErrOtherHistory) {
			t.Errorf("got %v, want another history", err)
		}
	})
}
