// SPDX-License-Identifier: Apache-2.0

package words

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"time"
)

// An Asker sends four-letter words.
type Asker struct {
	TLS     func(host string) *tls.Config // nil is plain text; the result must name the server
	Timeout time.Duration                 // for each word
	Limit   int64                         // an answer is cut after this many bytes

	// Dial, if not nil, replaces net.Dial.
	Dial func(ctx context.Context, network, addr string) (net.Conn, error)
}

// Ask sends a word to a server and returns the answer.
func (a Asker) Ask(ctx context.Context, addr, word string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, a.Timeout)
	defer cancel()
	c, err := a.Connect(ctx, addr)
	if err != nil && a.TLS != nil {
		return "", fmt.Errorf("%s: TLS: %w", addr, err)
	}
	if err != nil {
		return "", err
	}
	defer c.Close()
	defer context.AfterFunc(ctx, func() { c.Close() })()
	if _, err := io.WriteString(c, word); err != nil {
		return "", fmt.Errorf("%s: %w", addr, err)
	}
	b, err := io.ReadAll(io.LimitReader(c, a.Limit))
	if err != nil && ctx.Err() == context.DeadlineExceeded {
		return "", fmt.Errorf("%s: no answer within %v", addr, a.Timeout)
	}
	if err != nil && len(b) == 0 {
		return "", fmt.Errorf("%s: %w", addr, err)
	}
	return string(b), nil
}

// Connect opens a connection, and completes the handshake of TLS. Only ctx limits its time.
func (a Asker) Connect(ctx context.Context, addr string) (net.Conn, error) {
	if a.Dial == nil {
		a.Dial = new(net.Dialer).DialContext
	}
	c, err := a.Dial(ctx, "tcp", addr)
	if err != nil || a.TLS == nil {
		return c, err
	}
	host, _, _ := net.SplitHostPort(addr)
	secured := tls.Client(c, a.TLS(host))
	if err := secured.HandshakeContext(ctx); err != nil {
		c.Close()
		return nil, err
	}
	return secured, nil
}
