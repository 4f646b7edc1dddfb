// SPDX-License-Identifier: Apache-2.0

package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"paddock/internal/test/servertest"
)

// The files are intact, but Apache's server has hashed a path in another encoding than UTF-8.
func TestFilesFromAnASCIILocale(t *testing.T) {
	t.Parallel()
	const hint = "non-ASCII paths such as /对账"
	s := servertest.New(t, servertest.Options{})
	files := filepath.Join(s.DataDir, "version-2")
	must(t, os.CopyFS(files, os.DirFS("../../internal/data/treefile/testdata/ascii-locale")))
	for _, args := range [][]string{
		{"doctor", "--skip=disk,server,ports", s.ConfigFile()},
		{"backup", "--from", s.DataDir, t.TempDir()},
		{"get", "--from", s.DataDir, "/config"},
		{"snapshot", "verify", s.DataDir},
	} {
		out, err := paddock(args...).CombinedOutput()
		if err == nil || !strings.Contains(string(out), hint) {
			t.Errorf("%s: %v:\n%s", args[0], err, out)
		}
	}

	// After a purge, the mismatch looks like a missing log.
	must(t, os.Remove(filepath.Join(files, "log.100000001")))
	err := s.Start()
	if err == nil || !strings.Contains(err.Error(), hint) || !strings.Contains(err.Error(), "digest.enforce=false") {
		t.Errorf("start: %v", err)
	}
}
