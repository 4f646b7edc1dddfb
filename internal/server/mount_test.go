// SPDX-License-Identifier: Apache-2.0

//go:build unix

package server_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"paddock/internal/sys/vfs"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testutil"
	"paddock/zk"
)

func TestServerStopsIfItsDirectoryIsReplaced(t *testing.T) {
	for _, name := range []string{"data", "logs"} {
		t.Run(name, func(t *testing.T) {
			top := t.TempDir()
			s := servertest.Start(t, servertest.Options{
				DataDir:  filepath.Join(top, "data"),
				Settings: map[string]string{"dataLogDir": filepath.Join(top, "logs"), "snapCount": "20"},
			})
			c := servertest.Connect(t, s.Addr())
			dir := filepath.Join(top, name, "version-2")
			if err := errors.Join(os.Rename(dir, dir+".hidden"), os.Mkdir(dir, 0o755)); err != nil {
				t.Fatal(err)
			}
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
