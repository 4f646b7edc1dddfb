// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"path/filepath"
	"strings"
	"testing"

	"paddock/internal/data/storage"
	"paddock/internal/ops/history/past"
	"paddock/internal/sys/dirlock"
	"paddock/internal/sys/vfs"
	"paddock/internal/test/dirtest"
	"paddock/proto"
)

func TestRestoreSurvivesPowerFailure(t *testing.T) {
	for name, logs := range map[string]string{"one directory": "new/data", "separate log directory": "logs"} {
		t.Run(name, func(t *testing.T) {
			from, root := &past.Files{DataDir: early(t)}, t.TempDir()
			dataDir, logDir := filepath.Join(root, "new/data"), filepath.Join(root, logs)
			tracked := dirtest.Install(t, &disk, root)
			_, err := RestoreDir(t.Context(), from, past.Moment{}, dataDir, logDir, RestoreOptions{})
			must(t, err)
			tracked.CheckSynced(dirlock.Name, "tmp-restore") // neither holds data
		})
	}
}

// If a log of the earlier restore came back, the server would replay it onto the new tree, or refuse to start.
func TestSecondRestoreSyncsTheRemovalOfLogs(t *testing.T) {
	from, dataDir, logDir := &past.Files{DataDir: early(t)}, t.TempDir(), t.TempDir()
	_, err := RestoreDir(t.Context(), from, past.Moment{}, dataDir, logDir, RestoreOptions{})
	must(t, err)
	store, err := storage.Open(storage.Options{DataDir: dataDir, LogDir: logDir})
	must(t, err)
	var b storage.Batch
	b.Add(&proto.Txn{Session: 1, Zxid: 0x22, Type: proto.OpCreateSession, Body: &proto.CreateSessionTxn{TimeOut: 4000}})
	must(t, store.Log().AppendSync(&b))
	must(t, store.Close())

	tracked := dirtest.Install(t, &disk, logDir)
	_, err = RestoreDir(t.Context(), from, past.AtZxid(0x1d), dataDir, logDir, RestoreOptions{})
	must(t, err)
	tracked.CheckSynced()
}

// A file system may reorder unsynced renames. That could leave a gap between the logs, or a manifest without its files.
func TestBackupSyncsEachRenameBeforeTheNext(t *testing.T) {
	m := inMemory(t)
	opt := ofDir("/data")
	opt.FS = hooked{m, func(string) error {
		files, err := m.ReadDir("/backup")
		must(t, err)
		crashed := m.CrashClone(nil)
		for _, f := range files {
			if !strings.HasPrefix(f.Name, "log.") && !strings.HasPrefix(f.Name, "snapshot.") {
				continue
			}
			if exists, _ := vfs.Exists(crashed, filepath.Join("/backup", f.Name)); !exists {
				t.Fatalf("the backup continues before the name %s is durable", f.Name)
			}
		}
		return nil
	}}
	backUp(t, opt, "/backup")
}

// A sync of the server's log may have to wait for all unsynced data on the disk, so a backup must not accumulate it.
func TestBackupSyncsEachFullStep(t *testing.T) {
	m := vfs.NewMem()
	must(t, m.MkdirAll("/backup", 0o700))
	f, err := vfs.Create(m, "/backup/file")
	must(t, err)
	defer f.Close()
	must(t, m.SyncDir("/backup"))
	_, err = synced{f}.Write(make([]byte, step))
	must(t, err)
	info, err := m.CrashClone(nil).Stat("/backup/file")
	must(t, err)
	if info.Size != step {
		t.Errorf("%d bytes are synced, want %d", info.Size, step)
	}
}
