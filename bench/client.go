// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"time"

	"zkbench/internal/load"
)

const (
	sessionTimeout = 30 * time.Second
	patience       = time.Minute // for anything that a working server does at once
)

var errRefused = errors.New("the server refused the session")

// A client is a blocking connection with one request in flight, so all its requests can
// have the same xid. It prepares loads and probes servers.
type client struct {
	conn    net.Conn
	in      *bufio.Reader // of conn
	session session
	timeout time.Duration // of one request
}

// dial opens or resumes a session.
func dial(addr string, s session, timeout time.Duration) (*client, error) {
	return dialWith(addr, buffer{}.handshake(sessionTimeout, s), timeout)
}

func dialWith(addr string, handshake buffer, timeout time.Duration) (*client, error) {
	addr, secure := strings.CutPrefix(addr, load.TLSPrefix)
	conn, err := net.DialTimeout("tcp4", addr, timeout)
	if err != nil {
		return nil, err
	}
	if secure {
		conn = tls.Client(conn, credentials().client)
	}
	return open(conn, handshake, timeout)
}

// open makes the handshake. It closes conn if that fails.
func open(conn net.Conn, handshake buffer, timeout time.Duration) (*client, error) {
	c := &client{conn: conn, in: bufio.NewReader(conn), timeout: timeout}
	frame, err := c.exchange(handshake)
	if c.session = parseSession(frame); err == nil && c.session.id == 0 {
		err = errRefused
	}
	if err != nil {
		conn.Close()
		return nil, err
	}
	return c, nil
}

func (c *client) exchange(request buffer) ([]byte, error) {
	if err := c.write(request); err != nil {
		return nil, err
	}
	return c.receive()
}

// write also sets the deadline for the answer.
func (c *client) write(request buffer) error {
	c.conn.SetDeadline(time.Now().Add(c.timeout))
	_, err := c.conn.Write(request)
	return err
}

func (c *client) receive() ([]byte, error) {
	var length [4]byte
	if _, err := io.ReadFull(c.in, length[:]); err != nil {
		return nil, err
	}
	n := getInt(length[:])
	if n < replyHeaderSize || n > maxFrame {
		return nil, fmt.Errorf("a reply of %d bytes", n)
	}
	frame := make([]byte, n)
	_, err := io.ReadFull(c.in, frame)
	return frame, err
}

func (c *client) call(request buffer) error {
	frame, err := c.exchange(request)
	if err != nil {
		return err
	}
	return replyError(frame)
}

func replyError(frame []byte) error {
	if err := code(getInt(frame[12:])); err != 0 {
		return err
	}
	return nil
}

// ensure creates those of paths that do not exist.
func (c *client) ensure(paths ...string) error {
	for _, path := range paths {
		if err := c.call(buffer{}.create(1, []byte(path), nil, persistent)); err != nil && err != errNodeExists {
			return fmt.Errorf("create %s: %w", path, err)
		}
	}
	return nil
}

func (c *client) get(path string) error {
	return c.call(buffer{}.read(1, opGetData, []byte(path), false))
}

func (c *client) close() {
	c.call(buffer{}.bare(1, opClose))
	c.conn.Close()
}

// await polls until done returns true, for at most patience.
func await(ctx context.Context, what string, done func() bool) error {
	for deadline := clock() + patience; !done(); {
		if clock() > deadline {
			return fmt.Errorf("waited %v for %s", patience, what)
		}
		if !sleep(ctx, 50*time.Millisecond) {
			return ctx.Err()
		}
	}
	return nil
}

// sleep reports whether d has passed before the end of ctx.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
	return ctx.Err() == nil
}

// ask sends text to addr and returns the whole answer, or "" if there is none.
func ask(addr, text string) string {
	conn, err := net.DialTimeout("tcp4", addr, time.Second)
	if err != nil {
		return ""
	}
	defer conn.Close()
	conn.SetDeadline(time.Now().Add(5 * time.Second))
	io.WriteString(conn, text)
	answer, _ := io.ReadAll(conn)
	return string(answer)
}
