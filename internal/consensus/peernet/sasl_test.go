// SPDX-License-Identifier: Apache-2.0

package peernet

import (
	"bytes"
	"context"
	"io"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"paddock/internal/security/sasl"
	"paddock/internal/test/testnet"
	"paddock/internal/test/testutil"
)

// digest returns settings that accept the password "right" and log in with password, if any.
func digest(password string, required bool) SASL {
	s := SASL{Required: required, Server: func(context.Context, func() []string) sasl.Server {
		return sasl.NewDigestServer(sasl.QuorumService, map[string]string{"peer": "right"})
	}}
	if password != "" {
		s.Client = func(context.Context, string) sasl.Client {
			return sasl.NewDigestClient(sasl.QuorumService, "peer", password)
		}
	}
	return s
}

// script is either side of a mechanism. It sends its tokens and is done after the last.
type script struct{ tokens, got [][]byte }

func (s *script) Start() ([]byte, error) { return s.Next(nil) }
func (s *script) Done() bool             { return len(s.tokens) == 0 }
func (s *script) Identity() string       { return "" }

func (s *script) Next(in []byte) (out []byte, err error) {
	out, s.tokens, s.got = s.tokens[0], s.tokens[1:], append(s.got, in)
	return out, nil
}

type duplex struct {
	io.Reader
	io.Writer
}

func token(status int32, text string) []byte {
	var b bytes.Buffer
	writeToken(&b, status, []byte(text))
	return b.Bytes()
}

// Given the tokens of Apache's servers, both sides write the bytes that those wrote.
func TestRecordedSASL(t *testing.T) {
	const head = 16
	for conn, dialer := range map[string]string{"E0": "initiator", "Q1": "learner"} {
		var up, down []byte
		var client, server script
		for _, m := range recording(t, "sasl-digest-md5.jsonl") {
			switch {
			case m.Conn != conn || m.Kind != "sasl":
			case strings.HasPrefix(m.Direction, dialer):
				up, client.tokens = append(up, m.bytes...), append(client.tokens, m.bytes[head:])
			default:
				down, server.tokens = append(down, m.bytes...), append(server.tokens, m.bytes[head:])
			}
		}
		responses, challenges := bytes.Join(client.tokens, nil), bytes.Join(server.tokens, nil)
		client.tokens = append(client.tokens, nil) // the answer to rspauth
		var sent bytes.Buffer
		if err := runClient(duplex{bytes.NewReader(down), &sent}, &client); err != nil || !bytes.Equal(sent.Bytes(), up) {
			t.Errorf("%s: the client sent %q, %v; want %q", conn, &sent, err, up)
		}
		sent.Reset()
		if err := runServer(duplex{bytes.NewReader(up), &sent}, &server); err != nil || !bytes.Equal(sent.Bytes(), down) {
			t.Errorf("%s: the server sent %q, %v; want %q", conn, &sent, err, down)
		}
		if !bytes.Equal(bytes.Join(client.got, nil), challenges) || !bytes.Equal(bytes.Join(server.got, nil), responses) {
			t.Errorf("%s: the mechanisms got %q and %q", conn, client.got, server.got)
		}
	}
}

func TestTheDialledServerMustProveItself(t *testing.T) {
	const challenge = `realm="zk-quorum-sasl-md5",nonce="abcd",charset=utf-8,algorithm=md5-sess`
	for name, answers := range map[string][]byte{
		"success at once":          token(saslSuccess, ""),
		"success with a challenge": token(saslSuccess, challenge),
		"no proof":                 append(token(saslContinue, challenge), token(saslSuccess, "")...),
		"a wrong proof":            append(token(saslContinue, challenge), token(saslSuccess, "rspauth="+strings.Repeat("0", 32))...),
		"a vote":                   ballotFrame(make([]byte, 40)),
	} {
		if runClient(duplex{bytes.NewReader(answers), io.Discard}, digest("right", true).Client(t.Context(), "")) == nil {
			t.Errorf("%s is accepted", name)
		}
	}
}

func TestSASLExchangeIsBounded(t *testing.T) {
	for want, input := range map[string][]byte{
		"within 6 messages":      bytes.Repeat(token(saslContinue, "x"), 100),
		"a token of 65537 bytes": token(saslContinue, strings.Repeat("x", 65537)),
	} {
		endless := func() *script { return &script{tokens: make([][]byte, 100)} }
		for _, err := range []error{
			runClient(duplex{bytes.NewReader(input), io.Discard}, endless()),
			runServer(duplex{bytes.NewReader(input), io.Discard}, endless()),
		} {
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("got %v, want %q", err, want)
			}
		}
	}
}

// CVE-2018-8012: any endpoint could join a quorum. Here a peer goes on although it has not
// authenticated. Nothing reaches the callbacks, and the server it poses as stays connected.
func TestNoMessageCountsBeforeSASL(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		dir := newDirectory()
		secure := func(o *BallotOptions) { o.SASL = digest("right", true) }
		one, two := newBallotRig(t, dir, 1, secure), newBallotRig(t, dir, 2, secure)
		two.Send(1, []byte("real"))
		one.got(2, "real")
		one.Send(2, []byte("real"))
		two.got(1, "real")
		leader := newLinkRig(t, func(o *LinkOptions) { o.SASL = digest("right", true) })
		at := leader.listen()
		for name, begin := range map[string]func(net.Conn){
			"no SASL":            func(net.Conn) {},
			"a claim of success": func(c net.Conn) { c.Write(token(saslSuccess, "")) },
			"a wrong password":   func(c net.Conn) { runClient(c, digest("wrong", true).Client(t.Context(), "")) },
		} {
			for _, c := range []net.Conn{introduce(t, own(one.Ballots), 2, own(two.Ballots).Addrs...), introduce(t, own(two.Ballots), 1, own(one.Ballots).Addrs...)} {
				begin(c)
				c.Write(ballotFrame([]byte("a vote that must not count")))
				closed(t, c)
			}
			c := rawDial(t, at)
			begin(c)
			c.Write(Encode(&hello))
			closed(t, c)
			if len(one.snapshot()) != 2 || len(two.snapshot()) != 2 || len(leader.snapshot()) != 0 {
				t.Fatalf("%s: %v, %v, %v", name, one.snapshot(), two.snapshot(), leader.snapshot())
			}
		}
	})
}

func TestOptionalSASL(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		one := newBallotRig(t, newDirectory(), 1, func(o *BallotOptions) { o.SASL, o.HandshakeTimeout = digest("", false), time.Second })
		failed := introduce(t, own(one.Ballots), 2, own(one.Ballots).Addrs...)
		if runClient(failed, digest("wrong", false).Client(t.Context(), "")) == nil {
			t.Error("a wrong password is reported as right")
		}
		failed.send("after a failure")
		one.got(2, "after a failure")

		silent := introduce(t, own(one.Ballots), 3, own(one.Ballots).Addrs...)
		one.event("up", 3, 1)
		silent.send("late")
		one.got(3, "late")
	})
}

func TestFailuresAreCountedLoggedOnceAndSlowed(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		said, log := newLogged()
		var failed atomic.Int64
		leader := newLinkRig(t, func(o *LinkOptions) {
			o.Logger, o.SASL, o.AuthFailed = log, digest("", true), func() { failed.Add(1) }
			o.SASL.MaxDelay = time.Second
		})
		at := leader.listen()
		for i := range int64(9) {
			runClient(rawDial(t, at), digest("wrong", true).Client(t.Context(), ""))
			testutil.Await(t, "the count", func() bool { return failed.Load() == i+1 })
		}
		began := time.Now()
		pair(t, leader, newLinkRig(t, func(o *LinkOptions) { o.SASL = digest("right", true) }), at)
		if took := time.Since(began); took < 160*time.Millisecond {
			t.Errorf("the attempt after 9 failures took %v", took)
		}
		said.Await(t, "SASL")
		if lines := said.Lines(); len(lines) != 1 {
			t.Errorf("logged %q", lines)
		}
		rawDial(t, at).Write(bytes.Repeat(token(saslContinue, ""), 2))
		said.Await(t, "without waiting")
	})
}

func FuzzReadToken(f *testing.F) {
	f.Add(token(saslSuccess, "rspauth=0"))
	f.Fuzz(func(t *testing.T, b []byte) {
		r := bytes.NewReader(b)
		status, text, err := readToken(r)
		if err != nil {
			return
		}
		var again bytes.Buffer
		writeToken(&again, status, text)
		if !bytes.Equal(again.Bytes(), b[:len(b)-r.Len()]) {
			t.Errorf("%x is written as %x", b, again.Bytes())
		}
	})
}
