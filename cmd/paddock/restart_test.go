// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"paddock/internal/test/servertest"
	"paddock/zk"
)

// The life of a server, with nothing that Windows lacks: it serves, takes snapshots, keeps a
// second server off its directory, and has all writes after a kill.
func TestServeSnapshotRestart(t *testing.T) {
	t.Parallel()
	s := servertest.Start(t, servertest.Options{Command: paddock("server").Args,
		Settings: map[string]string{"snapCount": "10", "fsync.warningthresholdms": "60000"}})
	createAndLeave(t, s, 0)
	version := int32(0)
	for range 3 {
		c, err := zk.Connect(t.Context(), s.Addr())
		must(t, err)
		began := int64(0)
		servertest.Await(t, "a new snapshot", func() bool {
			stat, err := c.Set(t.Context(), "/a", nil, version)
			must(t, err)
			if version++; began == 0 {
				began = int64(stat.Mzxid)
			}
			return newestSnapshot(s.DataDir) > began
		})
		c.Detach()
		s.Kill()
		must(t, s.Start())
	}
	out, _ := paddock("server", "--port", "0", s.ConfigFile()).CombinedOutput()
	if want := fmt.Sprintf("in use by another paddock server (process %d)", s.Process().Pid()); !strings.Contains(string(out), want) {
		t.Errorf("a second server: %s", out)
	}
	if lines := append(s.Log.Lines("level=ERROR"), s.Log.Lines("the file system")...); len(lines) > 0 {
		t.Error(lines)
	}
}

func newestSnapshot(dataDir string) (newest int64) {
	files, _ := filepath.Glob(filepath.Join(dataDir, "version-2", "snapshot.*"))
	for _, file := range files {
		var zxid int64
		if _, err := fmt.Sscanf(filepath.Base(file), "snapshot.%x\n", &zxid); err == nil {
			newest = max(newest, zxid)
		}
	}
	return newest
}
