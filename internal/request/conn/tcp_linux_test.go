// SPDX-License-Identifier: Apache-2.0

package conn

import (
	"net"
	"testing"
	"time"

	"paddock/internal/sys/sock"
	"paddock/internal/test/testutil"
)

// tcpPair returns both ends of a connection to a client port.
func tcpPair(t *testing.T) (server *net.TCPConn, peer net.Conn) {
	ln, err := Listen("tcp", "127.0.0.1:0", 0)
	if err != nil {
		t.Fatal(err)
	}
	defer ln.Close()
	peer, err = net.Dial("tcp", ln.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { peer.Close() })
	c, err := ln.Accept()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	return c.(*net.TCPConn), peer
}

func TestKernelBuffersLittleForAStalledReader(t *testing.T) {
	c, _ := tcpPair(t)
	if tcpInfo(c).Snd_wnd > 0 && !tcpWindowOpen(c) {
		t.Error("the window of a new connection is closed")
	}
	w, data := sock.NewWriter(c), make([]byte, 1<<20)
	testutil.Await(t, "a full socket and a closed window", func() bool {
		n, _ := w.Try(data)
		return n == 0 && !tcpWindowOpen(c)
	})
	if n := tcpInfo(c).Notsent_bytes; n == 0 || n > 2*maxUnsent { // the kernel checks before each segment
		t.Errorf("the kernel holds %d unsent bytes", n)
	}
}

// Bytes count when they arrive, not when they are read.
func TestTCPSilence(t *testing.T) {
	c, peer := tcpPair(t)
	const pause, grain = 100 * time.Millisecond, 20 * time.Millisecond
	time.Sleep(pause)
	sent := time.Now()
	peer.Write([]byte("ab"))
	c.Read(make([]byte, 1))
	time.Sleep(pause)
	c.Read(make([]byte, 1))
	if got := tcpSilence(c); got < pause-grain || got > time.Since(sent)+grain {
		t.Errorf("the silence is %v, %v after the last bytes", got, time.Since(sent))
	}
}
