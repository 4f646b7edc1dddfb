// SPDX-License-Identifier: Apache-2.0

package peernet

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"time"

	"paddock/internal/security/sasl"
)

// clockStart is the zero of the clock for port.failures.
var clockStart = time.Now()

// authError is a peer's failure in TLS or SASL.
type authError struct{ error }

// asAuthError marks err, unless it is nil or the connection has merely ended.
func asAuthError(err error) error {
	if err == nil || errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || errors.As(err, new(net.Error)) {
		return err
	}
	return authError{err}
}

// report logs an error of an accepted connection. It counts an authError, and logs only the
// first in a row with the same address and reason: a server with wrong settings keeps dialling.
func (p *port) report(msg string, c net.Conn, err error) {
	why := fmt.Sprintf("%.500s", err) // the text may quote the peer
	if errors.As(err, new(authError)) {
		repeated := p.failures.Add(hostOf(c.RemoteAddr().String()), why, time.Since(clockStart))
		if p.shared.AuthFailed != nil {
			p.shared.AuthFailed()
		}
		if repeated {
			return
		}
	}
	p.limited.warn(p.shared.Logger, msg, "peer", c.RemoteAddr(), "why", why)
}

// slowed delays an exchange if the peer's address has failed repeatedly.
func (p *port) slowed(o *opening, server sasl.Server) sasl.Server {
	delay := min(p.failures.Delay(hostOf(o.RemoteAddr().String()), time.Since(clockStart)), p.shared.SASL.MaxDelay)
	if !o.deadline.IsZero() {
		delay = min(delay, time.Until(o.deadline)/4) // a real server may share the address
	}
	return &slowServer{server, o, delay}
}

// slowServer waits before its first answer. It waits in a read, so that its goroutine ends
// with the connection.
type slowServer struct {
	sasl.Server
	conn  *opening
	delay time.Duration
}

func (s *slowServer) Next(response []byte) ([]byte, error) {
	if s.delay > 0 {
		switch _, err := s.conn.peek(s.delay); {
		case err == nil:
			return nil, errors.New("the peer sent more data without waiting for the SASL response")
		case !errors.Is(err, os.ErrDeadlineExceeded):
			return nil, err
		}
		s.delay = 0
	}
	return s.Server.Next(response)
}
