// SPDX-License-Identifier: Apache-2.0

package subtree

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"paddock/internal/data/datadir"
	"paddock/internal/sys/userdir"
)

// trialFolder is where WriteDir tries the names out. It holds no data.
const trialFolder = ".paddock-trial"

// DirOptions say what WriteDir may do to existing files.
type DirOptions struct {
	Force  bool // replace those that differ, and accept others
	Prune  bool // delete the others
	DryRun bool
}

// WriteDir makes a directory hold d, which was loaded with DirExclusions. It follows no link in there, and leaves
// equal and excluded files alone. It changes nothing unless the format and the file system can hold every znode.
// It returns the changes to files and folders, in their order, and adds to d.Warnings.
func (d *Dump) WriteDir(ctx context.Context, name string, opt DirOptions) (changes []Change, err error) {
	if err := d.checkPlain("a directory", isOpen); err != nil {
		return nil, err
	}
	err = userdir.Mkdir(name, 0o700)
	if err == nil {
		defer func() {
			if err != nil || opt.DryRun {
				userdir.Remove(name) // only if it is empty
			}
		}()
	} else if !errors.Is(err, fs.ErrExist) {
		return nil, err
	}
	root, err := userdir.OpenRoot(name)
	if err != nil {
		return nil, err
	}
	defer root.Close()
	w := &dirWriter{d: d, root: root, opt: opt, existing: map[string]fs.FileMode{}, spared: map[string]bool{},
		actions: map[string]Action{}}
	if err := w.plan(ctx); err != nil {
		return nil, err
	}
	if opt.DryRun {
		return w.changes, nil
	}
	if err := w.apply(ctx); err != nil {
		return nil, fmt.Errorf("%s is incomplete, so repeat the export: %w", name, err)
	}
	return w.changes, nil
}

// A dirWriter names files as package io/fs does.
type dirWriter struct {
	d    *Dump
	root *userdir.Root
	opt  DirOptions

	recorded Exclusions             // before this export
	existing map[string]fs.FileMode // the types of the files that are not excluded
	stuck    Some                   // not in the export, but pruning cannot delete them
	spared   map[string]bool        // the folders above excluded files
	actions  map[string]Action      // for each file of the export; "" if it is already there
	changes  []Change
}

// A file is an entry of an export.
type file struct {
	name     string
	isFolder bool
	data     []byte
	isValue  bool // it is a folder's dataFile
}

func (f file) isReserved() bool { return path.Base(f.name) == dataFile && !f.isValue }

func (w *dirWriter) plan(ctx context.Context) (err error) {
	if w.recorded, _, err = readExcludeFile(w.root.Root); err != nil {
		return err
	}
	if err := fs.WalkDir(w.root.FS(), ".", w.noteExisting); err != nil {
		return err
	}
	if err := w.eachFile(ctx, w.compare); err != nil {
		return err
	}
	var surplus, others Some
	var deletions []Change
	for _, name := range slices.Sorted(maps.Keys(w.existing)) {
		switch action, wanted := w.actions[name]; {
		case !wanted && !w.spared[name]:
			surplus.Add(name)
			others.Add(name)
			deletions = append(deletions, Change{Action: Delete, Path: name})
		case !wanted: // an import would create it
			w.stuck.Add(name)
		case action == Set:
			others.Add(name)
		}
	}
	if w.stuck.Count > 0 {
		text := fmt.Sprintf("the export lacks %s, but excluded files are never pruned: "+
			"delete them, or list these paths in %s", w.stuck, excludeFile)
		if w.opt.Prune {
			return errors.New(text)
		}
		w.d.Warnings = append(w.d.Warnings, text)
	}
	switch {
	case others.Count > 0 && !w.opt.Force:
		return fmt.Errorf("the directory has other files: %s; use --force to overwrite files, "+
			"and add --prune to delete those that the subtree lacks", others)
	case w.opt.Prune:
		slices.Reverse(deletions)
		w.changes = append(deletions, w.changes...)
	case surplus.Count > 0:
		w.d.Warnings = append(w.d.Warnings, "files that the subtree lacks stay without --prune: "+surplus.String())
	}
	return w.tryNames(ctx)
}

func (w *dirWriter) noteExisting(name string, entry fs.DirEntry, err error) error {
	if err != nil || name == "." {
		return err
	}
	if entry.Name() == excludeFile && name != excludeFile {
		return errNestedPatterns(path.Dir(name))
	}
	if entry.Type().IsRegular() && w.isServerFile(name) {
		return fmt.Errorf("%s is a server's log or snapshot, so export to another directory", name)
	}
	if entry.Name() == dataFile || !w.d.exclude.Has("/", "/"+name) {
		w.existing[name] = entry.Type()
		return nil
	}
	if !w.recorded.Has("/", "/"+name) { // it may be a secret from an earlier export
		w.stuck.Add(name)
	}
	for name != "." {
		name = path.Dir(name)
		w.spared[name] = true
	}
	if entry.IsDir() {
		return fs.SkipDir
	}
	return nil
}

// isServerFile looks at more than the name, which a znode can have too.
func (w *dirWriter) isServerFile(name string) bool {
	if base := path.Base(name); !strings.HasPrefix(base, "log.") && !strings.HasPrefix(base, "snapshot.") {
		return false
	}
	f, err := w.root.Open(name)
	if err != nil {
		return false
	}
	defer f.Close()
	magic, _ := io.ReadAll(io.LimitReader(f, 4))
	folder := filepath.Base(filepath.Dir(f.Name())) // a compressed snapshot has no magic
	return string(magic) == "ZKLG" || string(magic) == "ZKSN" || folder == datadir.Version2
}

// eachFile visits the files of the export, parents first.
func (w *dirWriter) eachFile(ctx context.Context, visit func(file) error) error {
	return w.d.each(func(z *Znode, children int32) error {
		if err := ctx.Err(); err != nil {
			return err
		}
		name := relative(w.d.Root, z.Path)
		if name != "." {
			staysFolder := w.existing[name].IsDir() && (!w.opt.Prune || w.spared[name])
			f := file{name: name, isFolder: children > 0 || staysFolder, data: z.Data}
			if err := visit(f); err != nil || !f.isFolder {
				return err
			}
		}
		value := file{name: path.Join(name, dataFile), data: z.Data, isValue: true}
		if _, exists := w.existing[value.name]; exists || len(z.Data) > 0 {
			return visit(value)
		}
		return nil
	})
}

// compare chooses the action for f.
func (w *dirWriter) compare(f file) error {
	action := Set
	switch kind, exists := w.existing[f.name]; {
	case !exists, f.isReserved(): // tryNames refuses the latter
		action = Create
	case f.isFolder && kind.IsDir():
		action = ""
	case !f.isFolder && kind.IsRegular():
		old, err := readValue(w.root.Root, f.name, int64(len(f.data)))
		if err != nil && !errors.Is(err, ErrLargeValue) {
			return fmt.Errorf("%s: %w", f.name, err)
		}
		if err == nil && bytes.Equal(old, f.data) {
			action = ""
		}
	}
	if w.actions[f.name] = action; action != "" {
		w.changes = append(w.changes, Change{Action: action, Path: f.name})
	}
	return nil
}

// tryNames creates each new name in trialFolder, since only the file system knows which it can hold and tell apart.
func (w *dirWriter) tryNames(ctx context.Context) error {
	tried := map[string]bool{} // with their folders
	for _, c := range w.changes {
		for name := c.Path; c.Action == Create && !tried[name]; name = path.Dir(name) {
			tried[name] = true
		}
	}
	if len(tried) == 0 {
		return nil
	}
	if err := w.root.RemoveAll(trialFolder); err != nil { // of an export that was killed
		return err
	}
	if err := w.root.NewDir(trialFolder); err != nil {
		return err
	}
	var refused []string
	last := "" // the last refused name
	err := w.eachFile(ctx, func(f file) error {
		if !tried[f.name] || strings.HasPrefix(f.name, last+"/") {
			return nil
		}
		if err := w.tryName(f); err != nil {
			last = f.name
			refused = append(refused, fmt.Sprintf("%s: %v", Join(w.d.Root, f.name), err))
		}
		return nil
	})
	if len(refused) > 0 {
		err = fmt.Errorf("the directory cannot hold these znodes, so exclude them or export JSON:\n%s",
			strings.Join(refused, "\n"))
	}
	removeErr := w.root.RemoveAll(trialFolder)
	return cmp.Or(err, removeErr)
}

func (w *dirWriter) tryName(f file) error {
	errAlike := errors.New("the file system cannot tell its name from another")
	_, err := filepath.Localize(f.name) // Windows takes a colon for a stream, and a backslash for a separator
	switch parent := path.Dir(f.name); {
	case err != nil, runtime.GOOS == "windows" && strings.TrimRight(f.name, ". ") != f.name:
		return errors.New("this system does not allow its name")
	case f.isReserved():
		return errors.New("its name is reserved for the value of a folder")
	case w.actions[f.name] == Create && (parent == "." || w.existing[parent].IsDir()):
		if _, err := w.root.Lstat(f.name); err == nil { // the listing had it in another spelling
			return errAlike
		}
	}
	err = w.create(file{name: trialFolder + "/" + f.name, isFolder: f.isFolder})
	if errors.Is(err, fs.ErrExist) {
		return errAlike
	} else if e, ok := errors.AsType[*os.PathError](err); ok {
		return e.Err
	}
	return err
}

func (w *dirWriter) create(f file) error {
	if f.isFolder {
		return w.root.NewDir(f.name)
	}
	return w.root.NewFile(f.name, f.data)
}

func (w *dirWriter) apply(ctx context.Context) error {
	if len(w.changes) > 0 {
		if err := w.root.NewFile(partialFile, nil); err != nil && !errors.Is(err, fs.ErrExist) {
			return err
		}
	}
	if err := w.recordPatterns(); err != nil {
		return err
	}
	for _, c := range w.changes {
		if c.Action != Delete {
			break
		}
		if err := w.root.Remove(c.Path); err != nil {
			return err
		}
	}
	err := w.eachFile(ctx, func(f file) error {
		switch w.actions[f.name] {
		case "":
			return nil
		case Set: // the old one may be a link, or readable by others
			if err := w.root.Remove(f.name); err != nil {
				return err
			}
		}
		return w.create(f)
	})
	if err != nil {
		return err
	}
	return w.root.RemoveAll(partialFile)
}

// recordPatterns adds the new patterns to excludeFile, and keeps the user's lines.
func (w *dirWriter) recordPatterns() error {
	old, text, err := readExcludeFile(w.root.Root)
	added := old.with(w.d.exclude).texts()[len(old.patterns):]
	if err != nil || len(added) == 0 {
		return err
	}
	if len(text) > 0 && !bytes.HasSuffix(text, []byte("\n")) {
		text = append(text, '\n')
	}
	const next = excludeFile + ".tmp" // a failed write must not lose the old patterns
	if err := w.root.RemoveAll(next); err != nil {
		return err
	}
	if err := w.root.NewFile(next, fmt.Appendln(text, strings.Join(added, "\n"))); err != nil {
		return err
	}
	return w.root.Rename(next, excludeFile)
}
