// SPDX-License-Identifier: Apache-2.0

package conn_test

import (
	"bytes"
	"fmt"
	"io"
	"maps"
	"net"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"paddock/internal/config/seclibs"
	"paddock/internal/server"
	"paddock/internal/test/consistency"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
	"paddock/internal/test/testutil"
	"paddock/jute"
	"paddock/proto"
)

// settings leave room for many clients, and for lasting sessions.
var settings = map[string]string{
	"maxSessionTimeout": "600000", "maxClientCnxns": "0", "forceSync": "no", "preAllocSize": "1024", "autopurge.purgeInterval": "0",
}

// patient is added on real time, where no handshake may run out because the machine is slow.
var patient = map[string]string{"nio.sessionlessCnxnTimeout": "600000", "ssl.handshakeDetectionTimeoutMillis": "600000"}

// quickExpiry allows a brief session. A timer that is late by a tick counts as a pause and postpones
// expiry, so the tick must be well above the delays of a busy machine.
var quickExpiry = map[string]string{"tickTime": "100"}

// brief is the timeout of a session that is to expire on real time.
const brief = 200

// briefly opens a brief session and sends requests. It ignores errors after the first write,
// because on a slow machine the session may expire at any step.
func briefly(t testing.TB, addr string, requests ...[]byte) net.Conn {
	t.Helper()
	nc := connect(t, addr)
	hello := frame(jute.Marshal(&proto.ConnectRequest{TimeOut: brief, Passwd: make([]byte, 16)}))
	_, err := nc.Write(hello)
	if err != nil {
		t.Fatal(err)
	}
	// Requests that came with the handshake would not be read in a round.
	const welcome = 4 + 37
	nc.SetReadDeadline(time.Now().Add(testutil.Patience))
	io.CopyN(io.Discard, nc, welcome)
	nc.Write(bytes.Join(requests, nil))
	return nc
}

func TestMain(m *testing.M) { servertest.MainWith(m, server.Options{Security: seclibs.Libraries{}}) }

// startChild starts a server in a process of its own, to be measured or stopped.
func (m mode) startChild(t *testing.T, flags map[string]string) *servertest.Server {
	t.Helper()
	set := m.options(t).Settings
	maps.Copy(set, flags)
	return servertest.Start(t, servertest.Options{Settings: set, Command: servertest.Self()})
}

// raceDetector is set under the race detector, which distorts memory use.
var raceDetector bool

func dial(t testing.TB, addr string, timeoutMs int32) *consistency.Conn {
	t.Helper()
	c, err := consistency.Open(connect(t, addr), proto.ConnectRequest{TimeOut: timeoutMs})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	return c
}

// lasting is the timeout of a session that is silent for much of a test. With TLS and the race
// detector, that can be more than a minute.
const lasting = 600_000

func dialMany(t testing.TB, addr string, n int) []*consistency.Conn {
	t.Helper()
	conns := make([]*consistency.Conn, n)
	for i := range conns {
		conns[i] = dial(t, addr, lasting)
	}
	return conns
}

func call(t testing.TB, c *consistency.Conn, op proto.OpCode, r jute.Record) consistency.Frame {
	t.Helper()
	f, err := c.Call(op, r)
	if err == nil && f.Err != proto.OK {
		err = f.Err
	}
	if err != nil {
		t.Fatalf("%v: %v", op, err)
	}
	return f
}

// neighbour is a well-behaved client that other clients must not affect.
type neighbour struct {
	t       testing.TB
	stop    chan struct{}
	done    chan struct{}
	calls   atomic.Int64
	slowest time.Duration
}

func moveIn(t testing.TB, addr string) *neighbour {
	t.Helper()
	n := &neighbour{t: t, stop: make(chan struct{}), done: make(chan struct{})}
	pause := 5 * time.Millisecond
	if testnet.Of(t) != nil {
		pause = 250 * time.Millisecond // such a test lasts for many virtual seconds
	}
	c := dial(t, addr, lasting)
	path := fmt.Sprintf("/neighbour-%v", c.Session)
	call(t, c, proto.OpCreate, &proto.Create{Path: path, ACL: consistency.OpenACL})
	go func() {
		defer close(n.done)
		tick := time.NewTicker(pause)
		defer tick.Stop()
		for {
			select {
			case <-n.stop:
				return
			case <-tick.C:
			}
			begun := time.Now()
			for _, q := range []struct {
				op proto.OpCode
				r  jute.Record
			}{{proto.OpPing, nil}, {proto.OpSetData, &proto.SetData{Path: path, Data: []byte("x"), Version: -1}}, {proto.OpGetData, &proto.PathWatch{Path: path}}} {
				f, err := c.Call(q.op, q.r)
				if err != nil || f.Err != proto.OK {
					t.Errorf("neighbour: %v: %v %v", q.op, err, f.Err)
					return
				}
			}
			n.calls.Add(1)
			n.slowest = max(n.slowest, time.Since(begun))
		}
	}()
	return n
}

// leave ends the neighbour's stay, after one more round. On virtual time it must never have waited.
// On real time, only a test on a quiet machine can bound its waits.
func (n *neighbour) leave() {
	n.t.Helper()
	before := n.calls.Load()
	testutil.Eventually(n.t, "the neighbour is served", func() bool { return n.calls.Load() > before || n.t.Failed() })
	close(n.stop)
	<-n.done
	waitedInBubble := testnet.Of(n.t) != nil && n.slowest > 0
	waitedInTimedTest := strings.HasPrefix(n.t.Name(), "TestTimed") && n.slowest > 3*time.Second
	if waitedInBubble || waitedInTimedTest {
		n.t.Errorf("a neighbour waited %v", n.slowest)
	}
}

// heap is the memory in use, garbage collected.
func heap() int64 {
	var m runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&m)
	return int64(m.HeapInuse)
}
