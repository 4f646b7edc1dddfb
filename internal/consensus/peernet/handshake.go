// SPDX-License-Identifier: Apache-2.0

package peernet

import (
	"context"
	"errors"
	"io"
	"net"
	"time"
)

// accepted is the host of a connection that this server has not dialled.
const accepted = ""

// handshake takes a new connection to host through Wrap, TLS and exchange. It gives up
// after timeout, unless that is 0, and when ctx ends. On an error it closes the connection.
func (p *port) handshake(ctx context.Context, raw net.Conn, host string, timeout time.Duration,
	exchange func(*opening) error) (net.Conn, error) {
	if t, ok := raw.(*net.TCPConn); ok {
		t.SetKeepAlive(p.shared.KeepAlive)
	}
	c, err := converse(ctx, raw, timeout, func(o *opening) error {
		if err := p.addLayers(o, host); err != nil {
			return err
		}
		return exchange(o)
	})
	if host != accepted {
		return c, err
	}
	open := p.removeStranger(raw)
	if !open && err == nil {
		raw.Close()
		return nil, errors.New("dropped a peer connection during its handshake: too many handshakes are pending, " +
			"or the listener is shutting down")
	}
	return c, err
}

// converse runs exchange on c, with the limits and the result of handshake.
func converse(ctx context.Context, c net.Conn, timeout time.Duration, exchange func(*opening) error) (net.Conn, error) {
	o := &opening{Conn: c, ctx: ctx, deadline: deadline(timeout)}
	if timeout > 0 {
		var cancel context.CancelFunc
		o.ctx, cancel = context.WithDeadline(ctx, o.deadline)
		defer cancel()
	}
	c.SetDeadline(o.deadline)
	stop := context.AfterFunc(ctx, func() { c.Close() })
	err := exchange(o)
	if !stop() {
		err = context.Cause(ctx)
	}
	if err == nil {
		err = o.SetDeadline(time.Time{})
	}
	if err != nil {
		c.Close()
		return nil, err
	}
	return o.conn(), nil
}

func (p *port) addLayers(o *opening, host string) (err error) {
	if p.shared.Wrap != nil {
		if o.Conn, err = p.shared.Wrap(o.Conn, host != accepted); err != nil {
			return err
		}
	}
	if host != accepted {
		return p.shared.TLS.dial(o, host)
	}
	err = p.shared.TLS.accept(o)
	if err == errOnlyAsked {
		return err
	}
	return asAuthError(err)
}

// deadline returns the time d from now, or no deadline for 0.
func deadline(d time.Duration) time.Time {
	if d <= 0 {
		return time.Time{}
	}
	return time.Now().Add(d)
}

// opening is a connection during its handshake.
type opening struct {
	net.Conn                 // the top layer so far
	ctx      context.Context // ends with the handshake
	deadline time.Time       // of the whole handshake; zero: none
}

// peek returns the next byte and leaves it to be read. It waits for at most within, or for
// the rest of the handshake if that is 0. One byte tells TLS, SASL and plain messages apart.
func (o *opening) peek(within time.Duration) (byte, error) {
	if by := deadline(within); within > 0 && (o.deadline.IsZero() || by.Before(o.deadline)) {
		o.SetReadDeadline(by)
		defer o.SetReadDeadline(o.deadline)
	}
	next := make([]byte, 1)
	if _, err := io.ReadFull(o, next); err != nil {
		return 0, err
	}
	o.Conn = &peeked{o.conn(), next}
	return next[0], nil
}

// conn returns the top layer that is still needed. A link is faster on a bare socket.
func (o *opening) conn() net.Conn {
	if p, ok := o.Conn.(*peeked); ok && len(p.ahead) == 0 {
		return p.Conn
	}
	return o.Conn
}

// peeked is a connection with bytes that were read ahead.
type peeked struct {
	net.Conn
	ahead []byte
}

func (p *peeked) Read(b []byte) (int, error) {
	if len(p.ahead) == 0 {
		return p.Conn.Read(b)
	}
	n := copy(b, p.ahead)
	p.ahead = p.ahead[n:]
	return n, nil
}
