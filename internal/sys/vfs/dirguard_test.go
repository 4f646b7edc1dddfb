// SPDX-License-Identifier: Apache-2.0

//go:build unix

package vfs

import (
	"errors"
	"os"
	"runtime"
	"sync"
	"sync/atomic"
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

				err := modify(guard.FS())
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

func TestCheckDirIgnoresOtherDirectories(t *testing.T) {
	t.Chdir(t.TempDir())
	old := time.Unix(1_000_000, 0)
	var guard DirGuard
	defer guard.Close()
	err := errors.Join(
		os.Mkdir("data", 0o755), os.Mkdir("log", 0o755), guard.Pin(func(error) {}, "data", "log"),
		os.Rename("log", "hidden"), os.Mkdir("log", 0o755), os.Chtimes("log", old, old),
	)
	if err != nil {
		t.Fatal(err)
	}
	if err := guard.CheckDir("data"); err != nil {
		t.Errorf("the unchanged directory: %v", err)
	}
	if err := guard.CheckDir("log"); !errors.Is(err, ErrDirReplaced) {
		t.Errorf("the replaced directory: %v", err)
	}
}

// A write that landed in the older directory could empty a log there. It would also renew that directory's time,
// and so hide the mount from the guard.
func TestDirGuardDuringAMount(t *testing.T) {
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	for round := range 100 {
		t.Chdir(t.TempDir())
		for _, dir := range []string{"loaded", "other"} {
			check(os.Mkdir(dir, 0o755))
			check(os.WriteFile(dir+"/file", []byte(dir), 0o644))
			check(os.Symlink(dir, "to-"+dir))
		}
		yesterday := time.Now().AddDate(0, 0, -1)
		check(os.Chtimes("other", yesterday, yesterday))
		check(os.Rename("to-loaded", "data"))
		var guard DirGuard
		check(guard.Pin(func(error) {}, "data"))
		f := guard.FS()
		var mounted atomic.Bool
		var calls sync.WaitGroup
		for _, call := range []func(){
			func() { f.Link("data/file", "data/link") },
			func() { f.Rename("data/file", "data/link") },
			func() { f.Remove("data/file") },
			func() { f.MkdirAll("data/dir", 0o755); f.Remove("data/dir") },
			func() {
				if file, err := Create(f, "data/file"); err == nil {
					file.Close()
				}
			},
			func() {
				if text, _ := ReadFile(f, "data/file"); string(text) == "other" {
					t.Errorf("round %d: read the other directory's file", round)
				}
			},
		} {
			calls.Go(func() {
				for !mounted.Load() {
					call()
					runtime.Gosched()
				}
			})
		}
		time.Sleep(time.Millisecond) // makes an overlap likely; the result must be the same without one
		mountErr := os.Rename("to-other", "data")
		mounted.Store(true)
		calls.Wait()
		check(mountErr)

		verdict := guard.Check()
		guard.Close()
		text, _ := os.ReadFile("other/file")
		if !errors.Is(verdict, ErrDirReplaced) || string(text) != "other" {
			t.Fatalf("round %d: the guard reports %v, and the other directory's file has %q", round, verdict, text)
		}
	}
}
