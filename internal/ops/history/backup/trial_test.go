// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"errors"
	"path/filepath"
	"testing"

	"paddock/internal/data/storage"
	"paddock/internal/ops/history/past"
)

func TestOnlyAFullBackupBuildsTheTree(t *testing.T) {
	dir, built := t.TempDir(), false
	buildsTree := func(source string) bool {
		opt := ofDir(source)
		built = false
		opt.Memory.Available = func() int64 { built = true; return plenty() }
		if r := backUp(t, opt, dir); r.Transactions == 0 || len(r.Warnings) > 0 {
			t.Fatalf("%+v", r)
		}
		return built
	}
	if !buildsTree(early(t)) {
		t.Error("a full backup has not built the tree")
	}
	if buildsTree(recorded(t, "rolled-standalone")) {
		t.Error("an increment has built the tree")
	}
}

func TestIncrementContradictsItsDigests(t *testing.T) {
	dir, source := t.TempDir(), recorded(t, "rolled-standalone")
	backUp(t, ofDir(recorded(t, "rolled-standalone", "log.5e")), dir)
	before := names(t, dir)
	contradict(t, filepath.Join(source, "log.5e"), storage.Latest)
	if _, err := ToDir(t.Context(), ofDir(source), dir); !errors.Is(err, past.ErrDigest) || names(t, dir) != before {
		t.Errorf("%v, with %s", err, names(t, dir))
	}
}
