// SPDX-License-Identifier: Apache-2.0

package conn_test

import (
	"fmt"
	"io"
	"net"
	"runtime"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"paddock/internal/data/datalimit"
	"paddock/internal/test/servertest"
	"paddock/jute"
	"paddock/proto"
	"paddock/zk"
)

func TestConnectionsAreCounted(t *testing.T) {
	const plain, secure, record = datalimit.ConnectionBytes, datalimit.ConnectionBytes + datalimit.TLSBytes, 16 << 10
	for _, tc := range []struct {
		name        string
		mode        mode
		data        int // of a request
		least, most int64
	}{
		{"plain", plainLoop, 100_000, plain, plain},
		{"TLS", loopTLS, 10, secure, secure + 500},
		{"TLS after a large request", loopTLS, 100_000, secure + record, secure + 2*record},
	} {
		t.Run(tc.name, func(t *testing.T) {
			servertest.Bubble(t, func(t *testing.T) {
				s := servertest.Start(t, tc.mode.options(t))
				counted := func() int64 { return s.Local().Pipe().Memory().Use().Connections }
				c := dial(t, tc.mode.addr(s), 60000)
				call(t, c, proto.OpSetData, &proto.SetData{Path: "/", Data: make([]byte, tc.data), Version: -1})
				synctest.Wait()
				if got := counted(); got < tc.least || got > tc.most {
					t.Errorf("the connection counts for %d bytes, want %d to %d", got, tc.least, tc.most)
				}
				c.Close()
				servertest.Await(t, "an empty account", func() bool { return counted() == 0 })
			})
		})
	}
}

func TestTLSBuffersDoNotGrowInDanger(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		opt := loopTLS.options(t)
		opt.Hooks.Memory = func() int64 { return 256 << 20 }
		s := servertest.Start(t, opt)
		c := dial(t, loopTLS.addr(s), 60000)
		short := &proto.SetData{Path: "/", Version: -1}
		s.Local().Pipe().Memory().CountConnection(256 << 20)
		call(t, c, proto.OpSetData, short)
		c.Send(proto.OpExists, &proto.PathWatch{Path: "/" + strings.Repeat("x", 10_000)})
		c.Flush()
		servertest.Await(t, "the log", func() bool { return len(s.Log.Lines("no room for its TLS buffers")) == 1 })
	})
}

func TestHalfATLSRecordIsCounted(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		s := servertest.Start(t, loopTLS.options(t))
		nc := connect(t, loopTLS.addr(s))
		nc.Write(frame(jute.Marshal(&proto.ConnectRequest{TimeOut: 60000, Passwd: make([]byte, 16)})))
		synctest.Wait()
		for _, b := range []byte{23, 3, 3, 0x40, 0} { // the header of a record of 16 KiB
			beneath(nc).Write([]byte{b})
			synctest.Wait()
		}
		const want = datalimit.ConnectionBytes + datalimit.TLSBytes + 32<<10
		if got := s.Local().Pipe().Memory().Use().Connections; got != want {
			t.Errorf("the connection counts for %d bytes, want %d", got, want)
		}
	})
}

func TestUnfinishedTLSHandshakeIsCounted(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		s := servertest.Start(t, loopTLS.options(t))
		beneath(connect(t, loopTLS.addr(s))).Write([]byte{22, 3, 1, 0x40, 0, 1})
		synctest.Wait()
		if got := s.Local().Pipe().Memory().Use().Connections; got < 64<<10 {
			t.Errorf("the connection counts for %d bytes", got)
		}
	})
}

// A new session's password may have any length.
func TestLongFirstFrameIsAccepted(t *testing.T) {
	onVirtualTime(t, func(t *testing.T, m mode) {
		addr, _ := m.start(t, nil)
		nc := connect(t, addr)
		nc.Write(frame(jute.Marshal(&proto.ConnectRequest{TimeOut: 60000, Passwd: make([]byte, 100_000)})))
		if _, err := io.ReadFull(nc, make([]byte, 4+37)); err != nil {
			t.Error(err)
		}
	})
}

// The writers need several times the budget. So the rounds give their connections back, and take them again.
func TestWritersGoOnWhileInputIsTight(t *testing.T) {
	inAllModesAtOnce(t, func(t *testing.T, m mode) {
		const clients, writes = 40, 8
		opt := m.options(t)
		opt.Hooks.OutLimit = 64 << 10
		opt.Settings["maxClientCnxns"] = "0"
		s := servertest.Start(t, opt)
		pipe := s.Local().Pipe()
		// Unfinished requests keep the input tight until a writer has had to wait.
		var blockers []net.Conn
		for range 3 {
			blocker := dial(t, m.addr(s), lasting).Raw()
			blocker.Write(frame(make([]byte, 120_000))[:110_000])
			blockers = append(blockers, blocker)
		}
		servertest.Await(t, "tight input", pipe.Clients()[0].InputIsTight)
		var wg sync.WaitGroup
		for i := range clients {
			c, path := dial(t, m.addr(s), lasting), fmt.Sprint("/", i)
			call(t, c, proto.OpCreate, &proto.Create{Path: path, ACL: zk.OpenACL})
			wg.Go(func() {
				for version := range int32(writes) {
					c.Send(proto.OpSetData, &proto.SetData{Path: path, Data: make([]byte, i*i*30), Version: version})
				}
				c.Flush()
				for answered := 0; answered < writes; {
					f, err := c.Next()
					if err != nil || f.Err != proto.OK {
						t.Errorf("write %d of %s: %v, %v", answered, path, err, f.Err)
						return
					}
					if f.Xid > 0 {
						answered++
					}
				}
			})
		}
		servertest.Await(t, "a waiting writer", func() bool { return pipe.Counts().MemoryWaits.Load() > 3 })
		for _, blocker := range blockers {
			blocker.Close()
		}
		wg.Wait()
		servertest.Await(t, "an empty budget", func() bool { return pipe.InputBytes() == 0 })
	})
}

func TestConnectionLeavesTheRoundsAndReturns(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("the rounds need Linux")
	}
	s := servertest.Start(t, inRounds.options(t))
	c := dial(t, s.Addr(), lasting)
	other := s.Local().Pipe().NewClient(nil, "", "")
	for _, held := range []int{0, 1 << 30, 0} {
		other.SetPartialBytes(held)
		servertest.Await(t, fmt.Sprintf("the right reader while requests hold %d bytes", held), func() bool {
			call(t, c, proto.OpPing, nil)
			return running("readInRounds") == (held == 0)
		})
	}
}

// The budget has room for about 30 responses, and each stalled client asks for ten. The data is near its limit.
func TestHealthyReadBesideStalledReaders(t *testing.T) {
	for stalled, most := range map[int]time.Duration{20: 0, 40: 4 * time.Second} {
		onVirtualTime(t, func(t *testing.T, m mode) {
			opt := m.options(t)
			opt.Hooks.OutLimit = 2 << 20
			opt.Settings["maxClientCnxns"] = "0"
			opt.Settings["maxSessionTimeout"] = "60000"
			opt.Settings["memory.dataLimit"] = "600K"
			addr := m.addr(servertest.Start(t, opt))
			healthy, read := dial(t, addr, 60000), &proto.PathWatch{Path: "/"}
			call(t, healthy, proto.OpSetData, &proto.SetData{Path: "/", Data: make([]byte, 500_000), Version: -1})
			for range stalled {
				c := dial(t, addr, 60000)
				for range 10 {
					c.Send(proto.OpGetData, read)
				}
				c.Flush()
				synctest.Wait()
			}
			began := time.Now()
			call(t, healthy, proto.OpGetData, read)
			if took := time.Since(began); took > most {
				t.Errorf("beside %d stalled readers the read takes %v, want at most %v", stalled, took, most)
			}
		})
	}
}
