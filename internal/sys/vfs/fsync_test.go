// SPDX-License-Identifier: Apache-2.0

package vfs

import (
	"testing"
	"time"
)

// The writes go through a Watcher, as a server's do, which must forward all three kinds of sync.
func TestWatchedWritesSurvivePowerFailure(t *testing.T) {
	m := NewMem()
	if err := m.MkdirAll("/d", 0o755); err != nil {
		t.Fatal(err)
	}
	disk := NewWatcher(time.Hour, func(Call) {}).Wrap(m)
	wantAfterCrash := func(want string) {
		t.Helper()
		got, err := ReadFile(m.CrashClone(nil), "/d/epoch")
		if err != nil || string(got) != want {
			t.Fatalf("after a power failure: got %q, %v, want %q", got, err, want)
		}
	}

	if err := WriteFileAtomic(disk, "/d/epoch", []byte("1")); err != nil {
		t.Fatal(err)
	}
	wantAfterCrash("1")

	if _, err := Overwrite(disk, "/d/epoch", []byte("2")); err != nil {
		t.Fatal(err)
	}
	wantAfterCrash("2")
}
