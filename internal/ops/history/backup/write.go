// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"archive/tar"
	"cmp"
	"io"
	"os"
	"path/filepath"
	"strings"

	"paddock/internal/ops/history/manifest"
	"paddock/internal/sys/vfs"
)

const (
	stagePrefix = "tmp-backup."
	private     = 0o600 // a backup has the data of all znodes, whatever their ACLs
)

// writeDir gives the files their names only when all are durable. A crash then leaves the first few,
// which the next run adopts.
func (r *run) writeDir(dir string, files []*file, m *manifest.Manifest) error {
	fsys := vfs.WithoutDirSync(r.FS, func(string, error) {})
	removeStaged(fsys, dir)
	if err := r.checkRoom(dir, files); err != nil {
		return err
	}
	defer removeStaged(fsys, dir)
	for _, f := range files {
		h, err := fsys.OpenFile(filepath.Join(dir, stagePrefix+f.Name), os.O_WRONLY|os.O_CREATE|os.O_EXCL, private)
		if err != nil {
			return err
		}
		err = f.copyTo(synced{h})
		if err == nil {
			err = h.Sync()
		}
		closeErr := h.Close()
		if err := cmp.Or(err, closeErr); err != nil {
			return err
		}
	}
	for _, f := range files {
		if err := fsys.Rename(filepath.Join(dir, stagePrefix+f.Name), filepath.Join(dir, f.Name)); err != nil {
			return err
		}
		if err := fsys.SyncDir(dir); err != nil {
			return err
		}
	}
	return vfs.ReplaceFile(fsys, filepath.Join(dir, manifest.Name), m.Encode(), private)
}

func removeStaged(fsys vfs.FS, dir string) {
	infos, _ := fsys.ReadDir(dir) // the next run tries again
	for _, i := range infos {
		if strings.HasPrefix(i.Name, stagePrefix) {
			fsys.Remove(filepath.Join(dir, i.Name))
		}
	}
}

// synced syncs each full step, since a sync of the server's log may have to wait for all that is unsynced.
type synced struct{ file vfs.File }

func (s synced) Write(b []byte) (int, error) {
	n, err := s.file.Write(b)
	if err == nil && n == step {
		err = s.file.Datasync()
	}
	return n, err
}

// writeArchive writes the manifest first, so that an archive that breaks off says what it has lost.
func writeArchive(out io.Writer, files []*file, m *manifest.Manifest) error {
	w, text := tar.NewWriter(out), m.Encode()
	begin := func(name string, size int64) error {
		return w.WriteHeader(&tar.Header{Name: name, Size: size, Mode: private, ModTime: m.Time, Format: tar.FormatPAX})
	}
	if err := begin(m.ArchiveName(), int64(len(text))); err != nil {
		return err
	}
	if _, err := w.Write(text); err != nil {
		return err
	}
	for _, f := range files {
		if err := begin(f.Name, f.Size); err != nil {
			return err
		}
		if err := f.copyTo(w); err != nil {
			return err
		}
	}
	return w.Close()
}
