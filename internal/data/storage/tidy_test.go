// SPDX-License-Identifier: Apache-2.0

package storage

import (
	"bytes"
	"log/slog"
	"path/filepath"
	"strings"
	"testing"

	"paddock/internal/sys/vfs"
)

func TestStartKeepsALogWithABadBlock(t *testing.T) {
	const ample = 1 << 40
	zero := func(n int) func([]byte) []byte {
		return func(b []byte) []byte {
			clear(b[4096 : 4096+n])
			return b
		}
	}
	for name, tc := range map[string]struct {
		txns   int
		damage func([]byte) []byte
		free   int64
		copies int
		want   string
	}{
		"a bad block":                {200, zero(4096), ample, 1, "may have been acknowledged. A copy"},
		"a hole too large to search": {80_000, zero(tailWindow), ample, 1, "may have been acknowledged. A copy"},
		"no disk space":              {200, zero(4096), logRoom, 0, "may have been acknowledged. Failed to save"},
		"a partial last entry":       {200, func(b []byte) []byte { return b[:len(b)-5] }, ample, 0, "never acknowledged"},
	} {
		t.Run(name, func(t *testing.T) {
			var messages strings.Builder
			disk := &sizedDisk{FS: vfs.OS, free: tc.free}
			o := testOptions(disk)
			o.DataDir, o.LogDir = t.TempDir(), t.TempDir()
			o.Logger = slog.New(slog.NewTextHandler(&messages, nil))
			started(t, o).Close()
			path := filepath.Join(o.LogDir, versionDir, "log.1")
			damaged := tc.damage(logOf(1, tc.txns))
			putFile(disk, path, damaged)

			for range 2 { // the second start has nothing to copy
				s, err := Open(o)
				if err != nil {
					t.Fatal(err)
				}
				_, err = s.Recover(newMapTree())
				if err != nil {
					t.Fatal(err)
				}
				s.Close()
			}
			if strings.Count(messages.String(), tc.want) != 1 {
				t.Errorf("want %q once in:\n%s", tc.want, &messages)
			}
			copies, _ := filepath.Glob(filepath.Join(o.LogDir, ".paddock.kept", "*", "log.1"))
			if len(copies) != tc.copies {
				t.Fatalf("the copies are %q", copies)
			}
			for _, path := range copies {
				if got, err := vfs.ReadFile(disk, path); !bytes.Equal(got, damaged) {
					t.Errorf("the copy has %d of %d bytes: %v", len(got), len(damaged), err)
				}
			}
		})
	}
}
