// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"time"
)

// This file implements the part of the client protocol that the kit needs. It imports nothing from paddock, because
// a check must not share code with the version that it checks.

const (
	opCreate       = 1
	opDelete       = 2
	opGetData      = 4
	opSetData      = 5
	opGetACL       = 6
	opSetACL       = 7
	opSync         = 9
	opGetChildren2 = 12
	opCheck        = 13
	opMulti        = 14
	opReconfig     = 16
	opContainer    = 19
	opTTL          = 21
	opClose        = -11
	opAuth         = 100
	opEphemerals   = 103
)

// callTime bounds every exchange with a server.
const callTime = 30 * time.Second

// packer appends fields to a record.
type packer []byte

func (p packer) int(n int32) packer  { return binary.BigEndian.AppendUint32(p, uint32(n)) }
func (p packer) long(n int64) packer { return binary.BigEndian.AppendUint64(p, uint64(n)) }
func (p packer) text(s string) packer {
	return append(p.int(int32(len(s))), s...)
}
func (p packer) data(b []byte) packer {
	if b == nil {
		return p.int(-1)
	}
	return append(p.int(int32(len(b))), b...)
}
func (p packer) acl(list []acl) packer {
	p = p.int(int32(len(list)))
	for _, a := range list {
		p = p.int(a.perms).text(a.scheme).text(a.id)
	}
	return p
}

// unpacker decodes the fields of a record. Past the end it returns zeros and sets short.
type unpacker struct {
	b     []byte
	short bool
}

func (u *unpacker) take(n int) []byte {
	if n < 0 || n > len(u.b) {
		u.short, u.b = true, nil
		return make([]byte, min(max(n, 0), 8))
	}
	b := u.b[:n:n]
	u.b = u.b[n:]
	return b
}
func (u *unpacker) int() int32   { return int32(binary.BigEndian.Uint32(u.take(4))) }
func (u *unpacker) long() int64  { return int64(binary.BigEndian.Uint64(u.take(8))) }
func (u *unpacker) text() string { return string(u.data()) }
func (u *unpacker) data() []byte {
	n := int(u.int())
	if n < 0 {
		return nil
	}
	return u.take(n)
}
func (u *unpacker) texts() []string {
	var all []string
	for n := u.int(); n > 0 && !u.short; n-- {
		all = append(all, u.text())
	}
	return all
}

type acl struct {
	perms      int32
	scheme, id string
}

var open = []acl{{31, "world", "anyone"}}

// stat is a znode's metadata.
type stat struct {
	czxid, mzxid, ctime, mtime  int64
	version, cversion, aversion int32
	owner                       int64
	length, children            int32
	pzxid                       int64
}

func (u *unpacker) stat() stat {
	return stat{u.long(), u.long(), u.long(), u.long(), u.int(), u.int(), u.int(), u.long(), u.int(), u.int(), u.long()}
}

// code is the error code of a reply.
type code int32

func (c code) Error() string { return fmt.Sprintf("error %d", int32(c)) }

const (
	noNode     code = -101
	nodeExists code = -110
	quotaOver  code = -125
)

// session holds what a client needs to resume a session.
type session struct {
	id     int64
	passwd []byte
}

// client is a connection with a session.
type client struct {
	session
	timeout int32 // ms
	conn    net.Conn
	r       *bufio.Reader
	xid     int32
}

// connect opens a session, or resumes old.
func connect(addr string, old session, timeout int32) (*client, error) {
	conn, err := net.DialTimeout("tcp", addr, callTime)
	if err != nil {
		return nil, err
	}
	c := &client{conn: conn, r: bufio.NewReaderSize(conn, 1<<16)}
	if old.passwd == nil {
		old.passwd = make([]byte, 16)
	}
	hello := packer(nil).int(0).long(0).int(timeout).long(old.id).data(old.passwd)
	c.conn.SetDeadline(time.Now().Add(callTime))
	if _, err = c.conn.Write(packer(nil).data(append(hello, 0))); err == nil {
		var answer []byte
		if answer, err = c.frame(); err == nil {
			u := unpacker{b: answer}
			u.int()
			c.timeout = u.int()
			c.session = session{u.long(), u.data()}
			if c.timeout <= 0 {
				err = errors.New("the session is gone")
			}
		}
	}
	if err != nil {
		conn.Close()
		return nil, fmt.Errorf("%s: %w", addr, err)
	}
	return c, nil
}

func (c *client) frame() ([]byte, error) {
	var head [4]byte
	if _, err := io.ReadFull(c.r, head[:]); err != nil {
		return nil, err
	}
	n := binary.BigEndian.Uint32(head[:])
	if n > 64<<20 {
		return nil, fmt.Errorf("a frame of %d bytes", n)
	}
	b := make([]byte, n)
	_, err := io.ReadFull(c.r, b)
	return b, err
}

// request is one call; body is without the header.
type request struct {
	op   int32
	body packer
}

// reply has the error code of one call, or its record.
type reply struct {
	err error
	unpacker
}

// calls sends all requests at once and waits for all replies. An error means that the connection failed.
func (c *client) calls(all []request) ([]reply, error) {
	c.conn.SetDeadline(time.Now().Add(callTime))
	first := c.xid + 1
	var b packer
	for _, r := range all {
		c.xid++
		xid := c.xid
		if r.op == opAuth {
			xid = -4
		}
		b = b.data(append(packer(nil).int(xid).int(r.op), r.body...))
	}
	go c.conn.Write(b) // if the write fails, so does the read
	replies := make([]reply, 0, len(all))
	for len(replies) < len(all) {
		f, err := c.frame()
		if err != nil {
			return replies, err
		}
		u := unpacker{b: f}
		xid := u.int()
		u.long()
		e := code(u.int())
		if xid == -1 || xid == -2 {
			continue // a watch event, a ping
		}
		if want := first + int32(len(replies)); xid != want && xid != -4 {
			return replies, fmt.Errorf("the reply to request %d has number %d", want, xid)
		}
		r := reply{unpacker: u}
		if e != 0 {
			r.err = e
		}
		replies = append(replies, r)
	}
	return replies, nil
}

func (c *client) call(op int32, body packer) (*unpacker, error) {
	r, err := c.calls([]request{{op, body}})
	if err != nil {
		return nil, err
	}
	return &r[0].unpacker, r[0].err
}

// close ends the session.
func (c *client) close() {
	c.call(opClose, nil)
	c.conn.Close()
}

// disconnect closes the connection but not the session, which stays until it expires.
func (c *client) disconnect() { c.conn.Close() }

func (c *client) auth(scheme, data string) error {
	_, err := c.call(opAuth, packer(nil).int(0).text(scheme).data([]byte(data)))
	return err
}

// Flags of create.
const (
	persistent = 0
	ephemeral  = 1
	sequential = 2
)

func createBody(path string, data []byte, list []acl, flags int32) packer {
	return packer(nil).text(path).data(data).acl(list).int(flags)
}

// create creates a znode and returns its path.
func (c *client) create(path string, data []byte, list []acl, flags int32) (string, error) {
	u, err := c.call(opCreate, createBody(path, data, list, flags))
	if err != nil {
		return "", fmt.Errorf("create %s: %w", path, err)
	}
	return u.text(), nil
}

func (c *client) set(path string, data []byte) error {
	if _, err := c.call(opSetData, packer(nil).text(path).data(data).int(-1)); err != nil {
		return fmt.Errorf("set %s: %w", path, err)
	}
	return nil
}

func (c *client) get(path string) ([]byte, error) {
	u, err := c.call(opGetData, append(packer(nil).text(path), 0))
	if err != nil {
		return nil, fmt.Errorf("get %s: %w", path, err)
	}
	return u.data(), nil
}

func (c *client) delete(path string) error {
	if _, err := c.call(opDelete, packer(nil).text(path).int(-1)); err != nil {
		return fmt.Errorf("delete %s: %w", path, err)
	}
	return nil
}

// word sends a four-letter word and returns the answer.
func word(addr, w string) (string, error) {
	conn, err := net.DialTimeout("tcp", addr, time.Second)
	if err != nil {
		return "", err
	}
	defer conn.Close()
	conn.SetDeadline(time.Now().Add(5 * time.Second))
	if _, err := io.WriteString(conn, w); err != nil {
		return "", err
	}
	b, err := io.ReadAll(conn)
	return string(b), err
}
