// SPDX-License-Identifier: Apache-2.0

package conn

import (
	"bytes"
	"crypto/tls"
	"errors"
	"sync"
	"time"

	"paddock/internal/security/tlsqueue"
)

// secured is a transport that encrypts what it writes. Its Receive is that of the
// plain transport: the reader, which may be a worker of the rounds, passes the
// bytes to decrypt.
type secured struct {
	transport
	tls     *tls.Conn
	records records
	readErr error // ended the input; owned by the reader

	writing sync.Mutex    // keeps the last record apart from a late reply
	unsent  *bytes.Buffer // records that the socket has not accepted; or nil

	// severalFrames describes the buffer that Try and Write are sending. Its writer sets it; see seal.
	severalFrames bool
}

// newSecured performs the server's handshake, of which first has arrived. It tells count how many bytes the
// handshake's buffers take.
func newSecured(plain transport, tcp *tlsqueue.Conn, first []byte, config *tls.Config,
	count func(int)) (*secured, error) {
	s := &secured{transport: plain, records: records{Conn: tcp, in: first, count: count}}
	s.records.arrived(first)
	s.tls = tls.Server(&s.records, config)
	// The handshake needs a large stack, which an idle connection should not keep.
	done := make(chan error)
	go func() { done <- s.tls.Handshake() }()
	err := <-done
	s.records.establish()
	return s, err
}

// decrypt calls use with the content of the records that data completes. It does
// not block or retain data, and use may call it again. The first call must have no data: it yields what arrived
// with the handshake. The error is io.EOF if the peer has ended its stream.
func (s *secured) decrypt(data []byte, in *input, use func([]byte)) error {
	if len(data) > 0 {
		s.records.in = data
	}
	err := s.readErr
	for err == nil {
		pooled := takeBuffer(in.step())
		buf, have := *pooled, 0
		for n := 0; err == nil && have < len(buf); have += n { // small records are served together
			n, err = s.tls.Read(buf[have:])
		}
		use(buf[:have])
		putBuffer(pooled)
	}
	s.records.in = nil
	switch {
	case s.readErr != nil:
	case err != errDrained:
		s.readErr = err
	case s.records.flooded():
		s.readErr = errors.New("asks for too many TLS key updates")
	}
	return s.readErr
}

func (s *secured) Try(b []byte) (int, error) {
	if !s.writing.TryLock() {
		return 0, nil
	}
	defer s.writing.Unlock()
	n, err := s.seal(b)
	if err == nil {
		err = s.send(s.transport.Try)
	}
	return n, err
}

func (s *secured) Write(b []byte) (n int, err error) {
	s.writing.Lock()
	defer s.writing.Unlock()
	err = s.send(s.transport.Write)
	for step := 0; err == nil && n < len(b); n += step {
		step, err = s.seal(b[n:])
		if err == nil {
			err = s.send(s.transport.Write)
		}
	}
	return n, err
}

// seal encrypts up to sealStep bytes of rest, the unsent end of a buffer. If the buffer holds several frames, its last
// byte gets a separate record. Otherwise kazoo and the C client would miss all but the first frame of the last
// record (docs/protocol/auth.md#tls-records).
func (s *secured) seal(rest []byte) (int, error) {
	if !s.severalFrames || len(rest) > sealStep {
		return s.tls.Write(rest[:min(len(rest), sealStep)])
	}
	n, err := s.tls.Write(rest[:len(rest)-1])
	if err != nil {
		return n, err
	}
	last, err := s.tls.Write(rest[n:])
	return n + last, err
}

// send passes the waiting records to write, oldest first.
func (s *secured) send(write func([]byte) (int, error)) error {
	for {
		if s.unsent == nil {
			if s.unsent = s.records.take(); s.unsent == nil {
				return nil
			}
		}
		n, err := write(s.unsent.Bytes())
		if s.unsent.Next(n); err != nil {
			return err
		}
		if s.unsent.Len() > 0 {
			return errUnsent
		}
		s.unsent.Reset()
		recordBuffers.Put(s.unsent)
		s.unsent = nil
	}
}

func (s *secured) CloseWrite() error {
	go func() { // ends with Close at the latest
		s.sendLast()
		s.transport.CloseWrite()
	}()
	return nil
}

func (s *secured) Close() error {
	s.records.Conn.SetWriteDeadline(time.Now().Add(lingerTime))
	s.sendLast()
	return s.transport.Close()
}

// sendLast sends the record that ends the stream, once.
func (s *secured) sendLast() {
	s.writing.Lock()
	defer s.writing.Unlock()
	s.tls.CloseWrite()
	s.send(s.transport.Write)
}
