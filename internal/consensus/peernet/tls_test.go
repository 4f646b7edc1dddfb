// SPDX-License-Identifier: Apache-2.0

package peernet

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"log/slog"
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"paddock/internal/consensus/quorum"
	"paddock/internal/test/certtest"
	"paddock/internal/test/testnet"
	"paddock/internal/test/testutil"
)

// onlyTLS returns the settings of sslQuorum=true.
func onlyTLS(trusted *certtest.CA, own *certtest.Cert) TLS {
	return TLS{Required: true, Client: func(string) *tls.Config { return trusted.Client(own) },
		Server: &tls.Config{Certificates: []tls.Certificate{own.TLS()}, ClientCAs: trusted.Pool(), ClientAuth: tls.RequireAndVerifyClientCert}}
}

func newTLS(t *testing.T) TLS {
	ca := certtest.NewCA(t)
	return onlyTLS(ca, ca.Issue("peer"))
}

func newLogged() (*testutil.Log, *slog.Logger) {
	l := new(testutil.Log)
	return l, slog.New(slog.NewTextHandler(l, nil))
}

func TestWhatAPortAccepts(t *testing.T) {
	only := newTLS(t)
	both := TLS{Server: only.Server}
	for _, tc := range []struct {
		name          string
		dials, accept TLS
		refusal       string
	}{
		{"TLS to TLS", only, only, ""},
		{"TLS to both", only, both, ""},
		{"plain to both", TLS{}, both, ""},
		{"plain to TLS", TLS{}, only, "does not speak TLS"},
		{"TLS to plain", only, TLS{}, "speaks TLS"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			said, log := newLogged()
			leader := newLinkRig(t, func(o *LinkOptions) { o.TLS, o.Logger = tc.accept, log })
			learner := newLinkRig(t, func(o *LinkOptions) { o.TLS = tc.dials })
			learner.Send(learner.Dial(leader.listen(), patience), Item{Frame: Encode(&hello)})
			if tc.refusal != "" {
				said.Await(t, tc.refusal)
				if got := leader.snapshot(); len(got) > 0 {
					t.Error(got)
				}
				return
			}
			c := leader.link(leader.event("packets", 0).link).conn
			if _, bare := c.(*net.TCPConn); bare != (tc.dials.Client == nil) {
				t.Errorf("the link runs on a %T", c)
			}
		})
	}
}

// The errors of crypto/tls quote the peer's lists of protocols, versions and cipher suites.
func TestARefusalIsAShortLine(t *testing.T) {
	said, log := newLogged()
	secure := newTLS(t)
	secure.Server.NextProtos = []string{"other"}
	leader := newLinkRig(t, func(o *LinkOptions) { o.TLS, o.Logger = secure, log })
	leader.listen()
	client := secure.Client("")
	client.NextProtos = strings.Fields(strings.Repeat("unknown ", 2000))
	if _, err := tls.Dial("tcp", leader.Addrs()[0].String(), client); err == nil {
		t.Fatal("the handshake has succeeded")
	}
	said.Await(t, "unknown")
	if n := len(said.String()); n > 2000 {
		t.Errorf("the log has %d bytes", n)
	}
}

// A flood of refusals costs linesPerSecond lines, and a later line counts the rest.
func TestRefusalsAreLimited(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		said, log := newLogged()
		var limited logLimiter
		for range linesPerSecond + 5 {
			limited.warn(log, "refused")
		}
		time.Sleep(2 * time.Second)
		limited.warn(log, "refused")
		if len(said.Lines()) != linesPerSecond+1 || len(said.Lines("similar_lines_left_out=5")) != 1 {
			t.Errorf("the log is\n%s", said)
		}
	})
}

// The lower sid only sends its opening message, but still learns why it gets no connection.
func TestARejectedCertificateIsLoggedByItsOwner(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		ca, dir := certtest.NewCA(t), newDirectory()
		said, log := newLogged()
		newBallotRig(t, dir, 2, func(o *BallotOptions) { o.TLS = onlyTLS(ca, ca.Issue("two")) })
		one := newBallotRig(t, dir, 1, func(o *BallotOptions) { o.TLS, o.Logger = onlyTLS(ca, certtest.NewCA(t).Issue("one")), log })
		testutil.Await(t, "a log line", func() bool {
			one.Send(2, []byte("vote"))
			return len(said.Lines()) > 0
		})
		said.Await(t, "unknown certificate authority")
	})
}

// A pipe has no buffer, so it stands for a peer that has stopped reading.
func TestATLSLinkClosesWithoutBlocking(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		p := port{shared: Options{TLS: newTLS(t)}}
		near, far := net.Pipe()
		defer far.Close()
		go tls.Server(far, p.shared.TLS.Server).Handshake()
		c, err := p.handshake(t.Context(), near, "localhost", patience, func(*opening) error { return nil })
		if err != nil {
			t.Fatal(err)
		}
		began := time.Now()
		if err := c.Close(); err != nil || time.Since(began) > 0 {
			t.Errorf("Close took %v: %v", time.Since(began), err)
		}
	})
}

// stalls lists handshakes that a peer begins and never ends.
func stalls(t *testing.T) map[string]stall {
	return map[string]stall{
		"TLS":  {Options{Logger: quietLog(), TLS: newTLS(t)}, []byte{handshakeRecord, 3, 3, 0x3f, 0xff}},
		"SASL": {Options{Logger: quietLog(), SASL: digest("right", true)}, token(saslContinue, strings.Repeat("x", maxToken))[:16]},
	}
}

type stall struct {
	Options
	head []byte // announces a long message
}

// drip sends the message slowly, until the connection ends.
func (s stall) drip(t *testing.T, c net.Conn) {
	t.Helper()
	_, err := c.Write(s.head)
	for tick := time.Tick(5 * time.Millisecond); err == nil; <-tick {
		_, err = c.Write([]byte{0})
	}
	if errors.Is(err, os.ErrDeadlineExceeded) {
		t.Error("the connection stays open")
	}
}

func TestOneDeadlineCoversAHandshake(t *testing.T) {
	const limit = 100 * time.Millisecond
	for name, s := range stalls(t) {
		t.Run(name, func(t *testing.T) {
			testnet.Bubble(t, func(t *testing.T) {
				links := newLinkRig(t, func(o *LinkOptions) { o.Options, o.FirstPacket = s.Options, limit })
				s.drip(t, rawDial(t, links.listen()))
				ln, at := rawListen(t)
				id := links.Dial(at, 3*limit)
				s.drip(t, rawAccept(t, ln))
				if err := links.event("down", id).err; !errors.Is(err, os.ErrDeadlineExceeded) && !errors.Is(err, context.DeadlineExceeded) {
					t.Error(err)
				}

				dir := newDirectory()
				dir.set(1, at)
				two := newBallotRig(t, dir, 2, func(o *BallotOptions) { o.TLS, o.SASL, o.HandshakeTimeout = s.TLS, s.SASL, limit })
				two.Send(1, []byte("vote"))
				s.drip(t, rawAccept(t, ln))
				c := rawDial(t, own(two.Ballots))
				if s.TLS.Server == nil {
					c.Write(appendHello(nil, 3, []quorum.Addr{at.Addrs[0]}, false))
				}
				s.drip(t, c)
			})
		})
	}
}

func TestUnfinishedHandshakesAreBounded(t *testing.T) {
	for name, s := range stalls(t) {
		t.Run(name, func(t *testing.T) {
			noLeak(t)
			secure := func(o *LinkOptions) { o.Options, o.Strangers = s.Options, 4 }
			leader := newLinkRig(t, secure)
			at := leader.listen()
			var open []net.Conn
			for range 20 {
				c := rawDial(t, at)
				c.Write(s.head)
				open = append(open, c)
			}
			for _, c := range open[:16] {
				closed(t, c)
			}
			pair(t, leader, newLinkRig(t, secure), at)
		})
	}
}

func TestTLSBeginsWithinItsTimeout(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		only := newTLS(t)
		only.DetectWithin = 10 * time.Millisecond
		c := rawDial(t, newLinkRig(t, func(o *LinkOptions) { o.TLS = only }).listen())
		if _, err := c.Read(make([]byte, 1)); err != io.EOF {
			t.Errorf("a silent connection: %v", err)
		}
	})
}
