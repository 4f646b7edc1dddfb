// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"paddock/internal/data/datadir"
	"paddock/internal/sys/dirlock"
	"paddock/internal/sys/userdir"
	"paddock/internal/sys/vfs"
)

// disk puts up with a file system that cannot sync a directory.
var disk = vfs.WithoutDirSync(vfs.OS, func(string, error) {})

// Claim creates the directory of a backup, and keeps servers, backups and restores off it until
// unlock is called. It refuses a server's directory.
func Claim(dir string) (unlock func(), err error) {
	abs, _ := filepath.Abs(dir)
	if isData, _ := vfs.Exists(vfs.OS, filepath.Join(dir, versionDir)); isData || filepath.Base(abs) == versionDir {
		return nil, fmt.Errorf("%s is a server's directory: pass the backup destination as the argument, "+
			"and the server's directory with --from", dir)
	}
	return claim(dir)
}

func claim(dir string) (unlock func(), err error) {
	if err := makeDir(dir); err != nil {
		return nil, err
	}
	unlock, err = dirlock.LockIfPossible(dir)
	switch {
	case errors.Is(err, fs.ErrPermission):
		err = fmt.Errorf("%w; make %s writable for this user, or run the command as its owner", err, dir)
	case err != nil:
		err = fmt.Errorf("%w; a backup or a restore takes the same lock", err)
	}
	return unlock, err
}

// makeDir durably creates dir and its missing parents, for their owner alone.
func makeDir(dir string) error {
	dir = filepath.Clean(dir)
	parent := filepath.Dir(dir)
	if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) || parent == dir {
		return err
	}
	if err := makeDir(parent); err != nil {
		return err
	}
	if err := userdir.Mkdir(dir, 0o700); err != nil {
		return err
	}
	return disk.SyncDir(parent)
}

var errNotEmpty = errors.New("is not empty, and a restore deletes nothing")

// checkTarget returns an error unless a server's directory holds no data.
func checkTarget(dir string) error {
	// A server would not find version-2/version-2, and a version-2 in a backup would hide its files.
	if loose, _ := fs.Glob(os.DirFS(dir), "snapshot.*"); len(loose) > 0 || filepath.Base(dir) == versionDir {
		return fmt.Errorf("%s is a backup or a version-2 directory: specify the server's dataDir", dir)
	}
	dir = filepath.Join(dir, versionDir)
	entries, err := os.ReadDir(dir)
	entries = slices.DeleteFunc(entries, func(e fs.DirEntry) bool { return datadir.BeginHistoryAccepts(e.Name()) })
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case len(entries) > 0:
		return fmt.Errorf("%s %w: stop the server and move that directory away, or use --admin while it runs", dir, errNotEmpty)
	}
	return err
}
