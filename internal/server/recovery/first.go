// SPDX-License-Identifier: Apache-2.0

package recovery

import (
	"context"
	"log/slog"
	"runtime/debug"
	"time"

	"paddock/internal/data/datadir"
	"paddock/internal/server/ensemble"
	"paddock/internal/sys/dirlock"
	"paddock/internal/sys/userdir"
	"paddock/internal/sys/vfs"
)

// The pauses between the attempts of a FirstRestore.
const firstPause, longestPause = time.Second, time.Minute

// A FirstRestore gives a new installation the tree of a backup in place of an empty tree. It restores into
// a staging directory, which no start reads, and installs the result by one rename. So after a crash at any
// point the server has the whole tree, or is still new and begins again.
type FirstRestore struct {
	DataDir, LogDir string
	Restore         func(ctx context.Context, dataDir string) error // as paddock restore --to
	Log             *slog.Logger
}

func (f *FirstRestore) staging() string { return datadir.FirstRestoreDir(f.DataDir) }

// BeforeStart restores the backup for a standalone server. It tries until that has worked or ctx ends.
func (f *FirstRestore) BeforeStart(ctx context.Context) error {
	if !f.stage(ctx, func() bool { return true }) {
		return ctx.Err()
	}
	return f.Install()
}

// BesideMember runs beside an empty member, and stages the backup if the ensemble waits for that. It then
// returns true: the caller must stop the server, call Install and start again. It returns false when the
// member has a leader's data, or ctx ends.
func (f *FirstRestore) BesideMember(ctx context.Context, health func() ensemble.Health) bool {
	due := func() bool { return health().LineageStatus.RestoreDue }
	for {
		poll(ctx, func() bool { return due() || health().Serving })
		if ctx.Err() != nil || health().Serving {
			_ = userdir.RemoveAll(f.staging()) // it only takes room
			return false
		}
		if f.stage(ctx, due) && due() {
			return true
		}
	}
}

// stage tries to restore the backup for as long as that is due, and reports whether it has worked.
func (f *FirstRestore) stage(ctx context.Context, due func() bool) bool {
	for pause := firstPause; ctx.Err() == nil && due(); pause = min(2*pause, longestPause) {
		f.Log.Info("this is the first start: restoring the backup")
		err := userdir.RemoveAll(f.staging())
		if err == nil {
			err = f.Restore(ctx, f.staging())
		}
		debug.FreeOSMemory() // which also closes the download, and frees its room
		if err == nil || ctx.Err() != nil {
			return err == nil
		}
		f.Log.Error("failed to restore the backup; not serving clients until a retry succeeds", "err", err, "next_attempt_in", pause)
		select {
		case <-ctx.Done():
		case <-time.After(pause):
		}
	}
	return false
}

// Install makes the staged tree the data of the stopped server, unless the server has got other data meanwhile.
func (f *FirstRestore) Install() error {
	unlock, err := dirlock.LockIfPossible(f.DataDir)
	if err != nil {
		return err
	}
	defer unlock()
	defer userdir.RemoveAll(f.staging())
	if !datadir.Inspect(vfs.OS, f.DataDir, f.LogDir).Unused() {
		f.Log.Warn("skipping the restore: this server has received data in the meantime")
		return nil
	}
	if err := userdir.MkdirAll(f.LogDir, 0o755); err != nil {
		return err
	}
	return datadir.InstallData(f.staging(), f.DataDir, f.LogDir)
}
