// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bytes"
	"crypto/tls"
	"iter"
	"net"
	"syscall"
	"time"
)

// overTLS returns a scenario that runs sc on the TLS ports.
func overTLS(sc scenario) scenario {
	return scenario{"TLS " + sc.name, zooKeeper | needsTLS | sc.kinds&needsProfile, func(s *system, d time.Duration) ([]metric, error) {
		return sc.run(s.secure(), d)
	}}
}

// isIsolated reports whether the servers use acl.subtrees. As in the production guide, it is on whenever TLS is.
func (s *system) isIsolated() bool { return s.hasTLS && s.kind == zooKeeper }

// restrictWorkloadRoot creates the ancestor of all the workloads' znodes, with an ACL for the client's certificate.
func (s *system) restrictWorkloadRoot() error {
	const root = "/zkb"
	c, err := dial(s.secure().addrs()[0], session{}, patience)
	if err != nil {
		return err
	}
	defer c.close()
	err = c.ensure(root)
	if err != nil {
		return err
	}
	return c.call(buffer{}.setACL(1, []byte(root), ownerACL))
}

// A tlsLayer encrypts the bytes of a conn. It does no I/O, so the loop still makes
// one read and one write for each ready socket.
type tlsLayer struct {
	records records
	conn    *tls.Conn

	// Package tls cannot interrupt a handshake, so that runs as a coroutine.
	resume  func() (struct{}, bool)
	stop    func()
	shaking bool
}

// records is the net.Conn below a tlsLayer.
type records struct {
	net.Conn // nil: a tlsLayer causes only reads and writes
	in       bytes.Buffer
	out      buffer
	wait     func(struct{}) bool // suspends the handshake; nil after it
}

func (r *records) Read(b []byte) (int, error) {
	for r.in.Len() == 0 {
		if r.wait == nil || !r.wait(struct{}{}) {
			return 0, syscall.EAGAIN // a temporary error, which package tls survives
		}
	}
	return r.in.Read(b)
}

func (r *records) Write(b []byte) (int, error) {
	r.out = append(r.out, b...)
	return len(b), nil
}

// newTLSLayer begins a handshake.
func newTLSLayer() *tlsLayer {
	t := new(tlsLayer)
	t.conn = tls.Client(&t.records, credentials().client)
	t.resume, t.stop = iter.Pull(func(yield func(struct{}) bool) {
		t.records.wait = yield
		t.conn.Handshake() // the next Read returns its error
		t.records.wait = nil
	})
	_, t.shaking = t.resume()
	return t
}

// seal empties plain into the records to send, once the handshake is complete.
func (t *tlsLayer) seal(plain *buffer) (err error) {
	if !t.shaking && len(*plain) > 0 {
		_, err = t.conn.Write(*plain)
		*plain = (*plain)[:0]
	}
	return err
}

// open takes the received bytes b[:n], and fills b with the text of the complete records.
func (t *tlsLayer) open(b []byte, n int) (size int, err error) {
	t.records.in.Write(b[:n])
	if t.shaking {
		_, t.shaking = t.resume()
	}
	for !t.shaking && err == nil && size < len(b) {
		n, err = t.conn.Read(b[size:])
		size += n
	}
	if err == syscall.EAGAIN || size > 0 { // the last reply may come with the end of the connection
		err = nil
	}
	return size, err
}
