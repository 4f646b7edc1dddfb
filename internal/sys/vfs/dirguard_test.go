// SPDX-License-Identifier: Apache-2.0

//go:build unix

package vfs

import (
	"errors"
	"os"
	"testing"
	"time"
)

// Retargeting a symbolic link has the effect of a mount, and needs no privileges.
func TestDirGuard(t *testing.T) {
	for name, modify := range map[string]func(FS) error{
		"create": func(f FS) error { return WriteFileAtomic(f, "data/new", nil) },
		"truncate": func(f FS) error {
			file, err := Create(f, "data/file")
			if err != nil {
				return err
			}
			return file.Close()
		},
		"read": func(f FS) error {
			_, err := ReadFile(f, "data/file")
			return err
		},
		"rename": func(f FS) error { return f.Rename("data/file", "data/new") },
		"link":   func(f FS) error { return f.Link("data/file", "data/new") },
		"remove": func(f FS) error { return f.Remove("data/file") },
		"mkdir":  func(f FS) error { return f.MkdirAll("data/new", 0o755) },
	} {
		for target, want := range map[string]error{"loaded": nil, "other": ErrDirReplaced, "copy": nil} {
			t.Run(name+"/"+target, func(t *testing.T) {
				check := func(err error) {
					t.Helper()
					if err != nil {
						t.Fatal(err)
					}
				}
				t.Chdir(t.TempDir())
				for _, dir := range []string{"loaded", "other", "copy"} {
					check(os.Mkdir(dir, 0o755))
					check(os.WriteFile(dir+"/file", []byte("kept"), 0o644))
				}
				started := time.Unix(1_700_000_000, 500_000_000)
				check(os.Chtimes("loaded", started, started))
				check(os.Chtimes("copy", started, started.Truncate(time.Second)))
				check(os.Chtimes("other", started, started.Add(-time.Second)))
				check(os.Symlink("loaded", "data"))
				var guard DirGuard
				var reported error
				check(guard.Pin(func(err error) { reported = err }, ".", "data"))
				defer guard.Close()
				check(os.Remove("data"))
				check(os.Symlink(target, "data"))

				err := modify(guard.Wrap(OS))
				if !errors.Is(err, want) || !errors.Is(reported, want) {
					t.Errorf("returned %v and reported %v, want %v", err, reported, want)
				}
				files, err := OS.ReadDir("other")
				if len(files) != 1 || files[0].Name != "file" || files[0].Size == 0 {
					t.Errorf("the other directory has changed: %v, %v", files, err)
				}
			})
		}
	}
}
