// SPDX-License-Identifier: Apache-2.0

//go:build unix

package adminhttp

import (
	"errors"
	"os"
	"testing"
	"time"

	"paddock/internal/data/datadir"
	"paddock/internal/sys/vfs"
	"paddock/internal/test/testnet"
)

// A proof would renew the time of the late disk, and the server would then save its stale tree there.
func TestProofDoesNotHideALateMount(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s := startOnDisk(t, nil)
		dir, old := datadir.Files(s.cfg.DataDir), time.Unix(1_000_000, 0)
		s.host.BeforeFileChange()
		must(t, os.Rename(dir, dir+".hidden"))
		must(t, os.Mkdir(dir, 0o755))
		must(t, os.Chtimes(dir, old, old))

		if status := statusOfChange(t, ownerOf(s)); status == 200 {
			t.Error("the server accepted a proof on the late disk")
		}
		info, err := os.Stat(dir)
		must(t, err)
		if !info.ModTime().Equal(old) {
			t.Fatalf("the late disk was modified at %v", info.ModTime())
		}
		if err := <-s.zk.Fatal(); !errors.Is(err, vfs.ErrDirReplaced) {
			t.Errorf("stopped with %v", err)
		}
		s.host.Kill()
	})
}
