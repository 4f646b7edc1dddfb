// SPDX-License-Identifier: Apache-2.0

package conn

import (
	"net"
	"time"

	"paddock/internal/sock"
)

// transport carries a connection's bytes, for one reader and one writer at a
// time. The deadlines of the socket beneath it apply.
type transport interface {
	// Receive waits for bytes and returns them in the buffer of in. Between
	// frames it waits without a buffer. It may return bytes and an error.
	Receive(in *input) ([]byte, error)
	// Try writes as much of b as it can without blocking, which may be nothing.
	Try(b []byte) (int, error)
	// Write writes all of b.
	Write(b []byte) (int, error)
	// CloseWrite ends the outgoing stream. It does not block.
	CloseWrite() error
	// Close closes the connection. It blocks for lingerTime at most.
	Close() error
}

// lingerTime is how long the server reads on after it has ended its stream.
// Closing with unread data resets the connection, and the peer may then lose the
// last reply.
const lingerTime = 500 * time.Millisecond

// newTransport returns the transport over tcp, with the layer of wrap if that is
// not nil. It calls progress whenever a blocked write advances.
func newTransport(tcp *net.TCPConn, wrap func(net.Conn) net.Conn, progress func()) transport {
	s := socket{tcp, sock.NewWriter(tcp), progress}
	if wrap != nil {
		return &layered{Conn: wrap(s), tcp: tcp}
	}
	if r := sock.NewReader(tcp); r != nil {
		return &direct{s, r}
	}
	return &layered{Conn: s, tcp: tcp}
}

// socket is a TCP connection that reports the progress of blocked writes. Only
// those show that the peer reads: a socket with room also accepts data for a
// peer that is dead.
type socket struct {
	*net.TCPConn
	*sock.Writer // nil if the system has none
	progress     func()
}

// progressStep is how many bytes a blocked write sends between two reports.
const progressStep = 64 << 10

func (s socket) Write(b []byte) (n int, err error) {
	if s.Writer != nil {
		n, err = s.Try(b)
	} else { // assume that the first step finds room
		n, err = s.TCPConn.Write(b[:min(len(b), progressStep)])
	}
	for err == nil && n < len(b) {
		var step int
		step, err = s.TCPConn.Write(b[n:min(len(b), n+progressStep)])
		if n += step; err == nil {
			s.progress()
		}
	}
	return n, err
}

// direct is the transport of a bare socket. Only it can be read in rounds.
type direct struct {
	socket
	reader *sock.Reader
}

func (d *direct) Receive(in *input) ([]byte, error) {
	n, err := d.reader.Fill(in)
	return in.Acquire()[:n], err
}

// layered is the transport of any net.Conn over a socket, such as a *tls.Conn.
// Every call of that net.Conn may block.
type layered struct {
	net.Conn
	tcp   *net.TCPConn
	first [1]byte
}

func (l *layered) Receive(in *input) ([]byte, error) {
	have := 0
	if len(in.partial) == 0 {
		// Wait for a frame's first byte without a buffer. More bytes must follow it.
		in.Release()
		if n, err := l.Read(l.first[:]); n == 0 || err != nil {
			return l.first[:n], err
		}
		have = copy(in.Acquire(), l.first[:])
	}
	buf := in.Acquire()
	n, err := l.Read(buf[have:])
	return buf[:have+n], err
}

func (l *layered) Try([]byte) (int, error) { return 0, nil }

func (l *layered) CloseWrite() error {
	go func() { // ends with Close at the latest
		if layer, ok := l.Conn.(interface{ CloseWrite() error }); ok {
			layer.CloseWrite()
		}
		l.tcp.CloseWrite()
	}()
	return nil
}

func (l *layered) Close() error {
	// TLS sends a last record, under a deadline that it sets itself.
	defer time.AfterFunc(lingerTime, func() { l.tcp.Close() }).Stop()
	return l.Conn.Close()
}
