// SPDX-License-Identifier: Apache-2.0

package search

import (
	"bytes"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strconv"
	"strings"

	"paddock/internal/consensus/quorum"
	"paddock/internal/consensus/zab"
	"paddock/internal/data/datadir"
	"paddock/internal/data/lineage"
	"paddock/internal/sys/vfs"
)

// A disk is all that a stopped server is. It is a comparable value.
type disk struct {
	last *txn
	base int // the depth of its snapshot; the log has the later transactions

	// The texts of the small files; "" for a missing file.
	note, acceptedEpoch, currentEpoch string

	list  *quorum.Config // nil if the server is not in use
	seen  *quorum.Config // a proposed membership
	plain bool           // its program knows only Zab, like Apache's server

	slipped bool // a slip has changed its data
}

func (d *disk) log() []zab.Entry {
	entries := make([]zab.Entry, d.last.depth-d.base)
	for t := d.last; t.depth > d.base; t = t.parent {
		entries[t.depth-d.base-1] = t.entry()
	}
	return entries
}

// empty removes the data directory.
func (d *disk) empty() { *d = disk{last: d.last.at(0), list: d.list, plain: d.plain} }

func (d *disk) String() string {
	return fmt.Sprintf("history%s, snapshot at %d, epochs %q %q, voters %v, plain %v, note %s",
		d.last, d.base, d.acceptedEpoch, d.currentEpoch, votersOf(d.list), d.plain, strings.TrimSpace(d.note))
}

func votersOf(c *quorum.Config) []int64 {
	if c == nil {
		return nil
	}
	return c.Voters()
}

// A store lets the real datadir.Notes work on a disk. It has only the calls that they make.
type store struct {
	vfs.FS
	*datadir.Notes
	disk    *disk
	written bytes.Buffer      // the temporary file
	saved   func(what string) // is called after each change
}

func openStore(d *disk, saved func(what string)) *store {
	s := &store{disk: d, saved: saved}
	s.Notes = datadir.NewNotes(s, "", s)
	return s
}

func (s *store) file(name string) *string {
	switch name {
	case datadir.AcceptedEpoch:
		return &s.disk.acceptedEpoch
	case datadir.CurrentEpoch:
		return &s.disk.currentEpoch
	case datadir.LineageFile:
		return &s.disk.note
	}
	panic("search: a disk has no file " + name)
}

func (s *store) OpenFile(name string, flag int, _ fs.FileMode) (vfs.File, error) {
	if flag != os.O_RDONLY {
		s.written.Reset()
		return openFile{content: &s.written}, nil
	}
	text := *s.file(name)
	if text == "" {
		return nil, fs.ErrNotExist
	}
	return openFile{content: bytes.NewBufferString(text)}, nil
}

func (s *store) Rename(_, name string) error {
	*s.file(name) = s.written.String()
	s.saved(name)
	return nil
}

func (s *store) SyncDir(string) error              { return nil }
func (s *store) WithRoom(write func() error) error { return write() }

func (s *store) ReadEpoch(name string) (int64, error) {
	line, _, _ := strings.Cut(*s.file(name), "\n")
	if line == "" {
		return 0, fs.ErrNotExist
	}
	return strconv.ParseInt(line, 10, 64)
}

func (s *store) WriteEpoch(name string, epoch int64) error {
	*s.file(name) = string(s.EpochText(name, epoch))
	s.saved(name)
	return nil
}

// dir returns what the directory holds. sid is nil for a single server.
func (s *store) dir(sid *int64) lineage.Dir {
	dir, err := s.ReadLineage()
	must(err)
	last := s.disk.last
	dir.Server, dir.Last, dir.Digest, dir.Eldest = sid, last.zxid, last.digest(), last.eldest
	return dir
}

// loadEpochs does what storage.Store.LoadEpochs does. ok is false if that refuses to start.
func (s *store) loadEpochs() (accepted, current int64, ok bool) {
	logged := int64(s.disk.last.zxid.Epoch())
	accepted, err := s.ReadEpoch(datadir.AcceptedEpoch)
	if err != nil {
		accepted = logged
		must(s.WriteEpoch(datadir.AcceptedEpoch, accepted))
	}
	current, err = s.ReadEpoch(datadir.CurrentEpoch)
	if accepted < max(logged, current) {
		return 0, 0, false
	}
	if err != nil || current < logged {
		current = logged
		must(s.WriteEpoch(datadir.CurrentEpoch, current))
	}
	return accepted, current, true
}

type openFile struct {
	vfs.File
	content io.ReadWriter
}

func (f openFile) Read(p []byte) (int, error)  { return f.content.Read(p) }
func (f openFile) Write(p []byte) (int, error) { return f.content.Write(p) }
func (openFile) Sync() error                   { return nil }
func (openFile) Close() error                  { return nil }

// must is for the calls of a store, which cannot fail.
func must(err error) {
	if err != nil {
		panic(err)
	}
}
