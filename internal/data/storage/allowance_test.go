// SPDX-License-Identifier: Apache-2.0

package storage

import (
	"math"
	"strings"
	"testing"

	"paddock/internal/sys/vfs"
)

// unequalDisks reports another size for the directory of the logs, so that it counts as a disk of its own.
type unequalDisks struct{ vfs.FS }

func (unequalDisks) Capacity(name string) (int64, error) {
	if strings.HasPrefix(name, "/logs") {
		return 2 << 30, nil
	}
	return 1 << 30, nil
}

// withSixSnapshots returns a store whose snapshots have 3,000 bytes each, and whose six logs have 16,000.
// A purge would remove three snapshots and two logs, since log.3 may hold what follows snapshot.4.
func withSixSnapshots(t *testing.T, fs vfs.FS) *Store {
	s := &Store{fs: fs, snapDir: "/snapshots", logDir: "/logs"}
	for i := range 6 {
		putSized(t, fs, s.snapDir, "snapshot."+"123456"[i:i+1], 3000)
		putSized(t, fs, s.logDir, "log."+"123567"[i:i+1], 16_000)
	}
	return s
}

func putSized(t *testing.T, fs vfs.FS, dir, name string, size int) {
	if err := fs.MkdirAll(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	if err := putFile(fs, dir+"/"+name, make([]byte, size)); err != nil {
		t.Fatal(err)
	}
}

func TestAllowance(t *testing.T) {
	const retained, oldSnapshots, oldLogs = 9000, 9000, 32_000
	const free = logRoom + 64_000
	for _, tc := range []struct {
		name     string
		free     int64
		twoDisks bool
		want     Allowance
	}{
		{"one disk gains all purgeable files", free, false,
			Allowance{(free + oldLogs + oldSnapshots) / 16, (retained + (64_000+oldLogs+oldSnapshots)/3) / 3}},
		{"two disks gain their own", free, true,
			Allowance{(free + oldLogs) / 16, (retained + (64_000+oldSnapshots)/3) / 3}},
		{"a full disk has no room for a snapshot", 0, false,
			Allowance{(oldLogs + oldSnapshots) / 16, oldLogs + oldSnapshots - logRoom}},
		{"an unlimited disk does not overflow", math.MaxInt64, true,
			Allowance{(1<<62 + oldLogs) / 16, (retained + (1<<62+oldSnapshots-logRoom)/3) / 3}},
	} {
		var fs vfs.FS = &sizedDisk{FS: vfs.NewMem(), size: 1 << 30, free: tc.free}
		if tc.twoDisks {
			fs = unequalDisks{fs}
		}
		if got, err := withSixSnapshots(t, fs).Allowance(); got != tc.want || err != nil {
			t.Errorf("%s: got %+v and %v, want %+v", tc.name, got, err, tc.want)
		}
	}
}

func TestAllowanceDoesNotWaitForAPurge(t *testing.T) {
	s := withSixSnapshots(t, vfs.NewMem())
	s.purging.Lock()
	defer s.purging.Unlock()
	if _, err := s.Allowance(); err != ErrFilesInUse {
		t.Errorf("got %v", err)
	}
}
