// SPDX-License-Identifier: Apache-2.0

package past

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"paddock/internal/data/datadir"
)

func TestLocateFindsTheLogs(t *testing.T) {
	for name, tc := range map[string]struct{ files, noted, name, source, target string }{
		"beside the snapshots":     {"d/version-2/log.1 l/x", "", "d,l", "d", "d,l"},
		"the same, before a write": {"d/x l/x", "d", "d,l", "d", "d,l"},
		"in both":                  {"d/version-2/log.1 l/version-2/log.1", "", "d,l", "d,l", "d,l"},
		"an archive of logs":       {"d/version-2/log.1 l/log.1", "", "d,l", "d,l", "d,l"},
		"a mistyped directory":     {"d/version-2/log.1", "", "d,l", "d,l", "d,l"},
		"the noted directory":      {"d/x l/version-2/log.1", "l", "d", "d,l", "d,l"},
		"a lost log disk":          {"d/x", "l", "d", "d,l", "d"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			for _, file := range strings.Fields(tc.files) {
				if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
					t.Fatal(err)
				}
				if err := os.WriteFile(file, nil, 0o644); err != nil {
					t.Fatal(err)
				}
			}
			if tc.noted != "" {
				datadir.ServerNote{DataDir: "d", LogDir: tc.noted}.Post()()
			}
			here, _ := filepath.Abs(".")
			check := func(what string, locate func(string) (*Files, error), want string) {
				f, err := locate(tc.name)
				if err != nil || strings.ReplaceAll(f.String(), here+string(filepath.Separator), "") != want {
					t.Errorf("the %s is %v, want %s; error %v", what, f, want, err)
				}
			}
			check("source", Locate, tc.source)
			check("target", LocateTarget, tc.target)
		})
	}
}
