// SPDX-License-Identifier: Apache-2.0

package storage

import (
	"bufio"
	"cmp"
	"encoding/binary"
	"io"
)

// A leader sends its tree after a SNAP packet as the middle of a snapshot file
// (snapformat.go), from the sessions to the path "/" that ends the znodes, and
// then this string (docs/protocol/quorum.md#snap-stream). There is no header and no
// checksum; the next packet follows at once.
const streamSignature = "BenWasHere"

const hintStream = "closing the connection and requesting the snapshot again"

// StreamWriter sends one tree, in the order of a SnapshotWriter: Sessions, ACLs,
// Node for the root and then parents before children, Finish. It keeps its
// first error, which Node and Finish return.
type StreamWriter struct{ treeWriter }

// NewStreamWriter returns a StreamWriter that buffers its output to w.
func NewStreamWriter(w io.Writer) *StreamWriter { return &StreamWriter{newTreeWriter(w)} }

// Finish ends the tree and flushes the buffer.
func (w *StreamWriter) Finish() error {
	w.end()
	w.buf = binary.BigEndian.AppendUint32(w.buf, uint32(len(streamSignature)))
	w.buf = append(w.buf, streamSignature...)
	w.flush()
	err := w.err
	w.err = cmp.Or(err, errSnapshotDone)
	return err
}

// ReadStream reads a leader's tree into sink, and consumes nothing after it. maxBuffer
// bounds the length of a path and of data (0 = DefaultMaxBuffer). An error wraps that of
// r, if any. After an error the caller must discard both r and the contents of sink.
func ReadStream(r *bufio.Reader, maxBuffer int, sink TreeSink) (SnapshotInfo, error) {
	scan := newScanner(r)
	scan.exact = true
	t := &treeReader{name: "the tree of the leader", hint: hintStream, scan: scan, max: cmp.Or(maxBuffer, DefaultMaxBuffer), sink: sink}
	err := t.tree()
	if err == nil {
		err = t.signature()
	}
	if err == nil {
		err = t.tooLong()
	}
	return t.info, err
}

func (r *treeReader) signature() error {
	b, err := r.take(4)
	if err != nil {
		return err
	}
	if n := int(binary.BigEndian.Uint32(b)); n != len(streamSignature) {
		return r.corrupt(nil, "a signature of %d bytes", n)
	}
	if b, err = r.take(len(streamSignature)); err != nil {
		return err
	}
	if string(b) != streamSignature {
		return r.corrupt(nil, "the signature is %q", b)
	}
	return nil
}
