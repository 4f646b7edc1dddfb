// SPDX-License-Identifier: Apache-2.0

package vfs

import (
	"errors"
	"io/fs"
	"math"
	"os"
	"syscall"
	"testing"
)

func TestRoom(t *testing.T) {
	for _, c := range []struct {
		name                          string
		blocks, free, fragment, block uint64
		want                          int64
		known                         bool
	}{
		{"a disk", 1000, 10, 4096, 4096, 40960, true},
		{"a full one", 1000, 0, 4096, 4096, 0, true},
		{"large transfers, small units", 1000, 10, 512, 1 << 20, 5120, true},
		{"no fragments", 1000, 10, 0, 4096, 40960, true},
		{"does not say", 0, 0, 4096, 4096, 0, false},
		{"more than can be counted", math.MaxUint64, math.MaxUint64 / 2, 4096, 4096, math.MaxInt64, true},
	} {
		if got, known := freeBytes(c.blocks, c.free, c.fragment, c.block); got != c.want || known != c.known {
			t.Errorf("%s: %d, %v, want %d, %v", c.name, got, known, c.want, c.known)
		}
	}
}

func TestDatasyncErrors(t *testing.T) {
	f, err := OS.OpenFile(os.DevNull, os.O_WRONLY, 0)
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []error{syscall.EINVAL, fs.ErrClosed} {
		var at *fs.PathError
		if err := f.Datasync(); !errors.Is(err, want) || !errors.As(err, &at) || at.Op != "fdatasync" || at.Path != os.DevNull {
			t.Errorf("got %v, want %v with operation and path", err, want)
		}
		f.Close()
	}
}
