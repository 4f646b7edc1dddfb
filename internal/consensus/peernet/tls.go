// SPDX-License-Identifier: Apache-2.0

package peernet

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"time"

	"paddock/internal/security/tlsconf"
)

// TLS configures TLS between servers (docs/protocol/quorum.md#sasl-and-tls). With the zero
// value all connections are plain.
type TLS struct {
	// Client, if not nil, returns the configuration for a connection to host.
	Client func(host string) *tls.Config
	// Server, if not nil, is the configuration for accepted connections.
	Server *tls.Config
	// Required refuses plain connections.
	Required bool
	// DetectWithin is how long a peer may take to begin TLS. After that its connection
	// counts as plain. 0: the whole handshake.
	DetectWithin time.Duration
}

// handshakeRecord is the first byte that a TLS client sends.
const handshakeRecord = 22

func (t *TLS) dial(o *opening, host string) error {
	if t.Client == nil {
		return nil
	}
	return o.encrypt(tls.Client(o.Conn, t.Client(host)))
}

func (t *TLS) accept(o *opening) error {
	first, err := o.peek(t.DetectWithin)
	switch {
	case err == io.EOF: // a port check, such as the doctor's
		return errOnlyAsked
	case first == handshakeRecord && t.Server == nil:
		return errPeerTLS
	case first == handshakeRecord:
		return o.encrypt(tls.Server(o.Conn, t.Server))
	case !t.Required:
		return nil // the next read fails too if the connection has ended
	case err != nil:
		return fmt.Errorf("no TLS handshake: %w", tlsconf.Explain(err))
	}
	return errPeerPlain
}

func (o *opening) encrypt(c *tls.Conn) error {
	o.Conn = encrypted{c}
	if err := c.HandshakeContext(o.ctx); err != nil {
		return fmt.Errorf("%w: %w", errTLS, err)
	}
	return nil
}

// encrypted is a TLS connection whose Close does not block.
type encrypted struct{ *tls.Conn }

// Close sends no closing alert. That would wait up to 5 s for a peer that does not read, on
// the ensemble's loop. Messages carry their lengths, so the peer still detects a cut one.
func (c encrypted) Close() error { return c.NetConn().Close() }

// hangUp closes a dialled connection whose peer sends nothing more. It returns the peer's alert, if there is one.
func hangUp(c net.Conn) error {
	defer c.Close()
	if t, ok := c.(encrypted); ok {
		t.CloseWrite()
	}
	return awaitAlert(c)
}

// writeFirst writes the first message of a dialled connection. A peer that has rejected this side's certificate
// may have closed the connection by now. Its alert then tells the operator more than "broken pipe".
func writeFirst(o *opening, message []byte) error {
	_, err := o.Write(message)
	if err == nil {
		return nil
	}
	if alert := awaitAlert(o.conn()); alert != nil {
		return alert
	}
	return err
}

// awaitAlert waits briefly for a TLS alert, and returns it. In TLS 1.3 a peer rejects a certificate only
// after this side's handshake has ended.
func awaitAlert(c net.Conn) error {
	t, ok := c.(encrypted)
	if !ok {
		return nil
	}
	t.SetReadDeadline(deadline(250 * time.Millisecond))
	_, err := t.Read(make([]byte, 1))
	if alert := (*net.OpError)(nil); errors.As(err, &alert) && alert.Op == "remote error" {
		return fmt.Errorf("%w: %w", errTLS, err)
	}
	return nil
}
