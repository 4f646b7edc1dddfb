// SPDX-License-Identifier: Apache-2.0

package server_test

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"paddock/internal/security/sasl"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
	"paddock/jute"
	"paddock/proto"
	"paddock/zk"
)

// authProbe is a session that sends single packets, and does not reconnect.
type authProbe struct{ net.Conn }

func newAuthProbe(t *testing.T, s *servertest.Server, timeout time.Duration) authProbe {
	t.Helper()
	p := authProbe{mustDial(t, s.Addr())}
	p.send(jute.Marshal(&proto.ConnectRequest{TimeOut: int32(timeout.Milliseconds()), Passwd: make([]byte, 16)}))
	p.frame(patience)
	return p
}

func (p authProbe) send(parts ...[]byte) {
	body := slices.Concat(parts...)
	p.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(body))), body...))
}

// frame returns the next frame without its length, or nil if none comes within the limit.
func (p authProbe) frame(limit time.Duration) []byte {
	p.SetDeadline(time.Now().Add(limit))
	f, err := readFrame(p)
	if err != nil {
		return nil
	}
	return f
}

func (p authProbe) request(op proto.OpCode, record jute.Record) {
	p.send(jute.Marshal(&proto.RequestHeader{Xid: 1, Type: op}), jute.Marshal(record))
}

// ask returns the code and the body of the reply, or ErrConnectionLoss.
func (p authProbe) ask(op proto.OpCode, record jute.Record) (proto.Code, []byte) {
	p.request(op, record)
	f := p.frame(patience)
	if f == nil {
		return proto.ErrConnectionLoss, nil
	}
	return proto.Code(binary.BigEndian.Uint32(f[12:])), f[16:]
}

func authFailures(s *servertest.Server) int64 { return s.Local().Pipe().Counts().AuthFailed.Load() }

// A connection has one attempt, even if it stays open.
func TestAfterAFailedExchange(t *testing.T) {
	const allow, enforce = "allowSaslFailedClients=true ", "enforce.auth.enabled=true enforce.auth.schemes="
	for _, row := range []struct {
		name, settings string
		failure, next  proto.Code
	}{
		{"default", "", proto.ErrAuthFailed, proto.ErrConnectionLoss},
		{"allowed", allow, proto.OK, proto.OK},
		{"required", allow + "sessionRequireClientSASLAuth=true", proto.ErrSessionClosedSASL, proto.ErrConnectionLoss},
		{"enforced", allow + enforce + "digest,sasl", proto.ErrSessionClosedSASL, proto.ErrConnectionLoss},
		{"another scheme enforced", allow + enforce + "digest", proto.OK, proto.ErrSessionClosedSASL},
	} {
		runInBubble(t, row.name, func(t *testing.T) {
			s := servertest.Start(t, saslOptions(t, "", "saslUser.bob=b "+row.settings))
			p := newAuthProbe(t, s, time.Minute)
			_, challenge := p.ask(proto.OpSASL, &proto.SASLToken{Token: []byte{}})
			try := func(password string) proto.Code {
				response, err := sasl.NewDigestClient(sasl.ClientService, "bob", password).Next(challenge[4:])
				if err != nil {
					t.Fatal(err)
				}
				code, _ := p.ask(proto.OpSASL, &proto.SASLToken{Token: response})
				return code
			}
			if got := try("guess"); got != row.failure {
				t.Errorf("the failure is %v, want %v", got, row.failure)
			}
			try("b")
			if got, ids := p.ask(proto.OpWhoAmI, &proto.Path{}); got != row.next || strings.Contains(string(ids), "bob") {
				t.Errorf("whoAmI: %v, %q; want %v and no user", got, ids, row.next)
			}
			count := authFailures(s)
			p.Close()
			if s.Kill(); count != 1 || len(s.Log.Lines("SASL authentication failed")) != 1 {
				t.Errorf("%d failures are counted; want one, and one log line", count)
			}
		})
	}
}

func TestFailedAuthenticationsSlowOnlyTheirAddress(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		s := servertest.Start(t, saslOptions(t, "",
			"saslUser.bob=b authFailureMaxDelay=3600000 minSessionTimeout=200 maxSessionTimeout=3600000"))
		established := mustLogin(t, s.Addr(), asUser("bob", "b"))
		// These clients wait only a quarter of their short timeout. The next ones wait for minutes.
		servertest.Await(t, "20 failures", func() bool {
			p := newAuthProbe(t, s, 200*time.Millisecond)
			defer p.Close()
			p.ask(proto.OpAuth, &proto.Auth{Scheme: "unknown"})
			return authFailures(s) >= 20
		})
		waiting := []authProbe{newAuthProbe(t, s, time.Hour), newAuthProbe(t, s, time.Hour)}
		waiting[0].request(proto.OpSASL, &proto.SASLToken{Token: []byte{}})
		waiting[1].request(proto.OpAuth, &proto.Auth{Scheme: "digest", Auth: []byte("a:b")})

		begun := time.Now()
		for _, c := range []*zk.Client{established, mustLogin(t, s.Addr())} {
			if _, err := c.Set(t.Context(), "/", nil, -1); err != nil {
				t.Error(err)
			}
		}
		elsewhere := testnet.Of(t).ClientAt(netip.MustParseAddr("127.0.0.2"))
		mustLogin(t, s.Addr(), asUser("bob", "b"), zk.WithSessionTimeout(time.Hour), zk.WithDialer(elsewhere.Dial))
		if took := time.Since(begun); took != 0 {
			t.Errorf("other clients waited %v", took)
		}
		for i, p := range waiting {
			if f := p.frame(30 * time.Second); f != nil {
				t.Errorf("client %d did not wait: %x", i, f)
			}
		}
		start := time.Now()
		if s.Kill(); time.Since(start) > time.Second {
			t.Error("the waiting clients delayed the server's end")
		}
		if lines := s.Log.Lines("authentication with scheme"); len(lines) != 1 {
			t.Errorf("%d log lines, want 1", len(lines))
		}
	})
}

func TestAuthFailureMaxDelay(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		for _, most := range []string{"0", "1"} {
			s := servertest.Start(t, saslOptions(t, "", "maxSessionTimeout=3600000 authFailureMaxDelay="+most))
			for i := range 20 {
				p := newAuthProbe(t, s, time.Hour)
				if code, _ := p.ask(proto.OpAuth, &proto.Auth{Scheme: "unknown"}); code != proto.ErrAuthFailed {
					t.Fatalf("at most %s ms, attempt %d: %v", most, i, code)
				}
				p.Close()
			}
		}
	})
}

func TestIdentitiesOfAConnectionAreBounded(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		s := servertest.Start(t, servertest.Options{})
		for length, granted := range map[int]int{4: 1023, 50_000: 2} { // the address is an identity too
			c := mustLogin(t, s.Addr())
			for i := range granted + 1 {
				err := c.AddAuth(t.Context(), "digest", fmt.Appendf(nil, "%0*d:x", length, i))
				if errors.Is(err, zk.ErrAuthFailed) != (i == granted) {
					t.Fatalf("name %d of %d bytes: %v", i+1, length, err)
				}
			}
		}
	})
}
