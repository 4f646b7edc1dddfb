// SPDX-License-Identifier: Apache-2.0

package storage

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"hash/adler32"
	"io"
	"math"

	"paddock/internal/sys/vfs"
	"paddock/proto"
)

// The header of a log: magic, version 2, dbid 0 (docs/protocol/storage-format.md#log-files).
const (
	logHeaderSize = 16
	logMagic      = "ZKLG"
	txnHeaderSize = 32
	zxidOffset    = 12 // of the zxid in a payload: after session and cxid
)

var logHeader = []byte(logMagic + "\x00\x00\x00\x02\x00\x00\x00\x00\x00\x00\x00\x00")

// Entry is one transaction in a log file.
type Entry struct {
	Offset  int64 // of its first byte, the checksum
	Zxid    proto.Zxid
	Payload []byte // valid until the next entry is read
}

// Txn decodes the entry. Data in the result shares the payload's memory.
func (e Entry) Txn() (proto.Txn, error) { return proto.DecodeTxn(e.Payload) }

// TornEndMark is LogEnd.Torn for an entry that has all its bytes but the last.
const TornEndMark = "an entry's end mark is missing"

// LogEnd describes how a log file ends.
type LogEnd struct {
	Entries     int
	First, Last proto.Zxid // 0 without entries
	Offset      int64      // just after the last whole entry
	Size        int64      // of the file, padding included
	Torn        string     // what lies after Offset besides padding; "" = nothing
	TornBytes   int64      // up to the last byte that is not zero

	damage      error // Torn as an error, for a log that is known to have been synced
	emptyFile   bool  // not even a header: nothing was written
	shortHeader bool  // a crash interrupted the write of the header
}

// Damage returns Torn as an error if it may hide whole transactions. Only in the newest log
// can a crash explain that.
func (e LogEnd) Damage() error { return e.damage }

// MayHideEntries reports whether the torn bytes may hold whole transactions. That includes a tail too long to search.
func (e LogEnd) MayHideEntries() bool { return e.damage != nil || e.TornBytes > tailWindow }

// ReadLog calls each for every whole entry of a log file, in order, and returns how the
// file ends. LogEnd describes a tail torn by a crash, which Apache's server also takes for
// the end. Other damage is a *CorruptError. maxEntry bounds a payload's length (0 =
// DefaultMaxBuffer).
func ReadLog(fsys vfs.FS, path string, maxEntry int, each func(Entry) error) (LogEnd, error) {
	return readLog(fsys, path, maxEntry, position{}, wholeFile, each)
}

// wholeFile is no limit on the bytes to read.
const wholeFile = math.MaxInt64

// readSynced is like readLog for bytes that were durable, so that no crash explains damage in them.
func readSynced(fsys vfs.FS, path string, maxEntry int, from position, limit int64, each func(Entry) error) error {
	end, err := readLog(fsys, path, maxEntry, from, limit, each)
	return cmp.Or(err, end.damage)
}

// readLog is like ReadLog for the first limit bytes of a file. It begins at from if that entry is there.
func readLog(fsys vfs.FS, path string, maxEntry int, from position, limit int64, each func(Entry) error) (LogEnd, error) {
	h, err := vfs.Open(fsys, path)
	if err != nil {
		return LogEnd{}, err
	}
	defer h.Close()
	size, err := h.Size()
	if err != nil {
		return LogEnd{}, err
	}
	size = min(size, limit)
	part := io.NewSectionReader(h, 0, size)
	if from.offset > 0 && !from.holds(part) {
		from = position{}
	}
	r := &logReader{path: path, file: part, scan: newFileScanner(part, from.offset, size), max: cmp.Or(maxEntry, DefaultMaxBuffer)}
	r.end.Offset, r.end.Size = from.offset, size
	if from.offset == 0 {
		if ok, err := r.header(); !ok {
			return r.end, err
		}
	}
	err = r.entries(each)
	return r.end, err
}

type logReader struct {
	path string
	file io.ReaderAt
	scan *scanner
	max  int
	long int // size of the longest intact payload above max; 0 = none
	end  LogEnd
}

func (r *logReader) corrupt(at int64, cause error, format string, args ...any) error {
	return &CorruptError{File: r.path, Offset: at, What: fmt.Sprintf(format, args...), Hint: hintDamage, Err: cause}
}

func (r *logReader) entries(each func(Entry) error) error {
	for {
		e, ok, err := r.next()
		if err != nil {
			return err
		}
		if !ok {
			if err := r.scan.failure(); err != nil || r.long == 0 {
				return err
			}
			return &TooLongError{File: r.path, Size: r.long}
		}
		if r.end.Entries == 0 {
			r.end.First = e.Zxid
		}
		if r.long == 0 { // otherwise only scan the rest for longer entries
			if err := each(e); err != nil {
				return err
			}
		}
		r.end.Last = e.Zxid
		r.end.Entries++
		r.end.Offset = r.scan.offset()
	}
}

// header reads the file's header and reports whether entries may follow.
func (r *logReader) header() (bool, error) {
	head := r.scan.peek(logHeaderSize)
	if err := r.scan.failure(); err != nil {
		return false, err
	}
	switch {
	case len(head) == 0:
		r.end.emptyFile = true
		return false, nil
	case len(head) < logHeaderSize:
		if !bytes.HasPrefix(logHeader, head) {
			return false, r.corrupt(0, nil, "invalid transaction log header")
		}
		r.end.shortHeader = true
		r.end.Torn, r.end.TornBytes = "the file ends inside its header", int64(len(head))
		return false, nil
	case allZero(head):
		// A power failure before the first sync can persist the file's size without its bytes. If
		// any data follows, this is damage.
		n, err := lastNonZero(r.file, 0)
		if err != nil {
			return false, err
		}
		if n > 0 {
			return false, r.corrupt(0, nil, "the header is zeros, and other bytes follow")
		}
		r.end.shortHeader = true
		r.end.Torn = "the file is nothing but zeros"
		return false, nil
	case string(head[:4]) != logMagic:
		what := fmt.Sprintf("magic number %x is not that of a log (%x)", head[:4], logMagic)
		return false, &CorruptError{File: r.path, What: what, Hint: hintDamage, Magic: string(head[:4])}
	}
	r.scan.skip(logHeaderSize) // version and dbid are not checked by Apache either
	r.end.Offset = logHeaderSize
	return true, nil
}

// next reads one entry. At the end it returns false, and r.end has the reason.
func (r *logReader) next() (Entry, bool, error) {
	at := r.scan.offset()
	head := r.scan.peek(entryHead)
	if len(head) < entryHead {
		if r.scan.failure() != nil || allZero(head) {
			return Entry{}, false, nil
		}
		return r.stop(at, at, "the file ends inside an entry's head")
	}
	n := int(int32(binary.BigEndian.Uint32(head[8:])))
	if n == 0 {
		return r.stop(at, at+8, "bytes follow an entry of length 0")
	}
	sum := binary.BigEndian.Uint64(head)
	if n < 0 || n > r.max {
		return r.skipLong(at, n, sum)
	}
	all := r.scan.peek(entryHead + n + entryTail)
	if len(all) < entryHead+n+entryTail {
		if r.scan.failure() != nil {
			return Entry{}, false, nil
		}
		return r.stop(at, at+8, "the file ends inside an entry")
	}
	payload := all[entryHead : entryHead+n]
	if all[entryHead+n] != endMark {
		return r.stop(at, at+int64(entryHead+n), TornEndMark)
	}
	if got := uint64(adler32.Checksum(payload)); got != sum {
		tornBytes, err := lastNonZero(r.file, at)
		if err != nil {
			return Entry{}, false, err
		}
		damage := r.corrupt(at, nil, "checksum mismatch: the entry has %x, computed %x", sum, got)
		if !unwrittenSector(all, at, at, at+int64(len(all))) {
			return Entry{}, false, damage
		}
		window, err := r.window(at, tornBytes)
		if err != nil {
			return Entry{}, false, err
		}
		if next, ok := r.findEntry(window); !ok || tornBytes-next.off <= unflushed(max(n, next.size)) {
			r.end.Torn, r.end.TornBytes, r.end.damage = "a part of an entry was never written", tornBytes, damage
			return Entry{}, false, nil
		}
		return Entry{}, false, damage
	}
	if n < txnHeaderSize {
		return Entry{}, false, r.corrupt(at, nil, "entry of %d bytes is shorter than a transaction's header", n)
	}
	r.scan.skip(entryHead + n + entryTail)
	zxid := proto.Zxid(binary.BigEndian.Uint64(payload[zxidOffset:]))
	return Entry{at, zxid, payload}, true, nil
}

// skipLong skips an oversized entry without buffering it. It returns an error unless the
// entry is intact.
func (r *logReader) skipLong(at int64, n int, sum uint64) (Entry, bool, error) {
	damage := &CorruptError{File: r.path, Offset: at, What: fmt.Sprintf("unreasonable entry length %d", n), Hint: hintLength}
	if n < 0 {
		damage.Hint = hintDamage
		return Entry{}, false, damage
	}
	content := adler32.New()
	k, err := io.Copy(content, io.NewSectionReader(r.file, at+entryHead, int64(n)))
	if err != nil {
		return Entry{}, false, err
	}
	mark := make([]byte, entryTail)
	if _, err := r.file.ReadAt(mark, at+entryHead+int64(n)); err != nil && err != io.EOF {
		return Entry{}, false, err
	}
	if k < int64(n) || n < txnHeaderSize || mark[0] != endMark || uint64(content.Sum32()) != sum {
		return Entry{}, false, damage
	}
	r.long = max(r.long, n)
	zxid := proto.Zxid(binary.BigEndian.Uint64(r.scan.peek(entryHead + txnHeaderSize)[entryHead+zxidOffset:]))
	if !r.scan.pass(entryHead + n + entryTail) {
		return Entry{}, false, damage
	}
	return Entry{Offset: at, Zxid: zxid}, true, nil
}

// tailWindow is how many bytes after a damaged entry are searched for an intact one.
const tailWindow = 4 << 20

// flushBytes is the most that Append writes between flushes.
const flushBytes = 1 << 20

// unflushed returns how many bytes may follow an unwritten sector after a power failure,
// given entries of up to size bytes. It exceeds almost any flush of Apache's server, whose
// flushes grow with the entries. If more follows, a sector of zeros is damage or a
// client's data.
func unflushed(size int) int64 { return max(flushBytes, 16*int64(size)) }

// window returns up to tailWindow of the torn bytes at offset at.
func (r *logReader) window(at, tornBytes int64) ([]byte, error) {
	b := make([]byte, min(tornBytes, tailWindow))
	if _, err := r.file.ReadAt(b, at); err != nil && err != io.EOF {
		return nil, err
	}
	return b, nil
}

// stop ends the file at the incomplete entry at offset at; bad is the offset of the
// invalid field. Apache's server ends the file here whatever follows. stop does so only if
// a crash can have left the rest from unacknowledged writes. If whole transactions follow,
// the file is damaged, and continuing would lose them. There is one exception: the sector
// of the field or of the entry's head was never written, and at most one batch follows. A
// power failure leaves that when sectors reach the disk out of order. In any log but the
// last, even that is damage (LogEnd.damage).
func (r *logReader) stop(at, bad int64, reason string) (Entry, bool, error) {
	tornBytes, err := lastNonZero(r.file, at)
	if err != nil {
		return Entry{}, false, err
	}
	if tornBytes == 0 {
		return Entry{}, false, nil // padding
	}
	window, err := r.window(at, tornBytes)
	if err != nil {
		return Entry{}, false, err
	}
	if next, ok := r.findEntry(window); ok {
		damage := r.corrupt(at, nil, "%s, but transaction %s follows at offset %d", reason, next.zxid, at+next.off)
		if tornBytes-next.off > unflushed(next.size) || !unwrittenSector(window, at, at, at+entryHead) && !unwrittenSector(window, at, bad, bad+1) {
			return Entry{}, false, damage
		}
		r.end.damage = damage
	}
	r.end.Torn, r.end.TornBytes = reason, tornBytes
	return Entry{}, false, nil
}

// unwrittenSector reports whether a sector that overlaps the file range [from, to) is all
// zeros within b. b holds an entry that starts at offset at.
func unwrittenSector(b []byte, at, from, to int64) bool {
	const sector, always0 = 512, 4 // the upper half of the checksum field is zero
	for s := from / sector * sector; s < to; s += sector {
		first, end := max(s-at, always0), min(s+sector-at, int64(len(b)))
		if first < end && allZero(b[first:end]) {
			return true
		}
	}
	return false
}

// found is an intact entry after a damaged one.
type found struct {
	off  int64
	size int // of its payload
	zxid proto.Zxid
}

// findEntry searches b for a whole entry that may follow the last one read.
func (r *logReader) findEntry(b []byte) (next found, ok bool) {
	least := entryHead + txnHeaderSize + entryTail
	for i := 1; i+least <= len(b); i++ {
		h := b[i:]
		if binary.BigEndian.Uint32(h) != 0 { // the upper half of the checksum field is zero
			continue
		}
		n := int(int32(binary.BigEndian.Uint32(h[8:])))
		if n < txnHeaderSize || n > r.max || n > len(h)-entryHead-entryTail || h[entryHead+n] != endMark {
			continue
		}
		z := proto.Zxid(binary.BigEndian.Uint64(h[entryHead+zxidOffset:]))
		if r.end.Entries > 0 && !follows(r.end.Last, z) || adler32.Checksum(h[entryHead:entryHead+n]) != binary.BigEndian.Uint32(h[4:]) {
			continue
		}
		return found{int64(i), n, z}, true
	}
	return found{}, false
}

// follows reports whether z could have been logged soon after last.
func follows(last, z proto.Zxid) bool {
	const soon = 1 << 20
	return z > last && (z.Epoch() > last.Epoch() || z-last < soon)
}

// lastNonZero returns the number of bytes from offset at up to the last one
// that is not zero.
func lastNonZero(f io.ReaderAt, at int64) (int64, error) {
	buf := make([]byte, scanBuffer)
	var last, off int64
	for {
		n, err := f.ReadAt(buf, at+off)
		if !allZero(buf[:n]) {
			last = off + int64(len(bytes.TrimRight(buf[:n], "\x00")))
		}
		off += int64(n)
		if err == io.EOF {
			return last, nil
		}
		if err != nil {
			return 0, err
		}
	}
}

var zeros [4096]byte

func allZero(b []byte) bool {
	for len(b) > len(zeros) {
		if !bytes.Equal(b[:len(zeros)], zeros[:]) {
			return false
		}
		b = b[len(zeros):]
	}
	return bytes.Equal(b, zeros[:len(b)])
}
