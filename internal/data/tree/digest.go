// SPDX-License-Identifier: Apache-2.0

package tree

import (
	"encoding/binary"
	"hash/crc32"
	"unsafe"

	"paddock/proto"
)

// A Digester computes digests (docs/protocol/storage-format.md#tree-digest). A znode's digest is
// the CRC-32 of its path, data and 60-byte stored stat. The tree's digest is the sum of
// these. Each znode caches the CRC of its path and data, so a change to the stat alone
// checksums only 60 bytes. The zero value is ready to use. A Digester is not safe for
// concurrent use.
//
// Package crc32 is fast for inputs of at least 64 bytes, in multiples of 16. Leading zeros
// leave a zero register unchanged, so the input is padded with them.
type Digester struct {
	buf [crcAtOnce]byte
}

const (
	crcAtOnce = 512 // path and data up to this size are joined and summed in one call
	crcStep   = 16
	crcMin    = 64
	crcZero   = ^uint32(0) // the crc32.Update value for a zero register
	statSize  = 8*6 + 4*3
)

// pad returns a buffer for n bytes after leading zeros, and the number of zeros.
func (d *Digester) pad(n int) ([]byte, int) {
	size := max(crcMin, (n+crcStep-1)&^(crcStep-1))
	b := d.buf[:size]
	clear(b[:size-n])
	return b, size - n
}

// restart changes b so that its CRC from a zero register equals its original CRC continued
// from crc. b excludes the padding and has at least four bytes.
func restart(b []byte, crc uint32) {
	binary.LittleEndian.PutUint32(b, binary.LittleEndian.Uint32(b)^^crc)
}

// Path returns the CRC of a znode's path and data. The root's path is "".
func (d *Digester) Path(path string, data []byte) uint32 {
	n := len(path) + len(data)
	if n > crcAtOnce || n < 4 {
		return crc32.Update(crc32.ChecksumIEEE(unsafe.Slice(unsafe.StringData(path), len(path))), crc32.IEEETable, data)
	}
	b, at := d.pad(n)
	copy(b[at:], path)
	copy(b[at+len(path):], data)
	restart(b[at:], 0)
	return crc32.Update(crcZero, crc32.IEEETable, b)
}

// Node returns a znode's digest, given the result of Path and the stored stat.
func (d *Digester) Node(crc uint32, st *proto.StatPersisted) uint32 {
	all, at := d.pad(statSize)
	b := all[at:]
	binary.BigEndian.PutUint64(b[0:], uint64(st.Czxid))
	binary.BigEndian.PutUint64(b[8:], uint64(st.Mzxid))
	binary.BigEndian.PutUint64(b[16:], uint64(st.Pzxid))
	binary.BigEndian.PutUint64(b[24:], uint64(st.Ctime))
	binary.BigEndian.PutUint64(b[32:], uint64(st.Mtime))
	binary.BigEndian.PutUint32(b[40:], uint32(st.Version))
	binary.BigEndian.PutUint32(b[44:], uint32(st.Cversion))
	binary.BigEndian.PutUint32(b[48:], uint32(st.Aversion))
	binary.BigEndian.PutUint64(b[52:], uint64(st.EphemeralOwner))
	restart(b, crc)
	return crc32.Update(crcZero, crc32.IEEETable, all)
}

// updateDigest recomputes n's digest and adjusts the tree's.
func (t *Tree) updateDigest(n *node) {
	if n.flags&flagNoDigest != 0 {
		return
	}
	st := n.persisted()
	sum := t.sums.Node(n.crc, &st)
	t.digest += uint64(sum) - uint64(n.sum)
	n.sum = sum
}
