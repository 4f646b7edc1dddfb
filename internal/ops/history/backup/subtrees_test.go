// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"paddock/internal/ops/history/past"
	"paddock/internal/test/servertest"
)

func wantSubtrees(t *testing.T, files *past.Files, want ...string) {
	t.Helper()
	if got, err := files.RecordedSubtrees(t.Context()); err != nil || !slices.Equal(got, want) {
		t.Errorf("%s has the record %q, %v; want %q", files, got, err, want)
	}
}

func wantNoSubtreesRecord(t *testing.T, dir string) {
	t.Helper()
	if got, err := (&past.Files{DataDir: dir}).RecordedSubtrees(t.Context()); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("%s has the record %q, %v", dir, got, err)
	}
}

func optionsFrom(t *testing.T, dir string) Options {
	opt := ofDir(dir)
	must(t, opt.From(t.Context(), &past.Files{DataDir: dir}))
	return opt
}

func TestBackupsCarryTheRecordOfSubtrees(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		s, dir := servertest.Start(t, settings()), t.TempDir()
		create(t, s, "/shop")
		must(t, s.Stop())
		backUp(t, optionsFrom(t, s.DataDir), dir)
		wantSubtrees(t, &past.Files{DataDir: dir})

		s.Settings["acl.subtrees"] = "/shop"
		must(t, s.Start())
		must(t, s.Stop())
		wantSubtrees(t, &past.Files{DataDir: s.DataDir}, "/shop")
		wantSubtrees(t, &past.Files{DataDir: filepath.Join(s.DataDir, versionDir)}, "/shop")
		backUp(t, optionsFrom(t, s.DataDir), dir) // it adds no transaction
		wantSubtrees(t, &past.Files{DataDir: dir}, "/shop")

		var archive bytes.Buffer
		_, err := ToStream(t.Context(), optionsFrom(t, dir), &archive, nil)
		must(t, err)
		received, err := receive(t, archive.Bytes())
		must(t, err)
		wantSubtrees(t, received, "/shop")

		restored := t.TempDir()
		restoreDir(t, dir, past.Moment{}, restored)
		wantNoSubtreesRecord(t, restored)
	})
}

func TestARestoreLeavesTheRecordOfSubtrees(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		other := t.TempDir()
		backUp(t, optionsFrom(t, early(t)), other)
		wantNoSubtreesRecord(t, other)

		opt := settings()
		opt.Settings["acl.subtrees"] = "/*"
		s := servertest.Start(t, opt)
		must(t, s.Stop())
		visible, err := filepath.Glob(filepath.Join(s.DataDir, versionDir, "[^.]*"))
		must(t, err)
		for _, path := range visible {
			must(t, os.Remove(path))
		}
		for range 2 { // the second restore replaces the first
			restoreDir(t, other, past.Moment{}, s.DataDir)
			wantSubtrees(t, &past.Files{DataDir: s.DataDir}, "/*")
		}
	})
}
