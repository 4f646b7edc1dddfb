// SPDX-License-Identifier: Apache-2.0

package manifest

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"slices"

	"paddock/internal/data/storage"
	"paddock/internal/ops/progress"
	"paddock/internal/sys/vfs"
	"paddock/proto"
)

// A Flaw is a part that a backup has lost.
type Flaw struct {
	Name   string // of the file; "" for a whole archive
	Text   string
	Intact int64 // the bytes at the beginning of a log that are still good
	// The backup lacks the transactions From to To. Both are 0 for a snapshot or a manifest.
	From, To proto.Zxid
}

func (f *Flaw) Error() string { return f.Text }

// A Report compares a directory with its manifests. Unpacked archives have one each.
type Report struct {
	*Manifest          // all of them together; nil if there is none
	Flaws     []*Flaw  // empty if all is intact
	Unlisted  []string // snapshots and logs from an earlier version, or from a run that was interrupted
}

// Err returns all flaws as one error, or nil.
func (r *Report) Err() (all error) {
	for _, f := range r.Flaws {
		all = errors.Join(all, f)
	}
	return all
}

// File returns the entry of a file, if it is listed.
func (r *Report) File(name string) (File, bool) {
	if r.Manifest != nil {
		if i := slices.IndexFunc(r.Files, func(f File) bool { return f.Name == name }); i >= 0 {
			return r.Files[i], true
		}
	}
	return File{}, false
}

// Check reads the files in dir. The error says that it could not look; what it has found is in the Report.
func Check(fsys vfs.FS, dir string, line progress.Reporter) (*Report, error) {
	infos, err := fsys.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	var size int64
	for _, info := range infos {
		size += info.Size
	}
	line.Start("checking the backup", size, "bytes")
	defer line.Clear()
	r, all := new(Report), []*Manifest{}
	for _, info := range infos {
		if !IsName(info.Name) {
			continue
		}
		path := filepath.Join(dir, info.Name)
		if info.Size > MaxSize {
			r.badManifest(path, fmt.Errorf("the manifest is larger than %d MiB", MaxSize>>20))
			continue
		}
		text, err := vfs.ReadFile(fsys, path)
		if err != nil {
			return nil, err
		}
		if m, err := Decode(text); err != nil {
			r.badManifest(path, err)
		} else {
			all = append(all, m)
			r.merge(m)
		}
	}
	for _, info := range infos {
		if _, listed := r.File(info.Name); !listed && IsFileName(info.Name) {
			r.Unlisted = append(r.Unlisted, info.Name)
		}
	}
	if err := r.checkUnlisted(fsys, dir); err != nil || r.Manifest == nil {
		return r, err
	}
	r.checkChain(all)
	for _, f := range r.Files {
		if err := r.checkFile(fsys, filepath.Join(dir, f.Name), f); err != nil {
			return nil, err
		}
	}
	return r, nil
}

func (r *Report) badManifest(path string, err error) {
	text := fmt.Sprintf("%s: %v (if you remove this manifest, "+
		"the other files are used without being checked against it)", path, err)
	r.Flaws = append(r.Flaws, &Flaw{Name: filepath.Base(path), Text: text})
}

func (r *Report) merge(m *Manifest) {
	if r.Manifest == nil {
		r.Manifest = &Manifest{Last: -1}
	}
	if m.Last > r.Last || m.Last == r.Last && m.Time.After(r.Time) {
		r.Last, r.Time, r.Alive, r.Until, r.Marks = m.Last, m.Time, m.Alive, m.Until, m.Marks
		r.Subtrees = m.Subtrees
	}
	for _, f := range m.Files {
		if have, _ := r.File(f.Name); have.SHA256 != f.SHA256 {
			r.Files = append(r.Files, f)
		}
	}
}

// checkChain finds the archives that were left out.
func (r *Report) checkChain(all []*Manifest) {
	for _, m := range all {
		if m.After == nil {
			continue
		}
		reached := Zxid(-1) // by the archives that begin before m
		for _, earlier := range all {
			if slices.ContainsFunc(earlier.Files, func(f File) bool { return f.First <= *m.After }) ||
				earlier.After != nil && *earlier.After < *m.After {
				reached = max(reached, earlier.Last)
			}
		}
		// Archives of an earlier version have no manifest. Only their zxids can show a gap.
		if reached < *m.After && len(r.Unlisted) == 0 {
			r.Flaws = append(r.Flaws, &Flaw{Text: fmt.Sprintf("the archive that ends at %s is missing", m.After),
				From: proto.Zxid(reached + 1), To: proto.Zxid(*m.After)})
		}
	}
}

func (r *Report) checkFile(fsys vfs.FS, path string, f File) error {
	flaw := &Flaw{Name: f.Name, Text: path + " is missing"}
	if f.IsLog() {
		flaw.From, flaw.To = proto.Zxid(f.First), proto.Zxid(f.Last)
	}
	h, err := vfs.Open(fsys, path)
	if errors.Is(err, fs.ErrNotExist) {
		r.Flaws = append(r.Flaws, flaw)
		return nil
	} else if err != nil {
		return err
	}
	defer h.Close()
	switch sum, size, err := Sum(io.LimitReader(h, f.Size+1)); {
	case err != nil && !errors.As(err, new(*fs.PathError)): // an interrupt
		return err
	case err != nil:
		flaw.Text = err.Error()
	case sum == f.SHA256:
		return nil
	case size < f.Size:
		flaw.Text = fmt.Sprintf("%s is cut short: it has %d of %d bytes", path, size, f.Size)
	default:
		flaw.Text = path + " is corrupt: its checksum differs from the manifest's"
	}
	if f.IsLog() {
		// Each entry has a checksum too. If none of those explains the difference, this is another log.
		end, _ := storage.ScanLog(fsys, path, func(storage.Entry) error { return nil }, nil)
		if end.Entries > 0 && end.Last < flaw.To && end.Offset < f.Size {
			flaw.Intact, flaw.From = end.Offset, end.Last+1
		}
	}
	r.Flaws = append(r.Flaws, flaw)
	return nil
}

// checkUnlisted finds what the files themselves show. No backup has a log with a torn tail.
func (r *Report) checkUnlisted(fsys vfs.FS, dir string) error {
	if len(r.Unlisted) == 0 {
		return nil
	}
	src, err := storage.OpenSource(fsys, dir, "")
	if err != nil {
		return err
	}
	snapshots, err1 := src.Snapshots()
	logs, err2 := src.Logs()
	for _, f := range snapshots {
		if !f.Usable && slices.Contains(r.Unlisted, f.Name) {
			r.Flaws = append(r.Flaws, &Flaw{Name: f.Name, Text: f.Path + " is cut short"})
		}
	}
	for _, f := range logs {
		if !slices.Contains(r.Unlisted, f.Name) {
			continue
		}
		end, err := storage.ScanLog(fsys, f.Path, func(storage.Entry) error { return nil }, nil)
		next := max(f.Zxid, end.Last+1)
		flaw := &Flaw{Name: f.Name, Text: f.Path + " is cut short", Intact: end.Offset, From: next, To: next}
		if damage, ok := errors.AsType[*storage.CorruptError](err); ok {
			damage.Hint = ""
			flaw.Text = damage.Error()
		} else if err != nil {
			return err
		} else if end.Torn == "" && end.Entries > 0 {
			continue
		}
		r.Flaws = append(r.Flaws, flaw)
	}
	return cmp.Or(err1, err2)
}
