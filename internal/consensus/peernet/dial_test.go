// SPDX-License-Identifier: Apache-2.0

package peernet

import (
	"bytes"
	"context"
	"errors"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"paddock/internal/consensus/quorum"
	"paddock/internal/sys/hostnames"
	"paddock/internal/test/testnet"
	"paddock/internal/test/testutil"
)

// nameServer says for every name that it stands for 127.0.0.1, after a while.
func nameServer(t *testing.T, after time.Duration) {
	t.Helper()
	pc, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	go func() {
		for {
			b := make([]byte, 512)
			n, from, err := pc.ReadFrom(b)
			if err != nil {
				return
			}
			end := 12 + bytes.IndexByte(b[12:n], 0) + 1 + 4 // of the only question
			answer := append(b[:2:2], 0x81, 0x80, 0, 1, 0, 0, 0, 0, 0, 0)
			answer = append(answer, b[12:end]...)
			if b[end-3] == 1 { // for an IPv4 address
				answer[7] = 1
				answer = append(answer, 0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 0, 0, 4, 127, 0, 0, 1)
			}
			time.AfterFunc(after, func() { pc.WriteTo(answer, from) })
		}
	}()
	was := net.DefaultResolver
	net.DefaultResolver = &net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) {
		return net.DialUDP("udp", nil, pc.LocalAddr().(*net.UDPAddr)) // a Dialer would look at DefaultResolver, maybe after the test
	}}
	t.Cleanup(func() {
		net.DefaultResolver = was
		pc.Close()
	})
}

// Where the first name server is down a name takes 5 s, as long as a connection may.
func TestANameMayTakeLongerThanAConnection(t *testing.T) {
	nameServer(t, 100*time.Millisecond)
	dir := newDirectory()
	five := newBallotRig(t, dir, 5, func(o *BallotOptions) {
		o.ConnectTimeout = 50 * time.Millisecond
		o.Names = new(hostnames.Cache)
	})
	_, at := rawListen(t)
	dir.set(3, quorum.Member{ID: 3, Addrs: []quorum.Addr{{Host: "zoo3.example", ElectionPort: at.Addrs[0].ElectionPort}}})
	testutil.Await(t, "a connection", func() bool {
		five.Send(3, []byte("vote"))
		return five.Connected(3)
	})
}

// The end of a dial also ends its wait for a name.
func TestDialGivesUpAName(t *testing.T) {
	nameServer(t, 2*patience)
	ctx, cancel := context.WithCancel(t.Context())
	time.AfterFunc(10*time.Millisecond, cancel)
	_, err := (&Options{Names: new(hostnames.Cache)}).dial(ctx, hostPort(silentHost, 3888), time.Hour)
	if !errors.Is(err, context.Canceled) {
		t.Errorf("the dial ends with %v", err)
	}
}

// A server that is not there yet is dialled again before long, though one of its
// addresses is silent.
func TestASilentAddressHoldsUpNoElection(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		dir := newDirectory()
		var dials atomic.Int32
		five := newBallotRig(t, dir, 5, func(o *BallotOptions) {
			o.Lookup = func(sid int64) []quorum.Member { dials.Add(1); return dir.lookup(sid) }
		})
		ln, at := rawListen(t)
		ln.Close()
		dir.set(3, quorum.Member{ID: 3, Addrs: append(at.Addrs, quorum.Addr{Host: silentHost, ElectionPort: 3888})})
		began := time.Now()
		testutil.Await(t, "another dial", func() bool {
			five.Send(3, []byte("vote"))
			return dials.Load() > 1
		})
		if took := time.Since(began); took > dialGrace+10*time.Millisecond {
			t.Errorf("it took %v", took)
		}
	})
}

// A name that the system knows from elsewhere is not found: the error says where it was
// looked for.
func TestUnknownName(t *testing.T) {
	listen := func(string) (net.Listener, error) {
		return nil, &net.OpError{Op: "listen", Net: "tcp", Err: &net.DNSError{Err: "no such host", Name: "zoo1", IsNotFound: true}}
	}
	p := port{shared: Options{Listen: listen}}
	_, err := p.listenAll("election port", []string{"zoo1:3888"})
	if err == nil || !strings.Contains(err.Error(), "no such host (neither DNS nor /etc/hosts has the name)") {
		t.Error(err)
	}
}
