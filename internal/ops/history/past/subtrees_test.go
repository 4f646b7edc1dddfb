// SPDX-License-Identifier: Apache-2.0

package past_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"paddock/internal/data/datadir"
	"paddock/internal/ops/history/manifest"
	"paddock/internal/ops/history/past"
	"paddock/internal/ops/znodes/aclsubtrees"
)

func TestListOfFiles(t *testing.T) {
	const unknown, noKey = "unknown", "tickTime=2000"
	for name, tc := range map[string]struct {
		flag           aclsubtrees.Flag
		config, record string // "" if there is no such file
		want           string
	}{
		"nothing":                   {"", "", "", unknown},
		"the flag first":            {"/f", "acl.subtrees=/c", `["/r"]`, "/f"},
		"the key before the record": {"", "acl.subtrees=/c", `["/r"]`, "/c"},
		"an empty key":              {"", "acl.subtrees=", `["/r"]`, ""},
		"set at run time":           {"", noKey, `["/r"]`, "/r"},
		"only the record":           {"", "", `["/r","/s"]`, "/r,/s"},
		"an empty record":           {"", "", `[]`, ""},
		"neither key nor record":    {"", noKey, "", ""},
		"a corrupt record":          {"", noKey, `["/r`, unknown},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			write := func(path, text string) {
				if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
					t.Fatal(err)
				}
				if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
					t.Fatal(err)
				}
			}
			source := dir
			if tc.config != "" {
				source = filepath.Join(dir, "zoo.cfg")
				write(source, "clientPort=2181\ndataDir="+filepath.ToSlash(dir)+"\n"+tc.config+"\n")
			}
			if tc.record != "" {
				write(filepath.Join(datadir.Files(dir), ".paddock.subtrees"), tc.record)
			}
			files, err := past.Locate(source)
			if err != nil {
				t.Fatal(err)
			}
			list := files.List(t.Context(), tc.flag)
			got := strings.Join(list.Patterns, ",")
			if list.Unknown {
				got = unknown
			}
			if got != tc.want {
				t.Errorf("got %q, want %q", got, tc.want)
			}
		})
	}
}

// Taking a missing record for an empty one would treat the znodes of a protected subtree as open.
func TestListOfABackup(t *testing.T) {
	for name, record := range map[string][]string{"no record": nil, "an empty record": {}, "a record": {"/r"}} {
		dir := t.TempDir()
		text := manifest.Manifest{Subtrees: record}.Encode()
		if err := os.WriteFile(filepath.Join(dir, manifest.Name), text, 0o600); err != nil {
			t.Fatal(err)
		}
		list := (&past.Files{DataDir: dir}).List(t.Context(), "")
		if list.Unknown != (record == nil) || !slices.Equal(list.Patterns, record) {
			t.Errorf("%s: got %+v", name, list)
		}
	}
}
