// SPDX-License-Identifier: Apache-2.0

package conn_test

import (
	"bytes"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"paddock/internal/test/consistency"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testutil"
	"paddock/jute"
	"paddock/proto"
)

// length is the four bytes in front of a frame.
func length(n uint32) []byte { return binary.BigEndian.AppendUint32(nil, n) }

func frame(b ...[]byte) []byte {
	all := bytes.Join(b, nil)
	return append(length(uint32(len(all))), all...)
}

func request(op proto.OpCode, r jute.Record) []byte {
	return frame(jute.Marshal(&proto.RequestHeader{Xid: 1, Type: op}), jute.Marshal(r))
}

func send(b []byte) func(net.Conn) { return func(nc net.Conn) { nc.Write(b) } }

// badPeer is a peer that the server disconnects, with one line in the log that says what it was.
type badPeer struct {
	name    string
	session int32 // timeout of a session it has first, 0 is none
	do      func(net.Conn)
	msg     string // of the line
	why     string
}

// wrongPeers are known by their bytes.
func wrongPeers(t *testing.T) []badPeer {
	garbage := make([]byte, 1000)
	rng := rand.NewChaCha8([32]byte{7})
	rng.Read(garbage)
	exists := request(proto.OpExists, &proto.PathWatch{Path: "/"})
	return []badPeer{
		{"leaves in the handshake", 0, func(nc net.Conn) {
			nc.Write(append(length(45), 0, 0, 0))
			closeWrite(nc)
		}, "connection closed", "ended in the middle of its first frame"},
		{"garbage", 0, send(garbage), "connection closed", "frame length"},
		{"zeros", 0, send(make([]byte, 100)), "connection closed", "empty first frame"},
		{"HTTP", 0, send([]byte("GET / HTTP/1.1\r\nHost: localhost\r\n\r\n")), "connection closed", "speaks HTTP"},
		{"TLS", 0, func(nc net.Conn) {
			nc.SetDeadline(time.Now().Add(testutil.Patience))
			if err := tls.Client(nc, &tls.Config{InsecureSkipVerify: true}).Handshake(); err == nil {
				t.Error("a TLS handshake went through")
			}
		}, "connection closed", "speaks TLS"},
		{"SSH", 0, send([]byte("SSH-2.0-OpenSSH_9.6\r\n")), "connection closed", "speaks SSH"},
		{"first frame of 2 GiB", 0, send(append(length(0x7fffffff), garbage...)), "connection closed", "frame length 2147483647"},
		{"first frame of -1", 0, send(length(0xffffffff)), "connection closed", "frame length -1 "},
		{"first frame of -2^31", 0, send(append(length(0x80000000), garbage...)), "connection closed", "frame length -2147483648"},
		{"a password of 2 GiB", 0, send(frame(make([]byte, 24), length(0x7fffffff), make([]byte, 17))), "connection closed", "connect request cannot be read"},
		{"from the future", 0, send(frame(jute.Marshal(&proto.ConnectRequest{LastZxidSeen: 1 << 40, TimeOut: 1000, Passwd: make([]byte, 16)}))), "connection closed", "has seen zxid"},

		{"frame of 2 GiB", 60000, send(append(length(0x7fffffff), garbage...)), "connection closed", "frame length 2147483647"},
		{"frame of -1", 60000, send(length(0xffffffff)), "connection closed", "frame length -1 "},
		{"frame of one byte more than allowed", 60000, send(length(1048576)), "connection closed", "frame length 1048576"},
		{"flood behind a bad length", 60000, func(nc net.Conn) {
			nc.Write(length(0x80000000))
			for range 1000 {
				if _, err := nc.Write(garbage); err != nil {
					return
				}
			}
		}, "connection closed", "frame length -2147483648"},
		{"empty frame", 60000, send(length(0)), "connection closed", "too short for a request"},
		{"frame without a type", 60000, send(frame([]byte{0, 0, 0, 1})), "connection closed", "too short for a request"},
		{"an operation that does not exist", 60000, send(request(77, &proto.Path{Path: "/"})), "connection closed", "unknown operation"},
		{"an auth packet of garbage", 60000, send(frame(jute.Marshal(&proto.RequestHeader{Xid: proto.XidAuth, Type: proto.OpAuth}), length(0), length(0x7fffffff))), "connection closed", "auth packet cannot be read"},
		{"a scheme that does not exist", 60000, send(frame(jute.Marshal(&proto.RequestHeader{Xid: proto.XidAuth, Type: proto.OpAuth}), jute.Marshal(&proto.Auth{Scheme: "\x1b[31mx", Auth: []byte("x")}))),
			"connection closed", "authentication with scheme"},
		{"leaves in a frame", 60000, func(nc net.Conn) {
			nc.Write(exists[:len(exists)-1])
			closeWrite(nc)
		}, "connection closed", "ended in the middle of a frame"},
	}
}

// stalledPeers are known by a timer of the server.
func stalledPeers() []badPeer {
	exists := request(proto.OpExists, &proto.PathWatch{Path: "/"})
	return []badPeer{
		{"half-open before the handshake", 0, func(net.Conn) {}, "connection closed", "no session after 10s"},
		{"slow handshake", 0, func(nc net.Conn) {
			for _, b := range frame(jute.Marshal(&proto.ConnectRequest{TimeOut: 1000, Passwd: make([]byte, 16)})) {
				if _, err := nc.Write([]byte{b}); err != nil {
					return
				}
				time.Sleep(500 * time.Millisecond)
			}
		}, "connection closed", "no session after 10s"},
		{"half-open after the handshake", 4000, func(net.Conn) {}, "session expired", ""},
		{"stops in a frame", 4000, send(exists[:len(exists)-1]), "session expired", ""},
		{"slow writer without an end", 4000, func(nc net.Conn) {
			nc.Write(length(1000))
			for range 1000 {
				if _, err := nc.Write([]byte{0}); err != nil {
					return
				}
				time.Sleep(50 * time.Millisecond)
			}
		}, "session expired", ""},
	}
}

// visit plays the peer. One that stays keeps its socket, so the server must end the connection alone.
func (p badPeer) visit(t *testing.T, addr string, log *servertest.Log, stays bool) {
	var (
		nc   net.Conn
		whom string // as the line names it
	)
	earlier := len(log.Lines()) // an earlier peer may have had the same port
	own := func() []string {
		return slices.DeleteFunc(log.Lines()[earlier:], func(line string) bool { return !strings.Contains(line, whom) })
	}
	if p.session > 0 {
		c := dial(t, addr, p.session)
		nc, whom = c.Raw(), "session="+c.Session.String()
		nc.SetDeadline(time.Time{})
	} else {
		nc = connect(t, addr)
		whom = "peer=" + nc.LocalAddr().String()
	}
	p.do(nc)
	ended(t, nc)
	if !stays {
		nc.Close()
	}
	testutil.Eventually(t, "a line in the log about "+p.name, func() bool { return len(own()) > 0 })
	lines := own()
	if len(lines) != 1 || !strings.Contains(lines[0], p.msg) || !strings.Contains(lines[0], p.why) {
		t.Errorf("%s: want one line about %q, %q; have %q", p.name, p.msg, p.why, lines)
	}
	if strings.ContainsAny(strings.Join(lines, ""), "\x1b\x00") {
		t.Errorf("%s: control characters in the log: %q", p.name, lines)
	}
}

// TestHostileConnections: in every mode the wrong peers are disconnected, and leave no memory behind.
func TestHostileConnections(t *testing.T) { inEachMode(t, testHostileConnections) }

func testHostileConnections(t *testing.T, m mode) {
	const perServer = 15 // a port logs 20 lines a second
	for peers := range slices.Chunk(wrongPeers(t), perServer) {
		addr, log := m.start(t, nil)
		n := moveIn(t, addr)
		before := heap()
		for _, p := range peers {
			t.Run(p.name, func(t *testing.T) { p.visit(t, addr, log, false) })
		}
		n.leave()
		if grown := heap() - before; grown > 4<<20 {
			t.Errorf("the heap has grown by %d KiB", grown>>10)
		}
	}
}

// TestHostilePeersThatStay: no peer holds its connection by stalling, or delays a neighbour at all.
func TestHostilePeersThatStay(t *testing.T) {
	onVirtualTime(t, func(t *testing.T, m mode) {
		addr, log := m.start(t, nil)
		n := moveIn(t, addr)
		for _, p := range append(wrongPeers(t), stalledPeers()...) {
			p.visit(t, addr, log, true)
		}
		n.leave()
	})
}

// TestTimedHostilePeersDelayNobody: in the rounds, one goroutine serves many sockets. So a hostile peer
// could hold the others up there, which virtual time cannot show.
func TestTimedHostilePeersDelayNobody(t *testing.T) {
	testutil.Timed(t)
	t.Run("wrong", func(t *testing.T) { inEachMode(t, testHostileConnections) })
	t.Run("long frames", func(t *testing.T) { inEachMode(t, testLengthsCostNothing) })
	t.Run("slow readers", func(t *testing.T) { inEachMode(t, testSlowReader) })
	t.Run("stalled", func(t *testing.T) {
		addr, log := inRounds.start(t, map[string]string{"nio.sessionlessCnxnTimeout": "10000"})
		n := moveIn(t, addr)
		var peers sync.WaitGroup
		for _, p := range stalledPeers() {
			peers.Go(func() { t.Run(p.name, func(t *testing.T) { p.visit(t, addr, log, true) }) })
		}
		peers.Wait()
		n.leave()
	})
}

// TestTimersReachSockets: the timers of stalledPeers also end a wait for a real socket.
func TestTimersReachSockets(t *testing.T) {
	t.Parallel()
	addr, log := inRounds.start(t, map[string]string{"nio.sessionlessCnxnTimeout": "50"})
	ended(t, connect(t, addr))
	log.Await(t, "no session after 50ms")
	inAllModesAtOnce(t, func(t *testing.T, m mode) {
		addr, log := m.start(t, quickExpiry)
		ended(t, briefly(t, addr, length(1000)))
		log.Await(t, "session expired")
		testutil.Eventually(t, "the connection is gone, though its peer keeps the socket", func() bool {
			return strings.Contains(fourLetter(t, addr, "mntr"), "zk_num_alive_connections\t1\n")
		})
	})
}

// ended waits until the server has closed its end.
func ended(t *testing.T, nc net.Conn) {
	t.Helper()
	nc.SetReadDeadline(time.Now().Add(testutil.Patience))
	if _, err := io.Copy(io.Discard, nc); errors.Is(err, os.ErrDeadlineExceeded) {
		t.Error("the connection is still open")
	}
}

// TestSlowWriter: a peer that needs long for a frame is served all the same, as
// long as its session lives.
func TestSlowWriter(t *testing.T) { inEachMode(t, testSlowWriter) }

func testSlowWriter(t *testing.T, m mode) {
	addr, log := m.start(t, nil)
	c := dial(t, addr, 60000)
	for _, b := range request(proto.OpExists, &proto.PathWatch{Path: "/"}) {
		if _, err := c.Raw().Write([]byte{b}); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Millisecond)
	}
	if f, err := c.Next(); err != nil || f.Err != proto.OK || f.Xid != 1 {
		t.Errorf("%+v, %v", f, err)
	}
	if lines := log.Lines("connection closed"); len(lines) > 0 {
		t.Errorf("%q", lines)
	}
}

// TestLengthsCostNothing has many peers announce the largest frame there is
// and send little of it.
func TestLengthsCostNothing(t *testing.T) { inEachMode(t, testLengthsCostNothing) }

func testLengthsCostNothing(t *testing.T, m mode) {
	const peers = 100
	addr, _ := m.start(t, nil)
	n := moveIn(t, addr)
	conns := dialMany(t, addr, peers)
	before := heap()
	for _, c := range conns {
		if _, err := c.Raw().Write(append(length(1048575), make([]byte, 100)...)); err != nil {
			t.Fatal(err)
		}
	}
	call(t, dial(t, addr, 60000), proto.OpSync, &proto.Path{Path: "/"})
	grown := heap() - before
	t.Logf("%d KiB for each frame that was announced", grown/peers>>10)
	if grown > peers*48<<10 {
		t.Errorf("%d peers that announced 1 MiB cost %d KiB", peers, grown>>10)
	}
	n.leave()
}

// TestSlowReader: a peer that asks for large replies or many events and reads
// none of them is disconnected before it costs much, and one that reads late still
// gets them.
func TestSlowReader(t *testing.T) { inEachMode(t, testSlowReader) }

func testSlowReader(t *testing.T, m mode) {
	const (
		outLimit = 2 << 20
		allowed  = 5*outLimit/2 + 8<<20 // of the heap; the last term is for what passes into the socket during a collection
	)
	opt := m.options(t)
	opt.Hooks.CloseTimeout = 100 * time.Millisecond // for the peers that do not read
	opt.Hooks.OutLimit = outLimit
	maps.Copy(opt.Settings, quickExpiry)
	s := servertest.Start(t, opt)
	addr, log := m.addr(s), &s.Log
	n := moveIn(t, addr)
	before := heap()
	writer := dial(t, addr, lasting)
	long := "/" + strings.Repeat("x", 100<<10) // makes an event of 100 KiB
	call(t, writer, proto.OpCreate, &proto.Create{Path: long, ACL: consistency.OpenACL})

	t.Run("events", func(t *testing.T) {
		c := dial(t, addr, lasting)
		call(t, c, proto.OpAddWatch, &proto.PathType{Path: long, Type: proto.AddWatchPersistent})
		whom, most := "session="+c.Session.String(), int64(0)
		socketOf(c.Raw()).SetReadBuffer(64 << 10)
		const inSockets = 16 << 20 // at most
		for i := 0; i < (2*outLimit+inSockets)/len(long) && len(log.Lines(whom)) == 0; i++ {
			call(t, writer, proto.OpSetData, &proto.SetData{Path: long, Version: -1})
			if i%10 == 0 {
				most = max(most, heap()-before)
			}
		}
		testutil.Eventually(t, "a line in the log", func() bool { return len(log.Lines(whom)) > 0 })
		t.Logf("the heap grew by %d MiB at most", most>>20)
		if most > allowed {
			t.Errorf("the heap grew by %d MiB", most>>20)
		}
		if lines := log.Lines(whom); len(lines) != 1 || !strings.Contains(lines[0], "does not read what it asked for") {
			t.Errorf("%q", lines)
		}
		socketOf(c.Raw()).SetReadBuffer(4 << 20)
		ended(t, c.Raw())
	})

	large := make([]byte, outLimit/16)
	call(t, writer, proto.OpCreate, &proto.Create{Path: "/large", Data: large, ACL: consistency.OpenACL})
	t.Run("replies", func(t *testing.T) {
		briefly(t, addr, bytes.Repeat(request(proto.OpGetData, &proto.PathWatch{Path: "/large"}), 400))
		most := int64(0)
		testutil.Eventually(t, "the session expires", func() bool {
			most = max(most, heap()-before)
			return len(log.Lines("session expired")) > 0
		})
		t.Logf("the heap grew by %d MiB at most", most>>20)
		if most > allowed {
			t.Errorf("the heap grew by %d MiB", most>>20)
		}
	})

	for _, behindWrite := range []bool{false, true} {
		t.Run(fmt.Sprintf("late reader, behind a write: %v", behindWrite), func(t *testing.T) {
			c := dial(t, addr, lasting)
			const asked = 100
			if behindWrite {
				c.Send(proto.OpSetData, &proto.SetData{Path: "/large", Data: large, Version: -1})
			}
			for range asked {
				c.Send(proto.OpGetData, &proto.PathWatch{Path: "/large"})
			}
			if err := c.Flush(); err != nil {
				t.Fatal(err)
			}
			if behindWrite {
				if f, err := c.Next(); err != nil || f.Err != proto.OK {
					t.Fatal(err, f.Err)
				}
			}
			for i := range asked {
				f, err := c.Next()
				if err != nil || f.Err != proto.OK || len(f.Body) < len(large) {
					t.Fatalf("reply %d: %v %v, %d bytes; log: %q", i+1, err, f.Err, len(f.Body), log.Lines(c.Session.String()))
				}
			}
		})
	}
	n.leave()
	testutil.Eventually(t, "the memory comes back", func() bool { return heap()-before < outLimit })
}

// TestLeavesWithoutReading: a peer that ends its session, and does not read what it
// asked for before, is disconnected when its session expires: the end is not heard behind that.
func TestLeavesWithoutReading(t *testing.T) {
	inAllModesAtOnce(t, testLeavesWithoutReading)
}

func testLeavesWithoutReading(t *testing.T, m mode) {
	opt := m.options(t)
	opt.Hooks.CloseTimeout = 50 * time.Millisecond
	maps.Copy(opt.Settings, quickExpiry)
	s := servertest.Start(t, opt)
	call(t, dial(t, m.addr(s), lasting), proto.OpCreate, &proto.Create{Path: "/large", Data: make([]byte, 1000<<10), ACL: consistency.OpenACL})
	const peers = 3
	reads := bytes.Repeat(request(proto.OpGetData, &proto.PathWatch{Path: "/large"}), 20) // more than sockets hold
	for range peers {
		briefly(t, m.addr(s), reads, request(proto.OpCloseSession, &proto.Path{}))
	}
	testutil.Eventually(t, "only one client is connected", func() bool {
		text := string(s.Local().Admin().FourLetter("mntr")) // over a socket, CloseTimeout would bound the answer
		return strings.Contains(text, "zk_num_alive_connections\t1\n")
	})
}

// TestAbandonedConnections opens and breaks connections in all ways at once.
func TestAbandonedConnections(t *testing.T) { inEachMode(t, testAbandonedConnections) }

func testAbandonedConnections(t *testing.T, m mode) {
	addr, _ := m.start(t, quickExpiry)
	n := moveIn(t, addr)
	for i := range 100 {
		nc := connect(t, addr)
		switch i % 4 {
		case 1:
			fmt.Fprint(nc, "ruok")
		case 2:
			nc.Write(frame(jute.Marshal(&proto.ConnectRequest{TimeOut: brief, Passwd: make([]byte, 16)})))
		case 3:
			nc.Write(frame(jute.Marshal(&proto.ConnectRequest{TimeOut: brief, Passwd: make([]byte, 16)})))
			nc.Write(request(proto.OpSetData, &proto.SetData{Path: "/zookeeper", Version: -1}))
			socketOf(nc).SetLinger(0)
		}
		nc.Close()
	}
	c := dial(t, addr, 60000)
	testutil.Eventually(t, "all connections but two and all sessions but two are gone", func() bool {
		text := fourLetter(t, addr, "mntr")
		return strings.Contains(text, "zk_num_alive_connections\t3\n") && strings.Contains(text, "zk_global_sessions\t2\n")
	})
	call(t, c, proto.OpSync, &proto.Path{Path: "/"})
	n.leave()
}

func fourLetter(t *testing.T, addr, word string) string {
	t.Helper()
	nc := connect(t, addr)
	defer nc.Close()
	fmt.Fprint(nc, word)
	nc.SetReadDeadline(time.Now().Add(testutil.Patience))
	b, err := io.ReadAll(nc)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}
