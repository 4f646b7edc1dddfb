// SPDX-License-Identifier: Apache-2.0

package zk

import (
	"bufio"
	"context"
	"encoding/binary"
	"net"
	"testing"
	"time"

	"paddock/jute"
	"paddock/proto"
)

func frameBytes(rec jute.Record) []byte {
	return jute.Append(binary.BigEndian.AppendUint32(nil, uint32(jute.Size(rec))), rec)
}

// serveGets answers each request with 100 bytes of data. It does not allocate for a request.
func serveGets(conn net.Conn) {
	readFrame(conn, 1024)
	conn.Write(frameBytes(&proto.ConnectResponse{TimeOut: 600_000, SessionID: fakeSession, Passwd: fakePasswd}))
	reply := frameBytes(frameOf{&proto.ReplyHeader{}, &proto.DataStat{Data: make([]byte, 100)}})
	in := bufio.NewReader(conn)
	for {
		head, err := in.Peek(8)
		if err != nil {
			return
		}
		copy(reply[4:], head[4:])
		in.Discard(4 + int(binary.BigEndian.Uint32(head)))
		conn.Write(reply)
	}
}

// noDeadline hides the deadlines of a pipe, which allocate, unlike those of a socket.
type noDeadline struct{ net.Conn }

func (noDeadline) SetReadDeadline(time.Time) error { return nil }

type step struct {
	name   string
	allocs float64
	run    func() error
}

// steps returns the common work of a client without hooks.
func steps(t testing.TB) []step {
	ctx := t.Context()
	ours, theirs := net.Pipe()
	go serveGets(theirs)
	c, err := Connect(ctx, "one", WithDialer(func(context.Context, string) (net.Conn, error) { return noDeadline{ours}, nil }))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Detach)
	w, err := c.AddWatch(ctx, "/config", Persistent)
	if err != nil {
		t.Fatal(err)
	}
	event := frameBytes(frameOf{&proto.ReplyHeader{Xid: proto.XidEvent}, &proto.WatcherEvent{Type: EventDataChanged, Path: "/config"}})
	return []step{
		{"Get", 5, func() error { _, _, err := c.Get(ctx, "/config"); return err }},
		{"Async", 7, func() error { return waitErr(c.Async(ctx, GetOp("/config"))) }},
		{"Event", 2, func() error { _, err := theirs.Write(event); <-w.Events(); return err }},
	}
}

func (s step) must(t testing.TB) {
	if err := s.run(); err != nil {
		t.Fatal(err)
	}
}

func TestAllocations(t *testing.T) {
	for _, s := range steps(t) {
		if got := testing.AllocsPerRun(200, func() { s.must(t) }); got > s.allocs {
			t.Errorf("%s: %v allocations, want at most %v", s.name, got, s.allocs)
		}
	}
}

// BenchmarkClient measures the client alone, without a socket or a real server.
func BenchmarkClient(b *testing.B) {
	for _, s := range steps(b) {
		b.Run(s.name, func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				s.must(b)
			}
		})
	}
}
