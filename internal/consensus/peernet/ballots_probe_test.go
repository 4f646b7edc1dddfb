// SPDX-License-Identifier: Apache-2.0

package peernet

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"syscall"
	"testing"

	"paddock/internal/consensus/quorum"
	"paddock/internal/test/testnet"
)

func TestProbeOfServersThatOfferNoTrial(t *testing.T) {
	for name, tt := range map[string]struct {
		token          Token
		blocked, leads bool
		want           error
	}{
		"an Apache follower":        {0, false, false, nil},
		"a blocked Apache follower": {0, true, false, ErrQuorumPort},
		"an Apache leader":          {0, true, true, nil},
		"an old follower":           {23, false, false, nil},
		"a blocked old follower":    {23, true, false, ErrQuorumPort},
	} {
		inBubble(t, name, func(t *testing.T) {
			dir := newDirectory()
			low, high := callerRig(t, dir, 1, "127.0.0.1", 11), callerRig(t, dir, 2, "127.0.0.1", tt.token)
			high.Send(1, []byte(fmt.Sprint(tt.token)))
			low.got(2, fmt.Sprint(tt.token))
			m := movedTo("127.0.0.1", dir.lookup(2)[0])
			m.Addrs[0].QuorumPort = testnet.Of(t).Port()
			if tt.blocked {
				firewall := testnet.Of(t).Host(9)
				firewall.SetCut(true)
				defer firewall.Close()
				if _, err := firewall.Listen(hostPort("127.0.0.1", m.Addrs[0].QuorumPort)); err != nil {
					t.Fatal(err)
				}
			}
			if err := low.Probe(t.Context(), m, tt.leads); !errors.Is(err, tt.want) {
				t.Errorf("got %v, want %v", err, tt.want)
			}
			if got := low.about(2); got != "[up]" {
				t.Errorf("the election connection: %s", got)
			}
		})
	}
}

// A change of members drops the election connections, and followers have no reason to reopen them.
func TestProbeKnowsATokenAfterReset(t *testing.T) {
	inBubble(t, "a stranger", func(t *testing.T) {
		dir, other := newDirectory(), newDirectory()
		low, high := callerRig(t, dir, 1, "127.0.0.1", 11), callerRig(t, dir, 2, "127.0.0.1", 23)
		callerRig(t, other, 2, "127.0.0.1", 25)
		high.Send(1, []byte("23"))
		low.got(2, "23")
		low.Reset(low.opt.Own)
		low.event("down", 2, 1)
		if err := low.Probe(t.Context(), other.lookup(2)[0], true); !errors.Is(err, errStranger) {
			t.Errorf("got %v", err)
		}
	})
}

func TestProbeRepeatsATimeoutOnce(t *testing.T) {
	for missed, want := range []error{nil, nil, os.ErrDeadlineExceeded} {
		inBubble(t, fmt.Sprint(missed, " missed"), func(t *testing.T) {
			dir := newDirectory()
			low, high := callerRig(t, dir, 1, "127.0.0.1", 11), callerRig(t, dir, 2, "127.0.0.1", 23)
			high.Send(1, []byte("23"))
			low.got(2, "23")
			addr, listen := freeAddr(t)
			busy, err := listen(hostPort(addr.Host, addr.ElectionPort))
			if err != nil {
				t.Fatal(err)
			}
			go func() {
				for n := 0; ; n++ {
					c, err := busy.Accept()
					if err != nil {
						return
					}
					defer c.Close()
					if n >= missed {
						c.Write(Identity{Sid: 2}.answer())
					}
				}
			}()
			m := quorum.Member{ID: 2, Addrs: []quorum.Addr{addr}}
			if err := low.Probe(t.Context(), m, true); !errors.Is(err, want) {
				t.Errorf("got %v, want %v", err, want)
			}
		})
	}
}

// resetting is a connection whose reads fail as after a reset.
type resetting struct{ net.Conn }

func (resetting) Read([]byte) (int, error) { return 0, syscall.ECONNRESET }

func TestOnlyARejectionInATrialIsASASLError(t *testing.T) {
	const closed = "the connection was closed"
	for name, tt := range map[string]struct {
		respond func(net.Conn)
		resets  bool
		want    string
	}{
		"it rejects": {respond: func(c net.Conn) { writeToken(c, saslFailure, nil) }, want: "SASL fails"},
		"it stalls":  {respond: func(net.Conn) {}, want: "connections to it time out"},
		"it stops":   {respond: func(c net.Conn) { c.Close() }, want: closed},
		"it resets":  {respond: func(net.Conn) {}, resets: true, want: closed},
	} {
		inBubble(t, name, func(t *testing.T) {
			r := newBallotRig(t, newDirectory(), 1, func(o *BallotOptions) { o.SASL = digest("right", true) })
			c, peer := net.Pipe()
			if tt.resets {
				c = resetting{c}
			}
			go func() {
				io.ReadFull(peer, make([]byte, 1))
				readToken(peer)
				tt.respond(peer)
			}()
			err := r.beginTrial(t.Context(), c, "")
			rejects := tt.want == "SASL fails"
			if Summary(err) != tt.want || IsSASLError(err) != rejects || IsSecurityError(err) != rejects {
				t.Errorf("got %v, want %q", err, tt.want)
			}
		})
	}
}

func TestTrialWithAPeerWithoutSASL(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		dir := newDirectory()
		r := newBallotRig(t, dir, 1, func(o *BallotOptions) { o.SASL = digest("right", true) })
		plain := newBallotRig(t, dir, 2, func(o *BallotOptions) {
			o.Token = 22
			o.Trial = func([]quorum.Addr) func() { return func() {} }
		})
		c, err := r.probePort(t.Context(), hostPorts(plain.opt.Own, electionPort), Identity{2, 22})
		if err != nil {
			t.Fatal(err)
		}
		if err := r.beginTrial(t.Context(), c, ""); !IsSASLError(err) {
			t.Errorf("got %v", err)
		}
	})
}
