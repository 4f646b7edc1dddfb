// SPDX-License-Identifier: Apache-2.0

package storage

import (
	"encoding/binary"
	"io"
	"sort"
	"sync"

	"paddock/proto"
)

// indexStride is the least distance between two positions that the index has of a log.
const indexStride = 1 << 20

// A position says where a log has an entry. The zero position is the beginning of the file.
type position struct {
	zxid   proto.Zxid
	offset int64
}

// holds reports whether the file has the entry at p. A truncation may have removed it.
func (p position) holds(file io.ReaderAt) bool {
	var zxid [8]byte
	_, err := file.ReadAt(zxid[:], p.offset+entryHead+zxidOffset)
	return err == nil && proto.Zxid(binary.BigEndian.Uint64(zxid[:])) == p.zxid
}

// logIndex has a position for about each MiB of log that this process has written or read. Without
// it, each search for a transaction would read a log from its beginning, and a purge after a
// snapshot would take a processor from the clients for as long. The zero value is empty.
type logIndex struct {
	mu    sync.Mutex
	files map[string][]position // by path; ascending
}

// note adds p if it lies far enough beyond the last position of the file.
func (x *logIndex) note(path string, p position) {
	x.mu.Lock()
	defer x.mu.Unlock()
	var last position
	if known := x.files[path]; len(known) > 0 {
		last = known[len(known)-1]
	}
	if p.offset < last.offset+indexStride || p.zxid <= last.zxid {
		return
	}
	if x.files == nil {
		x.files = map[string][]position{}
	}
	x.files[path] = append(x.files[path], p)
}

// noting returns a function that calls each, and notes positions on the way. It notes no entry that
// repeats an earlier one: a search from there would miss the transactions between the two copies.
func (x *logIndex) noting(path string, each func(Entry) error) func(Entry) error {
	next, highest := int64(indexStride), proto.Zxid(0)
	return func(e Entry) error {
		if e.Offset >= next && e.Zxid > highest {
			x.note(path, position{e.Zxid, e.Offset})
			next = e.Offset + indexStride
		}
		highest = max(highest, e.Zxid)
		return each(e)
	}
}

// before returns the last position of the file whose zxid is at most z.
func (x *logIndex) before(path string, z proto.Zxid) position {
	x.mu.Lock()
	defer x.mu.Unlock()
	known := x.files[path]
	later := sort.Search(len(known), func(i int) bool { return known[i].zxid > z })
	if later == 0 {
		return position{}
	}
	return known[later-1]
}

// forget drops the positions of a file that is removed or created.
func (x *logIndex) forget(path string) {
	x.mu.Lock()
	defer x.mu.Unlock()
	delete(x.files, path)
}

// readNear is like readSynced, but may leave out entries before z.
func (s *Store) readNear(path string, z proto.Zxid, limit int64, each func(Entry) error) error {
	return readSynced(s.fs, path, s.opt.MaxBuffer, s.index.before(path, z), limit, s.index.noting(path, each))
}
