// SPDX-License-Identifier: Apache-2.0

package vfs

import (
	"os"
	"path/filepath"
	"runtime"
	"testing"
)

func TestOverwrite(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("Stat does not count links on Windows")
	}
	hardLinked := func(name, twin string) error { return os.Link(name, twin) }
	symlinked := func(name, twin string) error {
		if err := os.Rename(name, twin); err != nil {
			return err
		}
		return os.Symlink(twin, name)
	}
	for _, tt := range []struct {
		name, old, data string
		prepare         func(name, twin string) error
		done            bool
	}{
		{"one byte differs", "18\nid\n", "19\nid\n", nil, true},
		{"no byte differs", "18", "18", nil, true},
		{"two bytes differ", "19", "20", nil, false},
		{"longer", "1", "1\n", nil, false},
		{"shorter", "1\n", "1", nil, false},
		{"a hard link", "1", "2", hardLinked, false},
		{"a symbolic link", "1", "2", symlinked, false},
	} {
		dir := t.TempDir()
		name := filepath.Join(dir, "file")
		err := os.WriteFile(name, []byte(tt.old), 0o644)
		if err == nil && tt.prepare != nil {
			err = tt.prepare(name, filepath.Join(dir, "twin"))
		}
		if err != nil {
			t.Fatal(err)
		}
		want := tt.old
		if tt.done {
			want = tt.data
		}
		done, err := Overwrite(OS, name, []byte(tt.data))
		if got, _ := os.ReadFile(name); done != tt.done || err != nil || string(got) != want {
			t.Errorf("%s: done is %v, the error %v, and the file has %q", tt.name, done, err, got)
		}
	}
}
