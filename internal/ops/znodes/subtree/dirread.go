// SPDX-License-Identifier: Apache-2.0

package subtree

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"paddock/internal/sys/textfile"
	"paddock/internal/sys/userdir"
)

// A directory has the layout of Solr's "zk cp -r": a file is a znode without children, and a folder is one with them.
const (
	dataFile    = "zknode.data"      // a folder's own value
	excludeFile = ".paddock-exclude" // at the top; one pattern or comment on each line
	partialFile = ".paddock-partial" // in the top folder of an export until it is complete
)

// maxExcludeFile is the size limit of excludeFile, in bytes.
const maxExcludeFile = 1 << 20

// ErrLargeValue means that a znode does not fit into a request.
var ErrLargeValue = errors.New("it is too large for a request")

// ReadDir reads a directory without what x, its own patterns and dot names exclude. The dump has the root "/".
// A file of more than maxValue bytes is ErrLargeValue.
func ReadDir(ctx context.Context, name string, x Exclusions, maxValue int64) (*Dump, error) {
	top, err := openTop(name)
	if err != nil {
		return nil, err
	}
	defer top.Close()
	own, _, err := readExcludeFile(top)
	if err != nil {
		return nil, err
	}
	return newDump("/", func(d *Dump) error {
		d.dir, d.exclude, d.emptyFolders = true, own.with(x), map[string]bool{}
		r := dirReader{d: d, top: top, maxValue: maxValue}
		return r.addFolder(ctx, "/", "/", nil)
	})
}

// DirExclusions returns what an export to a directory leaves out: x, dot names, and the directory's own patterns.
func DirExclusions(name string, x Exclusions) (Exclusions, error) {
	top, err := openTop(name)
	if errors.Is(err, fs.ErrNotExist) {
		return x.with(Exclusions{dots: true}), nil
	} else if err != nil {
		return x, err
	}
	defer top.Close()
	own, _, err := readExcludeFile(top)
	return own.with(x), err
}

// openTop opens a directory, unless it is a part of another whose patterns would then be ignored.
func openTop(name string) (*os.Root, error) {
	for above, names := range Enclosing(name) {
		if _, err := os.Lstat(filepath.Join(above, excludeFile)); err != nil || len(names) == 0 {
			continue
		}
		outer, err := userdir.ReadRoot(above)
		if err != nil {
			return nil, err
		}
		x, _, err := readExcludeFile(outer)
		outer.Close()
		if err != nil {
			return nil, fmt.Errorf("%s: %w", above, err)
		}
		if x.reaches(names) {
			return nil, fmt.Errorf("the patterns of %s apply to %s, so use that whole directory",
				filepath.Join(above, excludeFile), name)
		}
	}
	if info, err := os.Stat(name); err == nil && !info.IsDir() { // opening a pipe would block
		return nil, fmt.Errorf("%s is not a directory", name)
	}
	return userdir.ReadRoot(name)
}

// Enclosing maps a path, and each folder above it, to the names that lead down to the path. It resolves links, and the
// path need not exist.
func Enclosing(name string) map[string][]string {
	folders, names := map[string][]string{}, []string{}
	for at, _ := filepath.Abs(name); folders[at] == nil; at = filepath.Dir(at) {
		if target, err := filepath.EvalSymlinks(at); err == nil {
			at = target
		}
		folders[at] = names
		names = append([]string{filepath.Base(at)}, names...)
	}
	return folders
}

// readExcludeFile returns the exclusions of a directory, and the text of its file.
func readExcludeFile(top *os.Root) (x Exclusions, text []byte, err error) {
	if _, err := top.Lstat(excludeFile); errors.Is(err, fs.ErrNotExist) { // a broken link is an error
		return Exclusions{dots: true}, nil, nil
	}
	text, err = readValue(top, excludeFile, maxExcludeFile)
	if err == nil {
		text, err = io.ReadAll(textfile.NewReader(bytes.NewReader(text)))
	}
	var patterns []string
	for _, line := range strings.FieldsFunc(string(text), func(r rune) bool { return r == '\n' || r == '\r' }) {
		if line = strings.TrimSpace(line); line != "" && line[0] != '#' {
			patterns = append(patterns, line)
		}
	}
	if err == nil {
		x, err = NewExclusions(patterns)
	}
	if err != nil { // not ErrLargeValue, since no setting raises this limit
		return x, nil, fmt.Errorf("%s: %v", excludeFile, err)
	}
	x.dots = true
	return x, text, nil
}

// errNestedPatterns refuses an excludeFile below the top. To ignore it would export or prune what it spares.
func errNestedPatterns(folder string) error {
	return fmt.Errorf("%s: move the patterns of this folder's %s to the one at the top", folder, excludeFile)
}

// A dirReader adds the files of a directory to a dump, in the order of a walk.
type dirReader struct {
	d        *Dump
	top      *os.Root
	maxValue int64
}

// addFolder adds the znode at and its subtree. actual is its path without links, and above has the folders of its
// ancestors.
func (r *dirReader) addFolder(ctx context.Context, at, actual string, above []fs.FileInfo) error {
	folder, err := r.top.OpenRoot(relative("/", at))
	if err != nil {
		return err
	}
	defer folder.Close()
	info, names, err := listFolder(folder)
	switch {
	case err != nil:
		return err
	case slices.ContainsFunc(above, func(other fs.FileInfo) bool { return os.SameFile(info, other) }):
		return fmt.Errorf("%s: the link leads to a folder that contains it", at[1:])
	case slices.Contains(names, partialFile):
		return fmt.Errorf("%s shows that an export did not finish, so repeat it", Join(at, partialFile)[1:])
	case at != "/" && slices.Contains(names, excludeFile):
		return errNestedPatterns(at[1:])
	}
	z := Znode{Path: at, KeepsData: !slices.Contains(names, dataFile)}
	if !z.KeepsData {
		name := Join(at, dataFile)[1:]
		_, err = r.follow(actual, dataFile)
		if err == nil {
			z.Data, err = readValue(r.top, name, r.maxValue)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	if err := r.d.add(z); err != nil {
		return err
	}
	names = slices.DeleteFunc(names, func(name string) bool {
		return name == dataFile || r.d.exclude.Has("/", Join(at, name))
	})
	if len(names) == 0 {
		r.d.emptyFolders[at] = true
	}
	for _, name := range names {
		if err := r.addChild(ctx, folder, Join(at, name), Join(actual, name), append(above, info)); err != nil {
			return err
		}
	}
	return nil
}

// addChild adds an entry of folder as the znode at. In the path actual, only the last name may be a link.
func (r *dirReader) addChild(ctx context.Context, folder *os.Root, at, actual string, above []fs.FileInfo) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	name := path.Base(at)
	info, err := folder.Lstat(name)
	isLinked := err == nil && isLink(info)
	if isLinked {
		folder, name = r.top, at[1:] // a link may leave its folder
		if info, err = folder.Stat(name); err != nil {
			err = fmt.Errorf("a link must be relative, and lead to a file inside the directory: %w", err)
		}
	}
	if err == nil && (isLinked || actual != at) {
		actual, err = r.follow(parentOf(actual), path.Base(at))
	}
	if err == nil && info.IsDir() {
		return r.addFolder(ctx, at, actual, above)
	}
	z := Znode{Path: at}
	if err == nil {
		z.Data, err = readRegular(folder, name, info, r.maxValue)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", at[1:], err)
	}
	return r.d.add(z)
}

// isLink also holds for a junction on Windows, which is irregular.
func isLink(info fs.FileInfo) bool { return info.Mode()&(fs.ModeSymlink|fs.ModeIrregular) != 0 }

// maxLinks ends a loop of links.
const maxLinks = 255

// follow returns the path without links of the entry name, in a folder whose path has none. It fails if a pattern
// excludes anything on the way. Without patterns that path does not matter, so links stay in it.
func (r *dirReader) follow(folder, name string) (actual string, _ error) {
	if len(r.d.exclude.patterns) == 0 {
		return Join(folder, name), nil
	}
	actual, names := folder, []string{name}
	for links := 0; len(names) > 0; {
		actual, names = path.Join(actual, names[0]), names[1:]
		if r.d.exclude.matches("/", znodeOf(actual)) {
			return "", fmt.Errorf("a link leads to %s, which is excluded: exclude this path too, or remove the link",
				actual[1:])
		}
		info, err := r.top.Lstat(relative("/", actual))
		if err != nil {
			return "", err
		}
		if !isLink(info) {
			continue
		}
		target, err := r.top.Readlink(actual[1:])
		if err != nil {
			return "", err
		}
		if links++; links > maxLinks {
			return "", errors.New("there are too many links")
		}
		actual, names = parentOf(actual), append(strings.Split(filepath.ToSlash(target), "/"), names...)
	}
	return actual, nil
}

// znodeOf returns the znode that a path without links stands for. A mounted ConfigMap has its files in a top-level
// folder whose name begins with two dots.
func znodeOf(actual string) string {
	if strings.HasPrefix(actual, "/..") {
		_, inside, _ := strings.Cut(actual[1:], "/")
		actual = "/" + inside
	}
	if path.Base(actual) == dataFile {
		return parentOf(actual)
	}
	return actual
}

// listFolder returns the names in order. Unlike ReadDir, it does not keep the metadata of each.
func listFolder(folder *os.Root) (info fs.FileInfo, names []string, err error) {
	f, err := folder.Open(".")
	if err != nil {
		return nil, nil, err
	}
	defer f.Close()
	if info, err = f.Stat(); err == nil {
		names, err = f.Readdirnames(-1)
	}
	slices.Sort(names)
	return info, names, err
}

func readValue(root *os.Root, name string, limit int64) ([]byte, error) {
	info, err := root.Stat(name)
	if err != nil {
		return nil, err
	}
	return readRegular(root, name, info, limit)
}

// readRegular reads the file that info describes. The result is not nil.
func readRegular(root *os.Root, name string, info fs.FileInfo, limit int64) ([]byte, error) {
	switch {
	case !info.Mode().IsRegular(): // a pipe would block
		return nil, errors.New("it is not a regular file")
	case info.Size() > limit:
		return nil, fmt.Errorf("%w: %d bytes, and the limit is %d", ErrLargeValue, info.Size(), limit)
	}
	f, err := root.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	data := make([]byte, info.Size()+1) // the last byte shows that the file has grown
	switch n, err := io.ReadFull(f, data); {
	case err != nil && err != io.EOF && err != io.ErrUnexpectedEOF:
		return nil, err
	case int64(n) != info.Size():
		return nil, errors.New("it changed while it was read")
	}
	return data[:info.Size()], nil
}
