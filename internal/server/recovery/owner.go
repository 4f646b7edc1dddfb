// SPDX-License-Identifier: Apache-2.0

package recovery

import (
	"fmt"
	"io/fs"
	"os"

	"paddock/internal/data/datadir"
	"paddock/internal/sys/vfs"
)

// serversFiles gives each file that root creates to the server's user, before the file replaces another.
// Under a strict umask, the server could otherwise not read its own files at the next start.
type serversFiles struct {
	vfs.FS
	dataDir string
}

func (s serversFiles) OpenFile(name string, flag int, perm fs.FileMode) (vfs.File, error) {
	f, err := s.FS.OpenFile(name, flag, perm)
	if err != nil || flag&os.O_CREATE == 0 {
		return f, err
	}
	if err := giveToServer(name, s.dataDir); err != nil {
		f.Close()
		return nil, err
	}
	return f, nil
}

// giveToServer gives a file the owner of the snapshots in dataDir.
func giveToServer(name, dataDir string) error {
	if err := vfs.ChownLike(name, datadir.Files(dataDir)); err != nil {
		return fmt.Errorf("run this command as the server's user: %w", err)
	}
	return nil
}
