// SPDX-License-Identifier: Apache-2.0

package zk

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"

	"paddock/internal/test/testutil"
	"paddock/proto"
)

// proof is an exchange that expects the token "proof" and answers with last.
type proof struct {
	last string
	done bool
}

func (p *proof) Start() ([]byte, error) { return nil, nil }
func (p *proof) Done() bool             { return p.done }

func (p *proof) Next(challenge []byte) ([]byte, error) {
	if p.done = string(challenge) == "proof"; !p.done {
		return nil, errors.New("wrong proof")
	}
	return []byte(p.last), nil
}

func proofMechanism(last string) Mechanism {
	return func(context.Context, string) (Exchange, error) { return &proof{last: last}, nil }
}

// token expects the token want and answers it.
func (fc *fakeConn) token(want string, code proto.Code, answer []byte) *fakeConn {
	fc.t.Helper()
	var got proto.SASLToken
	xid := fc.request(proto.OpSASL, &got)
	if got.Token == nil || string(got.Token) != want {
		fc.t.Errorf("token %#v, want %q", got.Token, want)
	}
	fc.reply(xid, 0, code, &proto.SASLToken{Token: answer})
	return fc
}

func (fc *fakeConn) prove() *fakeConn { return fc.token("", proto.OK, []byte("proof")) }

func (f *fake) openSASL(m Mechanism) (*Client, *fakeConn) {
	conns := make(chan *fakeConn, 1)
	go func() { conns <- f.accept().welcome().prove() }()
	c, err := Connect(f.t.Context(), "a", WithDialer(f.dial), WithSASL(m))
	if err != nil {
		f.t.Fatal(err)
	}
	f.t.Cleanup(c.Detach)
	return c, <-conns
}

func TestSASLComesFirstOnEveryConnection(t *testing.T) {
	testutil.VirtualTime(t, func(t *testing.T) {
		f := newFake(t)
		c, fc := f.openSASL(proofMechanism(""))
		fc.Close()
		synctest.Wait()
		deleted := later(func() error { return c.Delete(t.Context(), "/a", -1) })

		// Neither a broken nor a silent connection is a refusal.
		fc = f.accept().welcome()
		fc.request(proto.OpSASL, nil)
		fc.Close()
		f.accept().welcome().ended()

		fc = f.accept().welcome()
		if synctest.Wait(); c.State() != Disconnected || fc.hello.SessionID != fakeSession {
			t.Errorf("before SASL: state %v, session %#x", c.State(), fc.hello.SessionID)
		}
		fc.reply(fc.prove().request(proto.OpDelete, nil), 1, proto.OK, nil)
		wantErr(t, "delete", <-deleted, nil)

		fc.Close()
		f.accept().welcome().token("", ErrAuthFailed, nil)
		if <-c.Done(); c.State() != AuthFailed {
			t.Errorf("state %v after a refusal", c.State())
		}
	})
}

func TestSessionSurvivesAnErrorOfTheMechanism(t *testing.T) {
	testutil.VirtualTime(t, func(t *testing.T) {
		f, calls := newFake(t), 0
		c, fc := f.openSASL(func(context.Context, string) (Exchange, error) {
			if calls++; calls == 2 {
				return nil, errors.New("no KDC")
			}
			return new(proof), nil
		})
		fc.Close()
		f.accept().welcome().prove()
		if synctest.Wait(); c.State() != Connected || calls != 3 {
			t.Errorf("state %v after %d calls", c.State(), calls)
		}
	})
}

func TestSASLFails(t *testing.T) {
	for _, tt := range []struct {
		name   string
		server func(*fakeConn)
		final  bool
		text   string
	}{
		{"refused", func(fc *fakeConn) { fc.token("", ErrAuthFailed, nil) }, true, "refused"},
		{"refused and required", func(fc *fakeConn) { fc.token("", ErrSessionClosedSASL, nil) }, true, "refused"},
		{"last token refused", func(fc *fakeConn) { fc.prove().token("last", ErrAuthFailed, nil) }, true, "refused"},
		{"not offered", func(fc *fakeConn) { fc.token("", proto.OK, nil) }, true, "does not offer SASL"},
		{"false server", func(fc *fakeConn) { fc.token("", proto.OK, []byte("guess")) }, true, "wrong proof"},
		{"huge token", func(fc *fakeConn) { fc.token("", proto.OK, make([]byte, maxSASLReply)) }, false, "protocol error"},
		{"no body", func(fc *fakeConn) { fc.reply(fc.request(proto.OpSASL, nil), 0, proto.OK, nil) }, false, "protocol error"},
		{"other xid", func(fc *fakeConn) { fc.reply(fc.request(proto.OpSASL, nil)+1, 0, proto.OK, nil) }, false, "not its reply"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			testutil.VirtualTime(t, func(t *testing.T) {
				f := newFake(t)
				failed := later(func() error {
					_, err := Connect(t.Context(), "a", WithDialer(f.dial), WithSASL(proofMechanism("last")), WithConnectRounds(1))
					return err
				})
				tt.server(f.accept().welcome())
				if err := <-failed; err == nil || errors.Is(err, ErrAuthFailed) != tt.final || !strings.Contains(err.Error(), tt.text) {
					t.Errorf("error %v, want %q (final: %v)", err, tt.text, tt.final)
				}
			})
		})
	}
}
