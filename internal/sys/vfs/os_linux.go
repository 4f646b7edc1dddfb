// SPDX-License-Identifier: Apache-2.0

package vfs

import (
	"cmp"
	"errors"
	"math"
	"math/bits"
	"os"
	"syscall"
)

// Datasync calls fdatasync(2). The call goes through Go's scheduler, so other
// goroutines keep running while the file system is stalled.
func (f osFile) Datasync() error {
	rc, err := f.SyscallConn()
	if err != nil {
		return err
	}
	flush := func(fd uintptr) {
		for err = syscall.EINTR; err == syscall.EINTR; {
			err = syscall.Fdatasync(int(fd))
		}
	}
	if rc.Control(flush) != nil {
		err = os.ErrClosed
	}
	if err != nil {
		return &os.PathError{Op: "fdatasync", Path: f.Name(), Err: err}
	}
	return nil
}

func (osFS) Free(name string) (int64, error) {
	return statfs(name, func(st *syscall.Statfs_t) uint64 { return uint64(st.Bavail) })
}

func (osFS) Capacity(name string) (int64, error) {
	return statfs(name, func(st *syscall.Statfs_t) uint64 { return uint64(st.Blocks) })
}

// statfs returns a count of blocks in bytes.
func statfs(name string, count func(*syscall.Statfs_t) uint64) (int64, error) {
	var st syscall.Statfs_t
	if err := syscall.Statfs(name, &st); err != nil {
		return 0, &os.PathError{Op: "statfs", Path: name, Err: err}
	}
	free, ok := freeBytes(uint64(st.Blocks), count(&st), uint64(st.Frsize), uint64(st.Bsize))
	if !ok {
		return 0, &os.PathError{Op: "statfs", Path: name, Err: errors.ErrUnsupported}
	}
	return free, nil
}

// freeBytes converts block counts to free bytes. The counts are in units of Frsize, as in
// statvfs(3), or of Bsize on old kernels that omit it. ok is false if the file system
// reports no blocks at all.
func freeBytes(blocks, free, fragment, block uint64) (n int64, ok bool) {
	hi, lo := bits.Mul64(free, cmp.Or(fragment, block))
	if hi > 0 || lo > math.MaxInt64 {
		return math.MaxInt64, blocks > 0
	}
	return int64(lo), blocks > 0
}
