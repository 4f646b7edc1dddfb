// SPDX-License-Identifier: Apache-2.0

package conn

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"os"
	"sync"
	"time"

	"paddock/internal/security/tlsqueue"
)

// records is the net.Conn beneath a tls.Conn. During the handshake it uses the
// socket. Afterwards it reads and writes only memory, so no call of the tls.Conn
// blocks.
type records struct {
	*tlsqueue.Conn
	established bool // set before a second goroutine uses the connection

	// Owned by the reader.
	in       []byte          // has arrived, and the tls.Conn has not read it
	received int             // bytes of the handshake
	count    func(bytes int) // see newSecured

	// See scan.
	header    [5]byte
	headerLen int
	length    int // of the last record
	missing   int // of that length
	longest   int // of the lengths

	mu  sync.Mutex    // the reader writes too: alerts, and answers to key updates
	out *bytes.Buffer // nil if nothing waits
}

const (
	// maxHandshake bounds the bytes that a peer sends in its handshake. Java allows
	// 32 KiB for each message, and only the certificates come near that.
	maxHandshake = 64 << 10
	// sealStep is how many bytes are encrypted for one write to the socket.
	sealStep = 64 << 10
	// maxWaiting bounds records.out. Only a flood of key updates reaches it.
	maxWaiting = 2 * sealStep
)

// errDrained ends a read when all that has arrived is used. It is a timeout,
// because a tls.Conn can read on after one.
var errDrained = os.ErrDeadlineExceeded

var recordBuffers = sync.Pool{New: func() any { return new(bytes.Buffer) }}

func (r *records) Read(b []byte) (int, error) {
	switch {
	case len(r.in) > 0:
		n := copy(b, r.in)
		r.in = r.in[n:]
		return n, nil
	case r.established:
		return 0, errDrained
	case r.received >= maxHandshake:
		return 0, fmt.Errorf("longer than %d KiB", maxHandshake>>10)
	}
	n, err := r.Conn.Read(b[:min(len(b), maxHandshake-r.received)])
	r.arrived(b[:n])
	return n, err
}

// arrived notes the next bytes of the handshake. A tls.Conn collects them in a buffer that grows by doubling.
func (r *records) arrived(data []byte) {
	r.received += len(data)
	r.scan(data)
	r.count(2*r.received + r.bufferBytes())
}

// establish ends the handshake. datalimit.TLSBytes includes the buffer for its records.
func (r *records) establish() {
	r.established = true
	r.count = nil
	r.longest = 0
	if r.missing > 0 {
		r.longest = r.length
	}
}

// scan notes the lengths of the records in the connection's next bytes. A tls.Conn makes room for a whole record as
// soon as it has the header, so five bytes can cost 16 KiB.
func (r *records) scan(data []byte) {
	for len(data) > 0 {
		skipped := min(r.missing, len(data))
		r.missing -= skipped
		copied := copy(r.header[r.headerLen:], data[skipped:])
		r.headerLen += copied
		data = data[skipped+copied:]
		if r.headerLen == len(r.header) {
			r.headerLen = 0
			r.length = int(binary.BigEndian.Uint16(r.header[3:]))
			r.missing = r.length
			r.longest = max(r.longest, min(r.length, longStep)) // a tls.Conn refuses much longer ones
		}
	}
}

// bufferBytes returns the memory for records. A tls.Conn keeps that buffer, which grows by doubling.
func (r *records) bufferBytes() int { return 2 * r.longest }

func (r *records) Write(b []byte) (int, error) {
	if !r.established {
		return r.Conn.Write(b)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.out == nil {
		r.out = recordBuffers.Get().(*bytes.Buffer)
	}
	return r.out.Write(b)
}

// SetWriteDeadline ignores the deadline that a tls.Conn sets for its last record.
func (r *records) SetWriteDeadline(time.Time) error { return nil }

// take returns the records that were written, or nil.
func (r *records) take() (out *bytes.Buffer) {
	r.mu.Lock()
	defer r.mu.Unlock()
	out, r.out = r.out, nil
	return out
}

func (r *records) flooded() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.out != nil && r.out.Len() > maxWaiting
}
