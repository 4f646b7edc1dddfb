// SPDX-License-Identifier: Apache-2.0

package logging

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func newFile(t *testing.T, size int64, backups int) (f *File, warnings *int) {
	warnings = new(int)
	f, err := NewFile(Rotation{filepath.Join(t.TempDir(), "dir", "log"), size, backups}, func(error) { *warnings++ })
	must(t, err)
	return f, warnings
}

// writeAndWant compares the file and its backups after a write. An empty text means no file.
func writeAndWant(t *testing.T, f *File, text string, want ...string) {
	t.Helper()
	if n, err := f.Write([]byte(text)); n != len(text) || err != nil {
		t.Fatal(n, err)
	}
	for i, want := range append(want, "") {
		if got, _ := os.ReadFile(f.numbered(i)); string(got) != want {
			t.Errorf("after %q, file %d has %q, want %q", text, i, got, want)
		}
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestRotation(t *testing.T) {
	f, _ := newFile(t, 4, 2)
	writeAndWant(t, f, "a\nb\n", "a\nb\n")
	writeAndWant(t, f, "c\n", "c\n", "a\nb\n")
	f, err := NewFile(f.Rotation, f.warn) // a restart
	must(t, err)
	writeAndWant(t, f, "d\ne\n", "e\n", "c\nd\n", "a\nb\n")
	writeAndWant(t, f, "too long\nf\n", "f\n", "too long\n", "e\n")
}

func TestRotationByAnotherProgram(t *testing.T) {
	f, _ := newFile(t, 0, 1)
	writeAndWant(t, f, "a\nb\n", "a\nb\n")
	must(t, os.Rename(f.Path, f.numbered(1)))
	writeAndWant(t, f, "c\n", "c\n", "a\nb\n")
	must(t, os.RemoveAll(filepath.Dir(f.Path)))
	writeAndWant(t, f, "d\n", "d\n")
}

func TestFailedRotationLosesNothing(t *testing.T) {
	f, warnings := newFile(t, 2, 1)
	must(t, os.Mkdir(f.numbered(1), 0o755))
	writeAndWant(t, f, "a\nb\n", "a\nb\n")
	writeAndWant(t, f, "c\n", "a\nb\nc\n")
	must(t, os.Remove(f.numbered(1)))
	writeAndWant(t, f, "d\n", "d\n", "a\nb\nc\n")
	if *warnings != 1 {
		t.Errorf("%d warnings, want 1", *warnings)
	}
}

func TestLostLinesAreReportedAsJSON(t *testing.T) {
	f, _ := newFile(t, 0, 1)
	w := NewWriter(f)
	w.SetFormat(JSON)
	must(t, os.Remove(f.Path))
	must(t, os.Mkdir(f.Path, 0o755))
	w.Write([]byte("1\n2\n"))
	w.Flush(time.Minute)
	must(t, os.Remove(f.Path))
	w.Write([]byte("3\n"))
	w.Flush(time.Minute)
	if got, _ := os.ReadFile(f.Path); !strings.HasSuffix(string(got), `"lines":2}`+"\n3\n") {
		t.Errorf("the file has %q", got)
	}
}
