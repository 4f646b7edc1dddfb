// SPDX-License-Identifier: Apache-2.0

// Command leak plays a leaking application against 127.0.0.1:2181, until the server pushes back:
//
//	leak znodes|watches|connections|readers
//
// It runs inside the guest, because the forwarded ports are too slow. It is sized for a server with 128 MiB,
// and fails if that server accepts the whole leak.
package main

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"log"
	"net"
	"os"
	"time"

	"paddock/jute"
	"paddock/proto"
)

const batch = 500

func main() {
	leaks := map[string]func(*session){"znodes": znodes, "watches": watches, "connections": connections, "readers": readers}
	if len(os.Args) != 2 || leaks[os.Args[1]] == nil {
		log.Fatal("usage: leak znodes|watches|connections|readers")
	}
	s, err := connect()
	check(err)
	check(s.call(1, create("/leak", 0, 0)))
	leaks[os.Args[1]](s)
}

func znodes(s *session) {
	requests := bytes.Repeat(create("/leak/n", 100, proto.FlagSequential), batch)
	untilRefused(1_000_000, batch, func(int) error { return s.call(batch, requests) })
}

func watches(s *session) {
	untilRefused(500_000, batch, func(done int) error {
		var requests []byte
		for i := range batch {
			watch := &proto.PathWatch{Path: fmt.Sprintf("/leak/%0500d", done+i), Watch: true}
			requests = append(requests, request(proto.OpExists, watch)...)
		}
		return s.call(batch, requests)
	})
}

func connections(s *session) {
	fill(s)
	untilRefused(25_000, 1, func(int) error {
		_, err := connect()
		return err
	})
}

// readers asks for 200 MB of responses, and reads none of them.
func readers(s *session) {
	fill(s)
	check(s.call(1, create("/large", 500_000, 0)))
	get := request(proto.OpGetData, &proto.PathWatch{Path: "/large"})
	for range 40 {
		stalled, err := connect()
		check(err)
		_, err = stalled.conn.Write(bytes.Repeat(get, 10))
		check(err)
	}
	time.Sleep(20 * time.Second) // the length of the stall
	check(s.call(1, get))
	fmt.Println("a healthy client was served beside the stalled readers")
}

// fill stores 40 MB, so that a leak has less room.
func fill(s *session) {
	requests := bytes.Repeat(create("/leak/n", 2000, proto.FlagSequential), batch)
	for range 40 {
		check(s.call(batch, requests))
	}
}

func untilRefused(limit, step int, leak func(done int) error) {
	for done := 0; done < limit; done += step {
		err := leak(done)
		if err == nil {
			continue
		}
		if done < batch {
			log.Fatalf("refused after only %d: %v", done, err)
		}
		fmt.Printf("refused after %d: %v\n", done, err)
		return
	}
	log.Fatalf("the server accepted all %d", limit)
}

// A session speaks the protocol directly, because package zk always reads its responses and reconnects.
type session struct {
	conn net.Conn
	in   *bufio.Reader
}

// sessions keeps the garbage collector from closing leaked connections.
var sessions []*session

func connect() (*session, error) {
	conn, err := net.Dial("tcp", "127.0.0.1:2181")
	if err != nil {
		return nil, err
	}
	s := &session{conn, bufio.NewReader(conn)}
	sessions = append(sessions, s)
	if _, err := conn.Write(frame(&proto.ConnectRequest{TimeOut: 600_000, Passwd: make([]byte, 16)})); err != nil {
		return nil, err
	}
	_, err = s.readFrame()
	return s, err
}

// call sends count requests, and returns their first error other than a missing znode.
func (s *session) call(count int, requests []byte) error {
	if _, err := s.conn.Write(requests); err != nil {
		return err
	}
	for range count {
		response, err := s.readFrame()
		if err != nil {
			return err
		}
		code := proto.Code(binary.BigEndian.Uint32(response[12:])) // after the xid and the zxid
		if code != 0 && code != proto.ErrNoNode {
			return code
		}
	}
	return nil
}

func (s *session) readFrame() ([]byte, error) {
	var size uint32
	if err := binary.Read(s.in, binary.BigEndian, &size); err != nil {
		return nil, err
	}
	body := make([]byte, size)
	_, err := io.ReadFull(s.in, body)
	return body, err
}

func create(path string, size int, flags int32) []byte {
	acl := []proto.ACL{{Perms: proto.PermAll, Scheme: "world", ID: "anyone"}}
	return request(proto.OpCreate, &proto.Create{Path: path, Data: make([]byte, size), ACL: acl, Flags: flags})
}

func request(op proto.OpCode, body jute.Record) []byte {
	return frame(&proto.RequestHeader{Xid: 1, Type: op}, body)
}

func frame(records ...jute.Record) []byte {
	b := make([]byte, 4)
	for _, r := range records {
		b = jute.Append(b, r)
	}
	binary.BigEndian.PutUint32(b, uint32(len(b)-4))
	return b
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
