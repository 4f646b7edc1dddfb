// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"

	"paddock/internal/data/storage"
	"paddock/internal/sys/vfs"
	"paddock/proto"
)

var errNotLogged = errors.New("the files lack the server's last transaction")

// committed returns the zxid up to which the log beside the snapshots in dir is committed. For a single
// server that is storage.Latest. A member's log may end in proposals, and no file says where they begin.
func (r *run) committed(dir string) (proto.Zxid, error) {
	text, err := vfs.ReadFile(r.FS, filepath.Join(dir, storage.CurrentEpoch))
	if r.Uncommitted || errors.Is(err, fs.ErrNotExist) {
		return storage.Latest, nil
	}
	if err != nil {
		return 0, err
	}
	srvr, err := r.Srvr()
	if srvr.Mode == "read-only" { // its tree may hold proposals
		err = errors.New("the server is read-only")
	}
	if err != nil {
		return 0, fmt.Errorf("only a member that serves knows which of its transactions are committed: %w "+
			"(if the ensemble is down, --uncommitted copies the whole log)", err)
	}
	z := srvr.Zxid // the last that it has applied; after an election it may be the new epoch with the counter 0
	// A member saves an epoch after it has dropped the proposals that the new leader lacks.
	if epoch, _ := strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64); epoch < int64(z.Epoch()) {
		return 0, notLogged(z)
	}
	return z, nil
}

func notLogged(z proto.Zxid) error {
	return fmt.Errorf("%w, %s: are they those of another server, or of an observer with syncEnabled=false? "+
		"If the logs are elsewhere, write DATADIR,DATALOGDIR", errNotLogged, z)
}

// syncLog makes what was read of a single server's log durable, which commits it. The server may not have got that far.
func syncLog(fsys vfs.FS, path string) error {
	f, err := vfs.Open(fsys, path)
	if err != nil {
		return err
	}
	defer f.Close()
	// Read-only media have nothing to sync, and Windows does not let a reader do it.
	if err = f.Datasync(); errors.Is(err, syscall.EROFS) || errors.Is(err, syscall.EINVAL) || errors.Is(err, fs.ErrPermission) {
		return nil
	}
	return err
}
