// SPDX-License-Identifier: Apache-2.0

package datadir

import (
	"path/filepath"
	"testing"

	"paddock/internal/data/lineage"
	"paddock/internal/sys/vfs"
)

func TestWritersOfTheLineageFile(t *testing.T) {
	const (
		dir       = "/d"
		described = `{"id":"a","content":{"eldest":"100000002@1700000000000","restore":7}}`
		rewritten = `{"id":"b","content":{"eldest":"100000002@1700000000000","restore":7}}`
		restored  = `{"origin":{"kind":"restored"}}`
	)
	next := lineage.Lineage{ID: "b"}
	tool := func(f vfs.FS) error { return WriteLineage(f, dir, next) }
	server := func(f vfs.FS) error { return NewNotes(f, dir, neverFull{}).WriteLineage(next) }
	restore := func(f vfs.FS) error { return BeginHistory(f, dir, lineage.Origin{Kind: lineage.Restored}) }
	for name, tc := range map[string]struct {
		write        func(vfs.FS) error
		before, want string
	}{
		"a tool preserves the tree identity":    {tool, described, rewritten},
		"so does a server that has not started": {server, described, rewritten},
		"a restore drops it":                    {restore, described, restored},
		"a restore replaces a corrupt file":     {restore, "?", restored},
	} {
		t.Run(name, func(t *testing.T) {
			m, path := vfs.NewMem(), filepath.Join(dir, LineageFile)
			must(t, m.MkdirAll(dir, 0o755))
			must(t, vfs.WriteFileAtomic(m, path, []byte(tc.before)))
			must(t, tc.write(m))
			got, err := vfs.ReadFile(m, path)
			must(t, err)
			if string(got) != tc.want+"\n" {
				t.Errorf("got %s, want %s", got, tc.want)
			}
		})
	}
}
