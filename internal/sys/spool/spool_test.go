// SPDX-License-Identifier: Apache-2.0

package spool

import (
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"paddock/internal/sys/memlimit"
)

type item struct {
	N    int
	Data Bytes
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// itemOf has nil, empty or much data.
func itemOf(n int) item { return item{n, []Bytes{nil, {}, make(Bytes, 3000)}[n%3]} }

func newList(t *testing.T) *List[item] {
	l := NewList(func(i *item) int { return len(i.Data) })
	t.Cleanup(l.Close)
	return l
}

func setTempDir(t *testing.T, dir string) {
	t.Setenv("TMPDIR", dir)
	t.Setenv("TMP", dir)
}

func TestList(t *testing.T) {
	for _, tc := range []struct {
		name, dir string
		items     int
		onDisk    bool
	}{
		{"empty", "", 0, false},
		{"small", "", 10, false},
		{"three runs", "", 20_000, true},
		{"no directory", "none", 2000, false},
	} {
		t.Run(tc.name, func(t *testing.T) {
			dir := t.TempDir()
			setTempDir(t, filepath.Join(dir, tc.dir))
			l := newList(t)
			for i := range tc.items {
				must(t, l.Add(itemOf(i*7%tc.items)))
			}
			must(t, l.Sort(func(a, b *item) int { return a.N - b.N }))
			next := 0
			check := func(got *item, n int) error {
				if want := itemOf(n); got.N != n || len(got.Data) != len(want.Data) || (got.Data == nil) != (want.Data == nil) {
					t.Fatalf("item %d: %d with %d bytes", n, got.N, len(got.Data))
				}
				return nil
			}
			must(t, l.Each(func(got *item) error { next++; return check(got, next-1) }))
			if next != tc.items || l.Len() != next || (l.file.disk != nil) != tc.onDisk {
				t.Errorf("%d items, file %v", next, l.file.disk)
			}
			must(t, l.Backward(func(got *item) error { next--; return check(got, next) }))
			if left, _ := os.ReadDir(dir); next != 0 || len(left) > 0 && runtime.GOOS != "windows" {
				t.Errorf("%d items were not visited; a kill would leave %v", next, left)
			}
		})
	}
}

func TestOnlyALargeJobNeedsFreeMemory(t *testing.T) {
	l := newList(t)
	l.file.guard.Available = func() int64 { return 0 }
	var err error
	for i := 0; err == nil && i < 5000; i++ {
		err = l.Add(itemOf(i))
	}
	if !errors.Is(err, memlimit.ErrFull) || l.Len() < 500 {
		t.Errorf("%v after %d items", err, l.Len())
	}
}
