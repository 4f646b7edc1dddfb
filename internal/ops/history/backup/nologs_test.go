// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"paddock/internal/data/datadir"
	"paddock/internal/observe/audit"
	"paddock/internal/ops/evidence"
	"paddock/internal/ops/history/manifest"
	"paddock/internal/ops/history/past"
	"paddock/internal/ops/probe/words"
)

// noteLogs writes the note in which a server names its log directory, and returns dataDir.
func noteLogs(t *testing.T, dataDir, logDir string) string {
	text := fmt.Appendf(nil, `{"dataDir":%q,"dataLogDir":%q}`, dataDir, logDir)
	must(t, os.WriteFile(datadir.ServerNotePath(dataDir), text, private))
	return dataDir
}

// notedAsComplete returns a server's directory with the files in dir, and a note that it has no logs elsewhere.
func notedAsComplete(t *testing.T, dir string) string {
	home := t.TempDir()
	must(t, os.Rename(dir, filepath.Join(home, versionDir)))
	return noteLogs(t, home, home)
}

func TestSnapshotsWithoutLogs(t *testing.T) {
	reporting := func(srvr words.Srvr, err error) func(*testing.T, *Options) {
		return func(_ *testing.T, opt *Options) { opt.Srvr = func() (words.Srvr, error) { return srvr, err } }
	}
	hadWriters := func(t *testing.T, opt *Options) {
		clients, _ := audit.ClientFiles(noteLogs(t, opt.DataDir, opt.DataDir))
		must(t, os.WriteFile(clients.Path, []byte("{}\n"), private))
	}
	for _, c := range []struct {
		name    string
		prepare func(*testing.T, *Options)
		ok      bool
	}{
		{"nothing is known", func(*testing.T, *Options) {}, false},
		{"an empty log directory is named", func(t *testing.T, opt *Options) { opt.LogDir = t.TempDir() }, false},
		{"the server ends at the snapshot", reporting(words.Srvr{Mode: "standalone"}, nil), true},
		{"the server is in a later epoch", reporting(words.Srvr{Mode: "leader", Zxid: 2 << 32}, nil), false},
		{"another server responds", reporting(words.Srvr{Mode: "standalone"}, evidence.ErrOther), false},
		{"the note names this directory", func(t *testing.T, opt *Options) { noteLogs(t, opt.DataDir, opt.DataDir) }, true},
		{"the note names an empty directory", func(t *testing.T, opt *Options) {
			logDir := t.TempDir()
			must(t, os.Mkdir(filepath.Join(logDir, versionDir), 0o700))
			noteLogs(t, opt.DataDir, logDir)
		}, true},
		{"the noted volume is not mounted", func(t *testing.T, opt *Options) { noteLogs(t, opt.DataDir, t.TempDir()) }, false},
		{"clients have written to the stopped server", hadWriters, false},
		{"clients had written before the running leader was wiped", func(t *testing.T, opt *Options) {
			hadWriters(t, opt)
			reporting(words.Srvr{Mode: "leader", Zxid: 1 << 32}, nil)(t, opt)
		}, true},
		{"it is an unused restore", func(t *testing.T, opt *Options) {
			opt.DataDir = t.TempDir()
			restoreDir(t, early(t), past.Moment{}, opt.DataDir)
		}, true},
		{"it is a backup", func(t *testing.T, opt *Options) {
			opt.DataDir = filepath.Join(opt.DataDir, versionDir)
			must(t, os.WriteFile(filepath.Join(opt.DataDir, manifest.Name), new(manifest.Manifest).Encode(), private))
		}, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			opt, dir := ofDir(t.TempDir()), t.TempDir()
			files := filepath.Join(opt.DataDir, versionDir)
			must(t, os.Mkdir(files, 0o700))
			must(t, os.Rename(filepath.Join(early(t), "snapshot.0"), filepath.Join(files, "snapshot.0")))
			c.prepare(t, &opt)
			_, err := ToDir(t.Context(), opt, dir)
			if c.ok {
				must(t, err)
			} else if wantError(t, err, "has no logs"); names(t, dir) != "" {
				t.Errorf("the run has written %s", names(t, dir))
			}
		})
	}
}

func TestAdviceForAnIdleLeaderWithoutLogs(t *testing.T) {
	opt := ofDir(t.TempDir())
	must(t, os.Rename(filepath.Join(early(t), "snapshot.0"), filepath.Join(opt.DataDir, "snapshot.0")))
	opt.Srvr = func() (words.Srvr, error) { return words.Srvr{Mode: "leader", Zxid: 1 << 32}, nil }
	_, err := ToDir(t.Context(), opt, t.TempDir())
	wantError(t, err, "connect a client once")
}
