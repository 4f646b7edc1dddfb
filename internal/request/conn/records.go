// SPDX-License-Identifier: Apache-2.0

package conn

import (
	"bytes"
	"fmt"
	"net"
	"os"
	"sync"
	"time"
)

// records is the net.Conn beneath a tls.Conn. During the handshake it uses the
// socket. Afterwards it reads and writes only memory, so no call of the tls.Conn
// blocks.
type records struct {
	net.Conn
	established bool // set before a second goroutine uses the connection

	// Owned by the reader.
	in       []byte // has arrived, and the tls.Conn has not read it
	received int    // bytes of the handshake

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
	r.received += n
	return n, err
}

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
