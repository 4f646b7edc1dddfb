// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"cmp"
	"fmt"
	"os"
	"syscall"

	"paddock/internal/data/datadir"
	"paddock/internal/sys/vfs"
)

// maxReserve is room for two logs of the default preAllocSize, in bytes.
const maxReserve = 128 << 20

// checkRoom refuses files that do not fit into dir. A server stops if its disk is full even for a moment,
// so a failed write would be too late. The error is ENOSPC, which lets old chains expire.
func (r *run) checkRoom(dir string, files []*file) error {
	free, err := r.FS.Free(dir)
	if err != nil || len(files) == 0 { // some file systems report no size
		return nil
	}
	var size int64
	for _, f := range files {
		size += f.Size
	}
	reserve := r.reserve(dir)
	if size <= free-reserve {
		return nil
	}
	kept := ""
	if reserve > 0 {
		kept = fmt.Sprintf(", of which %d KiB are reserved for the server on the same disk", reserve>>10)
	}
	return fmt.Errorf("%w: the backup needs %d KiB, and %s has %d KiB free%s; nothing was copied",
		syscall.ENOSPC, size>>10+1, dir, free>>10, kept)
}

// tempFits reports whether a temporary file may grow by size bytes, and still leave the server its reserve.
func (r *run) tempFits(size int) bool {
	dir := os.TempDir()
	free, err := r.FS.Free(dir)
	if err != nil || free-int64(size) >= maxReserve {
		return true
	}
	return int64(size) <= free-r.reserve(dir)
}

// reserve returns the bytes that must stay free in dir. A volume that has only backups may be filled.
func (r *run) reserve(dir string) int64 {
	own, err := vfs.Device(dir)
	if err != nil || !r.serverUses(own) {
		return 0
	}
	capacity, err := r.FS.Capacity(dir)
	if err != nil {
		return maxReserve
	}
	return min(maxReserve, capacity/8)
}

// serverUses reports whether a device has the server's snapshots or logs. A version-2 may be a mount or a link.
func (r *run) serverUses(device string) bool {
	logDir := cmp.Or(r.LogDir, r.DataDir)
	for _, dir := range []string{r.DataDir, datadir.Files(r.DataDir), logDir, datadir.Files(logDir)} {
		if found, err := vfs.Device(dir); err == nil && found == device {
			return true
		}
	}
	return false
}
