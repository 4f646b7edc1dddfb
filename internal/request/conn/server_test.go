// SPDX-License-Identifier: Apache-2.0

package conn_test

import (
	"fmt"
	"runtime"
	"testing"
	"time"

	"paddock/internal/config/seclibs"
	"paddock/internal/server"
	"paddock/internal/test/consistency"
	"paddock/internal/test/servertest"
	"paddock/jute"
	"paddock/proto"
)

// settings make time pass fast: a session lives 1 s at least.
var settings = map[string]string{
	"tickTime": "500", "maxSessionTimeout": "600000", "maxClientCnxns": "0",
	"nio.sessionlessCnxnTimeout": "60000", "forceSync": "no", "preAllocSize": "1024", "autopurge.purgeInterval": "0",
}

// hasty is for the tests of a handshake that does not end.
var hasty = map[string]string{"nio.sessionlessCnxnTimeout": "500"}

func TestMain(m *testing.M) { servertest.MainWith(m, server.Options{Security: seclibs.Libraries{}}) }

// startChild starts a server in a process of its own, to be measured or stopped.
func (m mode) startChild(t *testing.T) *servertest.Server {
	t.Helper()
	return servertest.Start(t, servertest.Options{Settings: m.options(t).Settings, Command: servertest.Self()})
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
	calls   int
	slowest time.Duration
}

// patience is how long a neighbour waits for any one answer, on a machine that
// is busy with other things too.
const patience = 3 * time.Second

func moveIn(t testing.TB, addr string) *neighbour {
	t.Helper()
	n := &neighbour{t: t, stop: make(chan struct{}), done: make(chan struct{})}
	c := dial(t, addr, 60000)
	path := fmt.Sprintf("/neighbour-%v", c.Session)
	call(t, c, proto.OpCreate, &proto.Create{Path: path, ACL: consistency.OpenACL})
	go func() {
		defer close(n.done)
		tick := time.NewTicker(5 * time.Millisecond)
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
			n.calls++
			n.slowest = max(n.slowest, time.Since(begun))
		}
	}()
	return n
}

// leave ends the neighbour's stay and says how it was.
func (n *neighbour) leave() {
	n.t.Helper()
	close(n.stop)
	<-n.done
	n.t.Logf("neighbour: %d rounds, the slowest took %v", n.calls, n.slowest)
	if n.slowest > patience {
		n.t.Errorf("a neighbour waited %v", n.slowest)
	}
	if n.calls == 0 {
		n.t.Error("a neighbour was never served")
	}
}

// heap is the memory in use, garbage collected.
func heap() int64 {
	var m runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&m)
	return int64(m.HeapInuse)
}
