// SPDX-License-Identifier: Apache-2.0

// Package words is the client for four-letter words. They open no session and cause no
// transaction. The servers may be paddock's or Apache's.
package words

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"sync"
	"time"

	"paddock/internal/sys/sock"
)

// The ways in which a server declines a word. They are returned as they are, without the address.
var (
	ErrNotAllowed = errors.New("not in the whitelist")
	ErrNotServing = errors.New("it is not serving requests")
	ErrNoAnswer   = errors.New("no response") // the server does not know the word, or has nothing to say
	ErrNotServer  = errors.New("no response to srvr: this is not a client port, or it requires TLS, or it has too many connections")
)

// errTimeout means that the connection was accepted, but the response did not arrive in time.
var errTimeout = errors.New("no response")

const notAllowed = " is not executed because it is not in the whitelist."

// maxAnswer limits an answer, in bytes. Only tests change it.
var maxAnswer = 64 << 20

// Refused reports whether err means that a server does not allow a word, or does not know it.
func Refused(err error) bool { return err == ErrNotAllowed || err == ErrNoAnswer }

// TimedOut reports whether err means that a server did not accept a connection, or did not respond, in time.
func TimedOut(err error) bool {
	netErr, ok := errors.AsType[net.Error](err)
	return errors.Is(err, errTimeout) || ok && netErr.Timeout()
}

// A Client sends four-letter words.
type Client struct {
	TLS     func(host string) *tls.Config // nil is plain text; the result must name the server
	Timeout time.Duration                 // for each word

	// Dial, if not nil, replaces net.Dial.
	Dial func(ctx context.Context, network, addr string) (net.Conn, error)
	// DialAlternate, if not nil, dials from another source address. See AvoidLimit.
	DialAlternate func(ctx context.Context, network, addr string) (net.Conn, error)

	resolved sock.Resolved // set by Resolve
}

// Ask sends a word to a server and returns the answer.
func (c Client) Ask(ctx context.Context, addr, word string) (string, error) {
	text, err := c.Send(ctx, addr, word)
	if err != nil {
		return "", err
	}
	return text, nil
}

// Send is like Ask, but also returns the response of a server that declines the word.
func (c Client) Send(ctx context.Context, addr, word string) (string, error) {
	c, err := c.Resolve(ctx, addr)
	if err != nil {
		return "", err
	}
	ctx, cancel := context.WithTimeout(ctx, c.Timeout)
	defer cancel()
	conn, err := c.Connect(ctx, addr)
	if err != nil && c.TLS != nil {
		return "", fmt.Errorf("%s: TLS: %w", addr, err)
	}
	if err != nil {
		return "", err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	var b []byte
	if _, err = io.WriteString(conn, word); err == nil {
		b, err = io.ReadAll(io.LimitReader(conn, int64(maxAnswer)))
	}
	switch text := string(b); {
	case err != nil && ctx.Err() == context.DeadlineExceeded:
		return "", fmt.Errorf("%s: %w within %v", addr, errTimeout, c.Timeout)
	case err != nil && text == "":
		return "", fmt.Errorf("%s: %w", addr, err)
	case len(text) == maxAnswer:
		return "", fmt.Errorf("%s: the response is too long", addr)
	case text == "":
		return "", ErrNoAnswer
	case strings.HasPrefix(text, word+notAllowed):
		return text, ErrNotAllowed
	case strings.HasPrefix(text, "This ZooKeeper instance is not currently serving requests"):
		return text, ErrNotServing
	default:
		return text, nil
	}
}

// Resolve looks up the name in addr, and returns a Client that needs no lookup for it, and reaches no other address.
// Timeout does not apply, so a slow name server does not make a server look down.
func (c Client) Resolve(ctx context.Context, addr string) (Client, error) {
	if c.Dial != nil {
		return c, nil
	}
	r, err := sock.Resolve(ctx, addr)
	if err != nil {
		return c, err
	}
	return c.boundTo(r), nil
}

// PerIP returns one Client for each IP address that Resolve has found, as [sock.Resolved.Split] selects them.
func (c Client) PerIP() (each []Client) {
	for _, r := range c.resolved.Split() {
		each = append(each, c.boundTo(r))
	}
	return each
}

func (c Client) boundTo(r sock.Resolved) Client {
	c.resolved = r
	c.Dial = func(ctx context.Context, _, _ string) (net.Conn, error) { return r.Dial(ctx) }
	return c
}

// Connect opens a connection, and completes the handshake of TLS. Only ctx limits its time.
func (c Client) Connect(ctx context.Context, addr string) (net.Conn, error) {
	if c.Dial == nil {
		c.Dial = sock.Dial
	}
	conn, err := c.Dial(ctx, "tcp", addr)
	if err != nil || c.TLS == nil {
		return conn, err
	}
	host, _, _ := net.SplitHostPort(addr)
	secured := tls.Client(conn, c.TLS(host))
	if err := secured.HandshakeContext(ctx); err != nil {
		conn.Close()
		return nil, err
	}
	return secured, nil
}

// InParallel calls f for 0 to n-1, so that timeouts do not add up.
func InParallel(n int, f func(i int)) {
	var wg sync.WaitGroup
	for i := range n {
		wg.Go(func() { f(i) })
	}
	wg.Wait()
}
