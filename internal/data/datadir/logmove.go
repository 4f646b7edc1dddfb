// SPDX-License-Identifier: Apache-2.0

package datadir

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"paddock/internal/sys/userdir"
	"paddock/internal/sys/vfs"
)

// A LogMove moves the logs of a stopped server from another file system to its data directory. The caller locks both.
//
// Copy puts the logs beside the snapshots, under temporary names. Commit renames them, and then removes the
// originals. The first rename is the point of no return: before it, every program finds the directories as they
// were, and after it, DataDir alone has every log. Resume ends a move that a crash has interrupted.
type LogMove struct {
	FS            vfs.FS
	From, DataDir string
}

// The temporary files of a LogMove, in the Version2 of DataDir.
const (
	movePrefix   = "tmp-move." // the name of a log follows
	moveComplete = movePrefix + "complete"
)

// moveReserve is the space that a move leaves free, in bytes, so that the server can write its next files.
const moveReserve = 256 << 20

func (m LogMove) source(name string) string { return filepath.Join(Files(m.From), name) }
func (m LogMove) target(name string) string { return filepath.Join(Files(m.DataDir), name) }

// Copy makes the copies. If it fails, the server can go on with From once Resume has removed them.
func (m LogMove) Copy() error {
	logs := InspectPlace(m.FS, m.From)
	if logs.Unlisted != nil {
		return logs.Unlisted
	}
	if err := m.checkRoom(logs.Logs); err != nil {
		return err
	}
	if err := m.FS.MkdirAll(Files(m.DataDir), 0o755); err != nil {
		return err
	}
	for _, name := range logs.Logs {
		if err := m.copyLog(name); err != nil {
			return err
		}
	}
	if err := m.FS.SyncDir(Files(m.DataDir)); err != nil {
		return err
	}
	return vfs.WriteFileAtomic(m.FS, m.target(moveComplete), nil)
}

func (m LogMove) checkRoom(logs []string) error {
	need := int64(moveReserve)
	for _, name := range logs {
		info, err := m.FS.Stat(m.source(name))
		if err != nil {
			return err
		}
		need += info.Size
	}
	if free, err := m.FS.Free(m.DataDir); err == nil && free < need { // otherwise a write shows it
		return fmt.Errorf("%s has %d MiB free, and needs %d MiB", m.DataDir, free>>20, need>>20)
	}
	return nil
}

func (m LogMove) copyLog(name string) error {
	from, to := m.source(name), m.target(movePrefix+name)
	info, err := m.FS.Stat(from)
	if err != nil {
		return err
	}
	original, err := vfs.Open(m.FS, from)
	if err != nil {
		return err
	}
	defer original.Close()
	copied, err := m.FS.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, info.Perm)
	if err != nil {
		return err
	}
	if err = copySparse(copied, original); err == nil {
		err = copied.Sync()
	}
	if written, statErr := os.Stat(from); statErr == nil {
		_ = userdir.SetTime(to, written.ModTime()) // a later time only delays a cleanup by age
	}
	return cmp.Or(err, copied.Close())
}

// copySparse leaves holes for blocks of zeros. Most of a preallocated log is a hole.
func copySparse(to vfs.File, from io.Reader) error {
	block, zeros := make([]byte, 64<<10), make([]byte, 64<<10)
	for size := int64(0); ; {
		n, err := io.ReadFull(from, block)
		if errors.Is(err, io.EOF) {
			return to.Truncate(size)
		}
		if err != nil && !errors.Is(err, io.ErrUnexpectedEOF) {
			return err
		}
		if !bytes.Equal(block[:n], zeros[:n]) {
			if _, err := to.WriteAt(block[:n], size); err != nil {
				return err
			}
		}
		size += int64(n)
	}
}

// Commit follows a successful Copy. It overwrites no log, and removes an original only if its copy is equal.
func (m LogMove) Commit() error {
	placed, files := InspectPlace(m.FS, m.DataDir).Logs, m.temporaryFiles()
	// The newest comes first. A program that ignores the other copies then finds a gap, and not an earlier end.
	slices.SortFunc(files, func(a, b string) int { return cmp.Or(len(b)-len(a), cmp.Compare(b, a)) })
	for _, file := range files {
		name := strings.TrimPrefix(file, movePrefix)
		if file == moveComplete || slices.Contains(placed, name) {
			continue
		}
		if err := m.FS.Rename(m.target(file), m.target(name)); err != nil {
			return err
		}
	}
	if err := m.FS.SyncDir(Files(m.DataDir)); err != nil {
		return err
	}
	if err := m.removeOriginals(); err != nil {
		return err
	}
	return m.removeTemporaryFiles()
}

func (m LogMove) removeOriginals() error {
	originals := InspectPlace(m.FS, m.From)
	if originals.Missing != nil || originals.Unlisted != nil { // the volume may be gone by now
		return originals.Unlisted
	}
	placed := InspectPlace(m.FS, m.DataDir).Logs
	for _, name := range originals.Logs {
		if !slices.Contains(placed, name) { // the start then refuses logs in both directories
			continue
		}
		equal, err := m.isCopied(name)
		if equal {
			err = m.FS.Remove(m.source(name))
		}
		if err != nil {
			return err
		}
	}
	return m.FS.SyncDir(Files(m.From))
}

func (m LogMove) isCopied(name string) (bool, error) {
	var sums [2][]byte
	for i, path := range []string{m.source(name), m.target(name)} {
		f, err := vfs.Open(m.FS, path)
		if err != nil {
			return false, err
		}
		hash := sha256.New()
		_, err = io.Copy(hash, f)
		if err := cmp.Or(err, f.Close()); err != nil {
			return false, err
		}
		sums[i] = hash.Sum(nil)
	}
	return bytes.Equal(sums[0], sums[1]), nil
}

// Interrupted reports whether Resume has anything to do.
func (m LogMove) Interrupted() bool { return len(m.temporaryFiles()) > 0 }

// Resume completes a move that has passed its first rename, and reports that. It undoes any other, because
// another program may have written to the originals since.
func (m LogMove) Resume() (moved bool, err error) {
	if slices.Contains(m.temporaryFiles(), moveComplete) && len(InspectPlace(m.FS, m.DataDir).Logs) > 0 {
		return true, m.Commit()
	}
	return false, m.removeTemporaryFiles()
}

// temporaryFiles returns names in ascending order, so moveComplete comes before the logs.
func (m LogMove) temporaryFiles() (names []string) {
	files, _ := m.FS.ReadDir(Files(m.DataDir)) // the start refuses a directory that cannot be listed
	for _, f := range files {
		if strings.HasPrefix(f.Name, movePrefix) {
			names = append(names, f.Name)
		}
	}
	return names
}

func (m LogMove) removeTemporaryFiles() error {
	for _, name := range m.temporaryFiles() {
		if err := m.FS.Remove(m.target(name)); err != nil {
			return err
		}
		if err := m.FS.SyncDir(Files(m.DataDir)); err != nil { // moveComplete must not outlast a copy
			return err
		}
	}
	return nil
}
