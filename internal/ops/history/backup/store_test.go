// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"

	"paddock/internal/data/storage"
	"paddock/internal/ops/history/manifest"
	"paddock/internal/ops/progress"
	"paddock/internal/sys/vfs"
)

func TestStoreIsContinuedByItsManifest(t *testing.T) {
	dir, source := t.TempDir(), recorded(t, "rolled-standalone")
	put := func(f manifest.File, content io.Reader) error {
		b, err := io.ReadAll(content)
		if err != nil {
			return err
		}
		return os.WriteFile(filepath.Join(dir, f.Name), b, private)
	}
	_, m, err := ToStore(t.Context(), ofDir(early(t)), nil, put)
	must(t, err)
	if _, _, err := ToStore(t.Context(), ofDir(recorded(t, "alltypes-standalone")), m, put); !errors.Is(err, ErrOtherHistory) {
		t.Errorf("another history: %v", err)
	}
	r, m, err := ToStore(t.Context(), ofDir(source), m, put)
	if err != nil || r.Full || r.First != 0x20 {
		t.Fatalf("%+v, %v", r, err)
	}
	must(t, os.WriteFile(filepath.Join(dir, manifest.Name), m.Encode(), private))
	if report, err := manifest.Check(vfs.OS, dir, progress.None); err != nil || report.Err() != nil || report.Unlisted != nil {
		t.Errorf("%+v, %v", report, err)
	}
	wantState(t, dir, source, storage.Latest)
}

func TestFileChangesDuringTheCopy(t *testing.T) {
	source := early(t)
	_, _, err := ToStore(t.Context(), ofDir(source), nil, func(f manifest.File, content io.Reader) error {
		damage(t, source, f.Name)
		_, err := io.ReadFull(content, make([]byte, f.Size))
		return err
	})
	wantError(t, err, "has changed during the backup")
}
