// SPDX-License-Identifier: Apache-2.0

//go:build unix

package server_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"paddock/internal/sys/vfs"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testutil"
	"paddock/zk"
)

// Renaming a directory into place has the effect of a mount, and needs no privileges.
func TestLateMountStopsTheServer(t *testing.T) {
	for name, tc := range map[string]struct {
		mountPoint string
		staleFiles bool // the server starts on old files beneath the mount point
	}{
		"over an empty dataDir":    {"data/version-2", false},
		"over a stale dataDir":     {"data/version-2", true},
		"over an empty dataLogDir": {"logs/version-2", false},
		"over a stale dataLogDir":  {"logs/version-2", true},
	} {
		t.Run(name, func(t *testing.T) {
			check := func(err error) {
				t.Helper()
				if err != nil {
					t.Fatal(err)
				}
			}
			top := t.TempDir()
			dir, disk := filepath.Join(top, tc.mountPoint), filepath.Join(top, "disk")
			s := servertest.Start(t, servertest.Options{
				LosesFiles: true,
				DataDir:    filepath.Join(top, "data"),
				Settings:   map[string]string{"dataLogDir": filepath.Join(top, "logs"), "snapCount": "20"},
			})
			if tc.staleFiles {
				check(s.Stop())
				check(os.Chtimes(dir, time.Time{}, time.Now().AddDate(-1, 0, 0)))
				check(s.Start())
			}
			c := servertest.Connect(t, s.Addr())
			check(os.Mkdir(disk, 0o755))
			check(os.Chtimes(disk, time.Time{}, time.Now().Add(-time.Hour)))
			check(os.Rename(dir, dir+".hidden"))
			check(os.Rename(disk, dir))
			go func() { // until the log rolls
				var err error
				for err == nil {
					_, err = c.Create(t.Context(), "/n", nil, zk.OpenACL, zk.Sequential)
				}
			}()
			fatal := s.Local().Fatal()
			testutil.Await(t, "the server to stop", func() bool { return len(fatal) > 0 })
			if err := <-fatal; !errors.Is(err, vfs.ErrDirReplaced) {
				t.Errorf("stopped with %v", err)
			}
			s.Kill()
			if files, err := os.ReadDir(dir); err != nil || len(files) > 0 {
				t.Errorf("the new directory has %v, %v", files, err)
			}
		})
	}
}

// A playbook changes the directories of all running members, and only then restarts them.
func TestLiveCopyLosesNoWrites(t *testing.T) {
	const swap = "; mv version-2 old; mv new version-2"
	for name, script := range map[string]string{
		"cp -a":    "cp -a version-2 new" + swap,
		"cp -r":    "cp -r version-2 new" + swap,
		"tar":      "mkdir new; tar -cf - -C version-2 . | tar -xf - -C new" + swap,
		"deletion": "rm -r version-2",
	} {
		for _, restarted := range []bool{false, true} {
			runInBubble(t, fmt.Sprintf("%s/restarted=%t", name, restarted), func(t *testing.T) {
				c := newClusterOnDisk(t, "ppp", "forceSync=no")
				if restarted {
					c.Start()
					c.Leader()
					c.stopAll()
				}
				for _, s := range c.Servers {
					s.Hooks.DirGuard = new(vfs.DirGuard)
				}
				c.Start()
				leader := c.Leader()
				client := c.connect(leader)
				c.create(client, "/before")
				time.Sleep(5 * time.Second) // until no file is being written
				for _, s := range c.Servers {
					shell(t, s, "cd $d; "+script)
					c.must(s.Hooks.DirGuard.Check()) // as the client log does
					s.Hooks.DirGuard = nil
				}
				c.create(client, "/after")
				c.awaitRepair(1, 2, 3)
				c.stopAll()
				c.Start()
				c.Leader()
				for _, s := range c.Servers {
					c.has(s.ID, "/before", "/after")
				}
			})
		}
	}
}
