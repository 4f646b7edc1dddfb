// SPDX-License-Identifier: Apache-2.0

package storage

import (
	"encoding/binary"
	"fmt"
	"hash"
	"io"
	"iter"

	"paddock/jute"
	"paddock/proto"
)

// treeWriter writes what a snapshot file and a SNAP stream have in common, in
// this order: Sessions, ACLs, Node for the root and then parents before
// children, end. It keeps its first error.
type treeWriter struct {
	out io.Writer
	buf []byte      // bytes not yet written to out
	sum hash.Hash32 // of the bytes written to out; may be nil
	enc jute.Coder
	err error
}

const snapBuffer = 256 << 10

func newTreeWriter(out io.Writer) treeWriter {
	return treeWriter{out: out, buf: make([]byte, 0, snapBuffer+4096)}
}

// flush writes the buffer to out.
func (w *treeWriter) flush() {
	if w.err == nil {
		if w.sum != nil {
			w.sum.Write(w.buf)
		}
		_, w.err = w.out.Write(w.buf)
	}
	w.buf = w.buf[:0]
}

// Sessions writes the session table: the timeouts of n sessions, in ms.
func (w *treeWriter) Sessions(n int, timeouts iter.Seq2[int64, int32]) {
	writeTable(w, "sessions", n, timeouts, func(ms int32) { w.enc.Int(&ms) })
}

// ACLs writes the ACL map: n entries, with keys above 0.
func (w *treeWriter) ACLs(n int, lists iter.Seq2[int64, []proto.ACL]) {
	writeTable(w, "ACLs", n, lists, func(acl []proto.ACL) { proto.ACLs(&w.enc, &acl) })
}

func writeTable[V any](w *treeWriter, what string, n int, rows iter.Seq2[int64, V], encode func(V)) {
	w.buf = binary.BigEndian.AppendUint32(w.buf, uint32(n))
	got := 0
	for key, value := range rows {
		got++
		w.enc = jute.Encoder(binary.BigEndian.AppendUint64(w.buf, uint64(key)))
		encode(value)
		w.buf = w.enc.Bytes()
		w.flushIfFull()
	}
	if got != n && w.err == nil {
		w.err = fmt.Errorf("storage: snapshot: %d %s announced, %d written", n, what, got)
	}
}

func (w *treeWriter) flushIfFull() {
	if len(w.buf) >= snapBuffer {
		w.flush()
	}
}

// Node writes one znode. The root's path is "", and nil data is null. Node does not retain
// its arguments.
func (w *treeWriter) Node(path, data []byte, aclKey int64, st *proto.StatPersisted) error {
	b := binary.BigEndian.AppendUint32(w.buf, uint32(len(path)))
	b = append(b, path...)
	if data == nil {
		b = binary.BigEndian.AppendUint32(b, 0xffffffff)
	} else {
		b = binary.BigEndian.AppendUint32(b, uint32(len(data)))
		b = append(b, data...)
	}
	b = binary.BigEndian.AppendUint64(b, uint64(aclKey))
	b = binary.BigEndian.AppendUint64(b, uint64(st.Czxid))
	b = binary.BigEndian.AppendUint64(b, uint64(st.Mzxid))
	b = binary.BigEndian.AppendUint64(b, uint64(st.Ctime))
	b = binary.BigEndian.AppendUint64(b, uint64(st.Mtime))
	b = binary.BigEndian.AppendUint32(b, uint32(st.Version))
	b = binary.BigEndian.AppendUint32(b, uint32(st.Cversion))
	b = binary.BigEndian.AppendUint32(b, uint32(st.Aversion))
	b = binary.BigEndian.AppendUint64(b, uint64(st.EphemeralOwner))
	w.buf = binary.BigEndian.AppendUint64(b, uint64(st.Pzxid))
	w.flushIfFull()
	return w.err
}

// end writes the marker that ends the znodes.
func (w *treeWriter) end() { w.buf = append(w.buf, slashPath...) }
