// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"errors"
	"io"
	"syscall"
	"testing"

	"paddock/internal/sys/vfs"
)

// A sizedDisk reports a size that writes do not change. Without a capacity it reports none.
type sizedDisk struct {
	vfs.FS
	free, capacity int64
}

func (d sizedDisk) Free(string) (int64, error) {
	if d.capacity == 0 {
		return 0, errors.ErrUnsupported
	}
	return d.free, nil
}

func (d sizedDisk) Capacity(string) (int64, error) { return d.capacity, nil }

func TestBackupLeavesRoomForTheServer(t *testing.T) {
	for name, c := range map[string]struct {
		spare, capacity int64 // spare is what would be free after the backup
		shared, fits    bool
	}{
		"its own volume, to the brim":  {spare: 0, capacity: 1 << 40, fits: true},
		"its own volume, too small":    {spare: -1, capacity: 1 << 40},
		"the server's disk":            {spare: 128 << 20, capacity: 1 << 40, shared: true, fits: true},
		"the server's disk, too full":  {spare: 128<<20 - 1, capacity: 1 << 40, shared: true},
		"a small disk":                 {spare: 8 << 20, capacity: 64 << 20, shared: true, fits: true},
		"a small disk, too full":       {spare: 8<<20 - 1, capacity: 64 << 20, shared: true},
		"a file system without a size": {spare: -1, shared: true, fits: true},
	} {
		t.Run(name, func(t *testing.T) {
			opt, dir := ofDir(early(t)), t.TempDir()
			if !c.shared {
				opt.FS, opt.DataDir, dir = inMemory(t), "/data", "/volume"
				must(t, opt.FS.MkdirAll(dir, 0o700))
			}
			full, err := ToStream(t.Context(), opt, io.Discard, nil)
			must(t, err)
			opt.FS = sizedDisk{opt.FS, full.Bytes + c.spare, c.capacity}
			_, err = ToDir(t.Context(), opt, dir)
			written, _ := opt.FS.ReadDir(dir)
			if c.fits && err != nil || !c.fits && (!errors.Is(err, syscall.ENOSPC) || len(written) > 0) {
				t.Errorf("got the error %v and the files %v", err, written)
			}
		})
	}
}

func TestTrialLeavesRoomForTheServer(t *testing.T) {
	opt := ofDir(early(t))
	t.Setenv("TMPDIR", t.TempDir())
	opt.FS = sizedDisk{opt.FS, maxReserve + 100, 1 << 40}
	fits := newRun(t.Context(), opt).trialFiles(opt.DataDir, "", nil).TempFits
	if !fits(100) || fits(101) {
		t.Errorf("100 bytes fit: %t; 101 bytes fit: %t", fits(100), fits(101))
	}
}
