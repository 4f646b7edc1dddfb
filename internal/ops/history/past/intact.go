// SPDX-License-Identifier: Apache-2.0

package past

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"paddock/internal/data/datadir"
	"paddock/internal/data/storage"
	"paddock/internal/ops/history/manifest"
	"paddock/internal/ops/progress"
	"paddock/internal/sys/dirlock"
	"paddock/internal/sys/vfs"
	"paddock/proto"
)

// A checked is what Check has found, and in which files.
type checked struct {
	manifest.Report
	isBackup bool
	infos    []vfs.Info
}

// Check compares a backup with its manifest, and warns of what it cannot prove. The Report is
// empty for a server's files. Check reads all files, and again only after the directory has changed.
func (f *Files) Check(ctx context.Context) (*manifest.Report, error) {
	infos, err := f.disk().ReadDir(f.DataDir)
	has := func(name string) bool {
		return slices.ContainsFunc(infos, func(i vfs.Info) bool { return i.Name == name })
	}
	// The files of a backup may have been copied to a server, with a manifest that is stale since then.
	if abs, _ := filepath.Abs(f.DataDir); err != nil || f.LogDir != "" || f.Trusted || has(versionDir) || filepath.Base(abs) == versionDir {
		return &f.checked.Report, nil // a listing reports the error
	}
	if slices.Equal(infos, f.checked.infos) {
		return &f.checked.Report, nil
	}
	r, err := manifest.Check(f.FS(ctx), f.DataDir, progress.Or(f.Progress))
	if err != nil {
		return nil, err
	}
	a, packed := f.Disk.(*archive)
	if packed && a.cut != nil {
		r.Flaws = append(r.Flaws, &manifest.Flaw{Text: fmt.Sprintf("the archive breaks off: %v", a.cut)})
	}
	// Earlier versions leave only their lock. Other directories of files may be copies of a server's, with its torn tail.
	isBackup := packed || has(dirlock.Name) || slices.ContainsFunc(infos, func(i vfs.Info) bool { return manifest.IsName(i.Name) })
	switch {
	case !isBackup:
		for _, flaw := range r.Flaws {
			f.Warnf("%v", flaw)
		}
		r = new(manifest.Report)
	case r.Manifest != nil && len(r.Unlisted) > 0:
		f.Warnf("no manifest lists %s, so truncation cannot be detected", strings.Join(r.Unlisted, ", "))
	case r.Manifest == nil && slices.ContainsFunc(r.Unlisted, func(name string) bool { return strings.HasPrefix(name, "log.") }):
		f.Warnf("%s has no manifest, so truncation cannot be detected", f.DataDir)
	}
	f.checked = checked{*r, isBackup, infos}
	return r, nil
}

const versionDir = datadir.Version2

// intact returns the files without the parts that Check has found damaged, and without one more snapshot.
func (f *Files) intact(fsys vfs.FS, hidden string) vfs.FS {
	sizes := map[string]int64{hidden: 0}
	for _, flaw := range f.checked.Flaws {
		sizes[flaw.Name] = flaw.Intact
	}
	return vfs.Partial(fsys, sizes)
}

// FS returns the intact parts of the files.
func (l *listing) FS(ctx context.Context) vfs.FS { return l.intact(l.Files.FS(ctx), "") }

// lacks reports whether a backup has lost a transaction after one zxid, up to another. Zxids alone
// do not show that at the end of an epoch.
func (f *Files) lacks(after, upTo proto.Zxid) bool {
	return slices.ContainsFunc(f.checked.Flaws, func(flaw *manifest.Flaw) bool { return flaw.From <= upTo && flaw.To > after })
}

// IsDamage reports whether err says that a part of the files is damaged or lost. Other parts may still answer.
func IsDamage(err error) bool {
	return errors.As(err, new(*storage.CorruptError)) || errors.As(err, new(*manifest.Flaw))
}

// Written returns when the server wrote a file, or a later time. A manifest has it even after a copy.
func (f *Files) Written(path string) time.Time {
	if listed, ok := f.checked.File(filepath.Base(path)); ok {
		return listed.Time
	}
	if a, packed := f.Disk.(*archive); packed {
		return a.entries[filepath.Base(path)].written
	}
	if info, err := os.Stat(path); err == nil {
		return info.ModTime()
	}
	return time.Now()
}

// warnOfFlaws is for an answer that does not need the lost parts.
func (f *Files) warnOfFlaws(ctx context.Context) error {
	r, err := f.Check(ctx)
	if err == nil {
		for _, flaw := range r.Flaws {
			f.Warnf("%v", flaw)
		}
	}
	return err
}
