// SPDX-License-Identifier: Apache-2.0

package conn_test

import (
	"bytes"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"paddock/internal/test/certtest"
	"paddock/internal/test/consistency"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testutil"
	"paddock/jute"
	"paddock/proto"
)

var (
	halfHello    = []byte{0x16, 3, 1, 2, 0, 1}
	connectFrame = frame(jute.Marshal(&proto.ConnectRequest{TimeOut: 60000, Passwd: make([]byte, 16)}))
)

// closedFor checks that the server ends nc, with one line in the log.
func closedFor(t *testing.T, log *servertest.Log, nc net.Conn, why string) {
	t.Helper()
	ended(t, nc)
	nc.Close()
	peer := "peer=" + nc.LocalAddr().String() + " "
	testutil.Eventually(t, "a line in the log", func() bool { return len(log.Lines(peer)) > 0 })
	if lines := log.Lines(peer); len(lines) != 1 || !strings.Contains(lines[0], why) {
		t.Errorf("want one line about %q, have %q", why, lines)
	}
}

func awaitMetric(t *testing.T, addr, line string) {
	t.Helper()
	testutil.Eventually(t, line, func() bool { return strings.Contains(fourLetter(t, addr, "mntr"), "zk_"+line+"\n") })
}

func showing(cert tls.Certificate) func(*testing.T, net.Conn) {
	return func(_ *testing.T, nc net.Conn) {
		config := tlsConfig.Clone()
		config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &cert, nil }
		tls.Client(nc, config).Handshake()
	}
}

// TestFaultsOfTLS: a peer that fails beneath the frames is disconnected, with one
// line in the log.
func TestFaultsOfTLS(t *testing.T) {
	addr, log := overTLS.start(t, nil)
	neighbour := dial(t, addr, 60000)
	long := tlsConfig.Certificates[0]
	long.Certificate = slices.Repeat(long.Certificate, 70<<10/len(long.Certificate[0]))
	failed, refused := 0, 0
	for _, tc := range []struct {
		name            string
		do              func(*testing.T, net.Conn)
		why             string
		failed, refused int // what it adds to the counts of handshakes and of authentications
	}{
		{"half a handshake", func(_ *testing.T, nc net.Conn) { nc.Write(halfHello); closeWrite(nc) },
			"in the middle of its TLS handshake", 1, 0},
		{"a plain client", func(_ *testing.T, nc net.Conn) { nc.Write(connectFrame) }, "does not speak TLS", 1, 0},
		{"a plain word", func(_ *testing.T, nc net.Conn) { nc.Write([]byte("ruok")) }, "does not speak TLS", 1, 0},
		{"no certificate", showing(tls.Certificate{}), "provide a certificate: the peer has no certificate, or", 1, 0},
		{"another authority", showing(certtest.NewCA(t).Issue("stranger").TLS()), "unknown authority", 1, 1},
		{"a long chain", showing(long), "longer than 64 KiB", 1, 0},
		{"renegotiation", renegotiate, "unexpected handshake message of type *tls.clientHelloMsg", 0, 0},
		{"a flood of key updates", func(t *testing.T, nc net.Conn) {
			withKeyUpdates(t, nc, append(length(1<<19), make([]byte, 6000)...))
		}, "too many TLS key updates", 0, 0},
		{"a damaged record", func(t *testing.T, nc net.Conn) {
			if _, err := consistency.Open(tls.Client(nc, tlsConfig), proto.ConnectRequest{TimeOut: 60000}); err != nil {
				t.Error(err)
			}
			nc.Write(append([]byte{0x17, 3, 3, 0, 32}, make([]byte, 32)...))
		}, "bad record MAC", 0, 0},
	} {
		t.Run(tc.name, func(t *testing.T) {
			nc := socketOf(connect(t, addr))
			tc.do(t, nc)
			closedFor(t, log, nc, tc.why)
			call(t, neighbour, proto.OpSync, &proto.Path{Path: "/"})
			failed, refused = failed+tc.failed, refused+tc.refused
			awaitMetric(t, addr, fmt.Sprint("unsuccessful_handshake\t", failed))
			awaitMetric(t, addr, fmt.Sprint("auth_failed_count\t", refused))
		})
	}
}

// trickling writes a byte at a time.
type trickling struct {
	net.Conn
	pause time.Duration
}

func (c *trickling) Write(b []byte) (int, error) {
	for i := range b {
		if _, err := c.Conn.Write(b[i : i+1]); err != nil {
			return i, err
		}
		time.Sleep(c.pause)
	}
	return len(b), nil
}

// TestSlowTLSHandshake: progress does not extend the time for a handshake.
func TestSlowTLSHandshake(t *testing.T) {
	for why, flags := range map[string]map[string]string{
		"TLS handshake not finished after 10s":   nil,
		"TLS handshake not finished after 2s":    {"nio.sessionlessCnxnTimeout": "2000"},
		"TLS handshake not finished after 100ms": {"ssl.handshakeDetectionTimeoutMillis": "100"},
	} {
		servertest.Bubble(t, func(t *testing.T) {
			addr, log := loopTLS.start(t, flags)
			nc := beneath(connect(t, addr))
			nc.Write(halfHello)
			(&trickling{nc, 50 * time.Millisecond}).Write(make([]byte, 511))
			closedFor(t, log, nc, why)
		})
	}
}

// TestRecordsInPieces: a record may arrive over many rounds.
func TestRecordsInPieces(t *testing.T) {
	addr, _ := overTLS.start(t, nil)
	nc := &trickling{Conn: socketOf(connect(t, addr))}
	c, err := consistency.Open(tls.Client(nc, tlsConfig), proto.ConnectRequest{TimeOut: 60000})
	if err != nil {
		t.Fatal(err)
	}
	nc.pause = time.Millisecond
	call(t, c, proto.OpExists, &proto.PathWatch{Path: "/"})
}

// TestKeyUpdates: Java updates its keys on a connection that has carried much.
func TestKeyUpdates(t *testing.T) {
	addr, _ := overTLS.start(t, nil)
	c := withKeyUpdates(t, socketOf(connect(t, addr)), []byte("ruok"))
	if answer, err := io.ReadAll(c); string(answer) != "imok" || err != nil {
		t.Errorf("%q, %v", answer, err)
	}
}

func TestTLSWithoutRounds(t *testing.T) {
	testSession(t, loopTLS)
	testRequestsWithTheHandshake(t, loopTLS)
	testHalfClose(t, loopTLS)
}

// TestEventsFillTheSocket: the applier's small writes fill the socket in the middle of
// a record, and the peer still gets every event.
func TestEventsFillTheSocket(t *testing.T) {
	addr, _ := overTLS.start(t, nil)
	writer, late := dial(t, addr, 60000), dial(t, addr, 60000)
	socketOf(late.Raw()).SetReadBuffer(64 << 10)
	path := "/" + strings.Repeat("x", 40<<10)
	call(t, writer, proto.OpCreate, &proto.Create{Path: path, ACL: consistency.OpenACL})
	call(t, late, proto.OpAddWatch, &proto.PathType{Path: path, Type: proto.AddWatchPersistent})
	const events = 200
	for range events {
		call(t, writer, proto.OpSetData, &proto.SetData{Path: path, Version: -1})
	}
	for i := range events {
		if f, err := late.Next(); err != nil || !bytes.HasSuffix(f.Body, []byte(path)) {
			t.Fatalf("event %d: %v", i, err)
		}
	}
}

// TestLimitsOfHandshakes: a peer counts before it has proved anything, and its place
// is free again when it leaves.
func TestLimitsOfHandshakes(t *testing.T) {
	for key, counter := range map[string]string{
		"netty.server.outstandingHandshake.limit": "tls_handshake_exceeded",
		"maxClientCnxns": "connection_rejected",
		"maxCnxns":       "connection_rejected",
	} {
		t.Run(key, func(t *testing.T) {
			servertest.Bubble(t, func(t *testing.T) {
				opt := loopTLS.options(t)
				opt.Settings[key] = "2"
				s := servertest.Start(t, opt)
				first := connect(t, s.SecureAddr())
				first.Write(halfHello)
				connect(t, s.SecureAddr()).Write(halfHello)
				awaitMetric(t, s.Addr(), "outstanding_tls_handshake\t2")
				third := connect(t, tlsScheme+s.SecureAddr())
				if third.(*tls.Conn).Handshake() == nil {
					t.Error("a third handshake went through")
				}
				third.Close()
				awaitMetric(t, s.Addr(), counter+"\t1")
				testutil.Eventually(t, "the log names the limit", func() bool { return len(s.Log.Lines(key+"=2")) == 1 })
				closeWrite(first)
				ended(t, first)
				dial(t, tlsScheme+s.SecureAddr(), 60000)
			})
		})
	}
}

// TestCostOfStalledHandshakes: peers send nearly all that they may, and then nothing.
func TestCostOfStalledHandshakes(t *testing.T) {
	const peers = 100
	addr, _ := overTLS.start(t, nil)
	neighbour := dial(t, addr, 60000)
	record := append([]byte{0x16, 3, 1, 0x3f, 0, 1, 0, 0xff, 0xff}, make([]byte, 0x3f00-4)...)
	before, goroutines := heap(), runtime.NumGoroutine()
	for range peers {
		socketOf(connect(t, addr)).Write(bytes.Repeat(record, 4))
	}
	awaitMetric(t, addr, "outstanding_tls_handshake\t100")
	call(t, neighbour, proto.OpSync, &proto.Path{Path: "/"})
	if each := (heap() - before) / peers; each > 192<<10 {
		t.Errorf("%d KiB for each peer", each>>10)
	}
	if each := (runtime.NumGoroutine() - goroutines) / peers; each > 2 {
		t.Errorf("%d goroutines for each peer", each)
	}
}
