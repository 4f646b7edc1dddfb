// SPDX-License-Identifier: Apache-2.0

package adminhttp

import (
	"bufio"
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"slices"
	"sync/atomic"
	"time"

	"paddock/internal/security/tlsqueue"
	"paddock/internal/server/access"
	"paddock/internal/web/httpport"
)

// secure returns what adds TLS to the listener, or nil.
func (s *Server) secure() (func(net.Listener) net.Listener, error) {
	set, stores := s.cfg.Admin, s.zk.Credentials().Admin
	if !set.ForceHTTPS && !set.PortUnification {
		return nil, nil
	}
	if stores.Err != nil {
		return nil, stores.Err
	}
	return func(ln net.Listener) net.Listener {
		if set.ForceHTTPS {
			return tlsqueue.NewListener(ln, stores.Certs.Server())
		}
		return unifiedListener{ln, stores.Certs.Server(), new(tlsqueue.Queue), &s.zk.Meters().Admin.Insecure}
	}, nil
}

type unifiedListener struct {
	net.Listener
	config *tls.Config
	queue  *tlsqueue.Queue
	plain  *atomic.Int64 // counts the connections without TLS
}

func (l unifiedListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return &unifiedConn{Conn: c, stream: c, port: &l}, nil
}

// unifiedConn chooses TLS or plain in its first Read, so a silent client does not hold up Accept.
type unifiedConn struct {
	net.Conn
	stream net.Conn
	port   *unifiedListener // nil after the choice
}

func (c *unifiedConn) Read(b []byte) (int, error) {
	if c.port != nil {
		in := bufio.NewReader(c.Conn)
		first, err := in.Peek(1)
		if err != nil {
			return 0, err
		}
		const handshakeRecord = 0x16
		if c.stream = (bufferedConn{c.Conn, in}); first[0] == handshakeRecord {
			c.stream = tls.Server(c.port.queue.Wrap(c.stream), c.port.config)
		} else {
			c.port.plain.Add(1)
		}
		c.port = nil
	}
	return c.stream.Read(b)
}

func (c *unifiedConn) Write(b []byte) (int, error) { return c.stream.Write(b) }

func (c *unifiedConn) NetConn() net.Conn { return c.Conn }

type bufferedConn struct {
	net.Conn
	in *bufio.Reader
}

func (c bufferedConn) Read(b []byte) (int, error) { return c.in.Read(b) }

func (c bufferedConn) NetConn() net.Conn { return c.Conn }

// tlsOf is r.TLS, also on a unified port.
func tlsOf(r *http.Request) *tls.ConnectionState {
	if u, ok := httpport.Conn(r).(*unifiedConn); ok {
		if c, ok := u.stream.(*tls.Conn); ok {
			return new(c.ConnectionState())
		}
	}
	return r.TLS
}

// exchange is a request and its response. Its Read and Write renew the connection's deadlines, so
// a transfer may take any time while it makes progress.
type exchange struct {
	http.ResponseWriter
	req  *http.Request
	idle time.Duration // 0: no deadlines

	route   string // a key of routes
	command string // its primary name, if it has one; "" for a page
	caller  access.Caller
}

func (x exchange) renew(setDeadline func(time.Time) error) {
	if x.idle > 0 {
		setDeadline(time.Now().Add(x.idle))
	}
}

// Read reads the request's body.
func (x exchange) Read(b []byte) (int, error) {
	c := httpport.Conn(x.req)
	x.renew(c.SetDeadline) // the first Read may write "100 Continue"
	n, err := x.req.Body.Read(b)
	if err == io.EOF {
		c.SetReadDeadline(time.Time{}) // from here on, net/http would cancel the request at the deadline
	}
	return n, err
}

func (x exchange) Write(b []byte) (written int, err error) {
	for piece := range slices.Chunk(b, 64<<10) {
		x.renew(httpport.Conn(x.req).SetWriteDeadline)
		n, err := x.ResponseWriter.Write(piece)
		if written += n; err != nil {
			return written, err
		}
	}
	return written, nil
}
