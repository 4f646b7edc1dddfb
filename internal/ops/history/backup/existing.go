// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"paddock/internal/data/storage"
	"paddock/internal/ops/history/manifest"
	"paddock/internal/ops/history/past"
	"paddock/internal/ops/progress"
	"paddock/internal/sys/vfs"
)

const adviceNewDir = "back up into a new directory"

// Adopt writes a manifest for a backup without manifest.Name, such as that of an early version, or unpacked archives.
// The caller holds a Claim on dir.
func Adopt(ctx context.Context, opt Options, dir string) error {
	defer progress.Or(opt.Progress).Clear()
	m, err := newRun(ctx, opt).readBackup(dir)
	if err != nil || m == nil {
		return err
	}
	if m.Time.IsZero() { // the last run is not known, but it came after the server had written these files
		for _, f := range m.Files {
			if f.Time.After(m.Time) {
				m.Time = f.Time
			}
		}
	}
	fsys := vfs.WithoutDirSync(opt.FS, func(string, error) {})
	return vfs.ReplaceFile(fsys, filepath.Join(dir, manifest.Name), m.Encode(), private)
}

// readBackup reads every file of the backup in dir, and returns a manifest of them, or nil if there are none.
func (r *run) readBackup(dir string) (*manifest.Manifest, error) {
	report, err := manifest.Check(r.pace, dir, r.Progress)
	switch {
	case err != nil:
		return nil, err
	case report.Err() != nil:
		return nil, fmt.Errorf("%w (nothing was added to the backup: "+
			"replace its missing or corrupt files with intact copies, or %s)", report.Err(), adviceNewDir)
	case len(report.Unlisted) == 0:
		return report.Manifest, nil
	}
	m, err := r.adopt(dir, report)
	if damage, ok := errors.AsType[*storage.CorruptError](err); ok {
		damage.Hint = adviceNewDir
	}
	return m, err
}

// adopt lists the files that no manifest has, if they are whole and lead to the end of the backup.
// Otherwise nothing that a run adds could be restored.
func (r *run) adopt(dir string, report *manifest.Report) (*manifest.Manifest, error) {
	r.Progress.Start("checking the backup", 0, "bytes")
	src, err := storage.OpenSource(r.pace, dir, "")
	if err != nil {
		return nil, err
	}
	s := &survey{fs: r.pace}
	logs, err := s.list(src)
	if errors.Is(err, storage.ErrNoSnapshot) {
		return nil, errors.New("the backup has no snapshot: " + adviceNewDir)
	} else if err != nil {
		return nil, err
	}
	m := new(manifest.Manifest)
	for _, f := range slices.Concat(s.snapshots, logs) {
		entry, listed := report.File(f.Name)
		if !listed {
			if entry, err = describe(r.pace, f); err != nil {
				return nil, err
			}
		}
		m.Files = append(m.Files, entry)
	}
	base := s.snapshots[len(s.snapshots)-1].Zxid
	if err := s.scan(logs, base, storage.Latest); err != nil {
		return nil, err
	}
	last := s.latest(storage.Latest)
	if _, after := s.leadingTo(last); after > base {
		return nil, fmt.Errorf("the backup has lost transactions between %s and %s: %s", base, after+1, adviceNewDir)
	}
	m.Last = manifest.Zxid(last)
	if m.Marks, err = s.marksAt(last); err != nil {
		return nil, err
	}
	return m, r.try(dir, "", nil, last)
}

// describe checks a file of a backup by its own checksums.
func describe(fsys vfs.FS, f storage.File) (manifest.File, error) {
	entry := manifest.File{Name: f.Name, First: manifest.Zxid(f.Zxid), Time: new(past.Files).Written(f.Path).UTC()}
	if entry.IsLog() {
		end, err := storage.ScanLog(fsys, f.Path, func(storage.Entry) error { return nil }, nil)
		if entry.Last = manifest.Zxid(end.Last); err != nil {
			return entry, err
		}
	} else {
		facts, err := storage.CheckSnapshot(fsys, f)
		if entry.Last = manifest.Zxid(facts.Shows); err != nil {
			return entry, err
		}
	}
	h, err := vfs.Open(fsys, f.Path)
	if err != nil {
		return entry, err
	}
	defer h.Close()
	entry.SHA256, entry.Size, err = manifest.Sum(h)
	return entry, err
}
