// SPDX-License-Identifier: Apache-2.0

package secret

import (
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
)

func TestEqual(t *testing.T) {
	values := []string{"", "a", "a\x00", "b", "ab"}
	for _, a := range values {
		for _, b := range values {
			if got := Equal(a, b); got != (a == b) {
				t.Errorf("Equal(%q, %q) = %v", a, b, got)
			}
		}
	}
}

func warning(path string) string {
	var out strings.Builder
	Warn(slog.New(slog.NewTextHandler(&out, nil)), path)
	return out.String()
}

func TestWarnAboutOpenFiles(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("Windows has no modes")
	}
	dir := t.TempDir()
	file, link := filepath.Join(dir, "key"), filepath.Join(dir, "link")
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(file, link); err != nil {
		t.Fatal(err)
	}
	for mode, open := range map[os.FileMode]bool{0o600: false, 0o400: false, 0o640: true, 0o604: true, 0o620: true} {
		if err := os.Chmod(file, mode); err != nil {
			t.Fatal(err)
		}
		for _, path := range []string{file, link} {
			got := warning(path)
			if open && !strings.Contains(got, fmt.Sprintf("file=%s mode=%04o", path, mode)) || !open && got != "" {
				t.Errorf("%s with mode %04o: the log is %q", path, mode, got)
			}
		}
	}
	for _, path := range []string{"", filepath.Join(dir, "missing"), os.DevNull} {
		if got := warning(path); got != "" {
			t.Errorf("%q: the log is %q", path, got)
		}
	}
}
