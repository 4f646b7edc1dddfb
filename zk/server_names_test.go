// SPDX-License-Identifier: Apache-2.0

package zk_test

import (
	"bytes"
	"context"
	"encoding/binary"
	"io"
	"net"
	"testing"

	"paddock/internal/servertest"
	"paddock/zk"
)

// A name may resolve to several servers. A server without a quorum accepts
// connections and closes them. The client must reach the others even if the
// resolver always lists that server first.
func TestNameOfSeveralServers(t *testing.T) {
	addr := servertest.Addr(t)
	_, port, _ := net.SplitHostPort(addr)
	bad, err := net.Listen("tcp", "127.0.0.2:"+port)
	if err != nil {
		t.Skip(err)
	}
	defer bad.Close()
	go func() {
		for {
			conn, err := bad.Accept()
			if err != nil {
				return
			}
			conn.Close()
		}
	}()
	old := net.DefaultResolver
	defer func() { net.DefaultResolver = old }()
	net.DefaultResolver = &net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) {
		ours, theirs := net.Pipe()
		go answerDNS(theirs, []byte{127, 0, 0, 2}, []byte{127, 0, 0, 1})
		return ours, nil
	}}
	c, err := zk.Connect(testContext(t), "servers.test.:"+port)
	if err != nil {
		t.Fatal(err)
	}
	c.Close()
}

// answerDNS answers one question, as over TCP, with IPv4 addresses.
func answerDNS(conn net.Conn, ips ...[]byte) {
	defer conn.Close()
	var size [2]byte
	io.ReadFull(conn, size[:])
	query := make([]byte, binary.BigEndian.Uint16(size[:]))
	if _, err := io.ReadFull(conn, query); err != nil {
		return
	}
	question := query[12 : 12+bytes.IndexByte(query[12:], 0)+5] // name, type, class
	if question[len(question)-3] != 1 {                         // not of type A
		ips = nil
	}
	b := append([]byte{0, 0, query[0], query[1], 0x81, 0x80, 0, 1, 0, byte(len(ips)), 0, 0, 0, 0}, question...)
	for _, ip := range ips {
		b = append(b, 0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 60, 0, 4)
		b = append(b, ip...)
	}
	binary.BigEndian.PutUint16(b, uint16(len(b)-2))
	conn.Write(b)
}
