// SPDX-License-Identifier: Apache-2.0

package past

import (
	"archive/tar"
	"bufio"
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"paddock/internal/data/storage"
	"paddock/internal/ops/history/manifest"
	"paddock/internal/ops/progress"
	"paddock/internal/sys/memlimit"
	"paddock/internal/sys/vfs"
)

// An archive shows tar archives, or one snapshot, as a directory. It reads them in place.
type archive struct {
	vfs.FS  // for all other paths
	dir     string
	entries map[string]entry
	cut     error // what follows the entries is lost
}

type entry struct {
	content *io.SectionReader
	written time.Time
}

// The kinds of content, by their first bytes.
const (
	gzipMagic   = "\x1f\x8b"
	snappyMagic = "\x82SNAPPY"
	snapMagic   = "ZKSN"
)

// sniff returns the first bytes of a regular file, after gzip.
func sniff(name string) []byte {
	if info, err := os.Stat(name); err != nil || !info.Mode().IsRegular() {
		return nil
	}
	f, err := os.Open(name)
	if err != nil {
		return nil // the reader of the file reports it
	}
	defer f.Close()
	plain, _ := gunzip(f)
	head, _ := plain.Peek(blockSize)
	return head
}

func gunzip(r io.Reader) (plain *bufio.Reader, compressed bool) {
	in := bufio.NewReader(r)
	if head, _ := in.Peek(len(gzipMagic)); string(head) == gzipMagic {
		if z, err := gzip.NewReader(in); err == nil {
			return bufio.NewReader(z), true
		}
	}
	return in, false
}

const blockSize = 512 // of tar

func isTar(head []byte) bool { return len(head) > 257 && bytes.HasPrefix(head[257:], []byte("ustar")) }

func isSnapshot(head []byte) bool {
	return bytes.HasPrefix(head, []byte(snapMagic)) || bytes.HasPrefix(head, []byte(snappyMagic))
}

// openArchives opens files with the output of backup.ToStream, or a snapshot of the admin server.
func openArchives(names ...string) (*Files, error) {
	a := &archive{FS: vfs.OS, dir: filepath.Clean(strings.Join(names, ",")), entries: map[string]entry{}}
	for _, name := range names {
		f, err := os.Open(name) // it stays open as long as the result is in use
		if err != nil {
			return nil, err
		}
		info, err := f.Stat()
		if err != nil {
			return nil, err
		}
		content := io.NewSectionReader(f, 0, info.Size())
		if plain, compressed := gunzip(content); compressed {
			content, err = a.spool(context.Background(), plain, progress.None)
		}
		if err == nil {
			err = a.add(content, info.ModTime())
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
	}
	return &Files{DataDir: a.dir, Disk: a}, nil
}

// Receive reads archives that follow each other, or a snapshot, into a temporary file. They may be compressed with gzip.
// Messages call their directory name.
func Receive(ctx context.Context, name string, r io.Reader, line progress.Reporter) (*Files, error) {
	line.Start("receiving", 0, "bytes")
	defer line.Clear()
	a := &archive{FS: vfs.OS, dir: name, entries: map[string]entry{}}
	plain, _ := gunzip(r)
	content, err := a.spool(ctx, plain, line)
	if err == nil {
		err = a.add(content, time.Now())
	}
	if err != nil {
		return nil, fmt.Errorf("reading the archive: %w", err)
	}
	return &Files{DataDir: a.dir, Disk: a}, nil
}

// spool copies r into a temporary file. That may take memory, if TMPDIR is a tmpfs.
func (a *archive) spool(ctx context.Context, r io.Reader, line progress.Reporter) (*io.SectionReader, error) {
	f, err := vfs.Scratch()
	if err != nil {
		return nil, err
	}
	var memory memlimit.Guard
	for buf, size := make([]byte, 256<<10), int64(0); ; {
		n, broke := r.Read(buf)
		_, err := f.Write(buf[:n])
		err = cmp.Or(ctx.Err(), err)
		if err == nil {
			err = memory.Take(n)
		}
		if err != nil {
			f.Close()
			return nil, err
		}
		line.Add(int64(n))
		if size += int64(n); broke != nil {
			if broke != io.EOF {
				a.cut = broke
			}
			return io.NewSectionReader(f, 0, size), nil
		}
	}
}

func (a *archive) add(content *io.SectionReader, written time.Time) error {
	head := make([]byte, blockSize)
	switch n, _ := content.ReadAt(head, 0); {
	case isSnapshot(head):
		return a.addSnapshot(entry{content, written}, head)
	case n < blockSize:
		return cmp.Or(a.cut, errCutShort)
	case !isTar(head):
		return errors.New("it is neither a tar archive nor a snapshot, plain or with gzip")
	}
	for at := int64(0); at < content.Size(); {
		n, err := a.addTar(io.NewSectionReader(content, at, content.Size()-at))
		if at += n; err == errCutShort || errors.Is(err, tar.ErrHeader) {
			a.cut = err
			break
		} else if err != nil {
			return err
		}
	}
	return nil
}

var errCutShort = errors.New("it is incomplete")

// addTar adds the files of the first archive in r, and returns its size.
func (a *archive) addTar(r *io.SectionReader) (size int64, err error) {
	for in, dataEnd := tar.NewReader(r), int64(0); ; {
		head, err := in.Next()
		at, _ := r.Seek(0, io.SeekCurrent)
		switch {
		case err == io.EOF && at >= dataEnd+int64(len(endMark)) && endsAt(r, at):
			return at, nil
		case err == io.EOF, err == io.ErrUnexpectedEOF:
			return at, errCutShort
		case err != nil:
			return at, err
		case head.Typeflag != tar.TypeReg || !manifest.IsFileName(head.Name) && !manifest.IsName(head.Name):
			return at, fmt.Errorf("%q is not a file of a backup (extract another program's archive, and name the directory)", head.Name)
		case a.entries[head.Name].content != nil && !manifest.IsName(head.Name):
			return at, fmt.Errorf("two archives have %s: give one full backup, and those that continue it", head.Name)
		}
		a.entries[head.Name] = entry{io.NewSectionReader(r, at, min(head.Size, r.Size()-at)), head.ModTime}
		dataEnd = at + head.Size
	}
}

// endMark ends an archive. Package tar also accepts one that breaks off between two headers.
var endMark [2 * blockSize]byte

func endsAt(r io.ReaderAt, at int64) bool {
	var last [len(endMark)]byte
	_, err := r.ReadAt(last[:], at-int64(len(last)))
	return err == nil && last == endMark
}

// addSnapshot names a snapshot after the last transaction in it.
func (a *archive) addSnapshot(e entry, head []byte) error {
	ext := ""
	if bytes.HasPrefix(head, []byte(snappyMagic)) {
		ext = ".snappy"
	}
	a.entries["snapshot"+ext] = e
	facts, err := storage.CheckSnapshot(a, storage.File{Path: filepath.Join(a.dir, "snapshot"+ext)})
	if damage, ok := errors.AsType[*storage.CorruptError](err); ok {
		damage.File, damage.Hint = "the snapshot", ""
	}
	delete(a.entries, "snapshot"+ext)
	a.entries[fmt.Sprintf("snapshot.%x%s", int64(facts.Shows), ext)] = e
	return err
}

func (a *archive) Stat(name string) (vfs.Info, error) {
	e, ok := a.entries[filepath.Base(name)]
	switch {
	case name == a.dir:
		return vfs.Info{Name: filepath.Base(name), Dir: true}, nil
	case filepath.Dir(name) != a.dir:
		return a.FS.Stat(name)
	case !ok:
		return vfs.Info{}, &fs.PathError{Op: "open", Path: name, Err: fs.ErrNotExist}
	}
	return vfs.Info{Name: filepath.Base(name), Size: e.content.Size()}, nil
}

func (a *archive) ReadDir(dir string) (list []vfs.Info, err error) {
	if dir != a.dir {
		return a.FS.ReadDir(dir)
	}
	for _, name := range slices.Sorted(maps.Keys(a.entries)) {
		list = append(list, vfs.Info{Name: name, Size: a.entries[name].content.Size()})
	}
	return list, nil
}

func (a *archive) OpenFile(name string, flag int, perm fs.FileMode) (vfs.File, error) {
	if filepath.Dir(name) != a.dir {
		return a.FS.OpenFile(name, flag, perm)
	}
	info, err := a.Stat(name)
	if err != nil {
		return nil, err
	}
	return vfs.Section(name, io.NewSectionReader(a.entries[info.Name].content, 0, info.Size), func() error { return nil }), nil
}
