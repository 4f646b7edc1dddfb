// SPDX-License-Identifier: Apache-2.0

package kerberos

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"sync"
	"testing"
	"testing/iotest"
	"time"

	"github.com/jcmturner/gokrb5/v8/iana/errorcode"
	"github.com/jcmturner/gokrb5/v8/messages"
	"github.com/jcmturner/gokrb5/v8/types"

	"paddock/internal/test/testport"
)

// text is a question, and an answer if it begins with "ok".
type text string

func (q text) Marshal() ([]byte, error) { return []byte(q), nil }

func (a *text) Unmarshal(b []byte) error {
	if *a = text(b); !strings.HasPrefix(string(b), "ok") {
		return errors.New("no answer")
	}
	return nil
}

func refusal(code int32) []byte {
	e := messages.NewKRBError(grantingService(realm), realm, code, "")
	return must(e.Marshal())
}

func framed(message []byte) []byte {
	return append(binary.BigEndian.AppendUint32(nil, uint32(len(message))), message...)
}

// A behaviour returns the bytes that a played KDC sends. It is silent for nil.
type behaviour func(request []byte) []byte

func says(b []byte) behaviour { return func([]byte) []byte { return b } }

// A stage plays KDCs on loopback, and records which were asked.
type stage struct {
	t     *testing.T
	mu    sync.Mutex
	asked []string
}

func (s *stage) record(name string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.asked) == 0 || s.asked[len(s.asked)-1] != name { // a datagram may be repeated
		s.asked = append(s.asked, name)
	}
}

func (s *stage) take() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	defer func() { s.asked = nil }()
	return strings.Join(s.asked, " ")
}

// play returns the address of a KDC. Its port is closed for a protocol without a behaviour.
func (s *stage) play(name string, udp, tcp behaviour) string {
	addr := fmt.Sprintf("127.0.0.1:%d", testport.Free(s.t))
	if udp != nil {
		c := must(net.ListenPacket("udp", addr))
		s.t.Cleanup(func() { c.Close() })
		go func() {
			b := make([]byte, maxDatagram)
			for n, peer, err := c.ReadFrom(b); err == nil; n, peer, err = c.ReadFrom(b) {
				s.record(name + "/udp")
				if reply := udp(b[:n]); reply != nil {
					c.WriteTo(reply, peer)
				}
			}
		}()
	}
	if tcp != nil {
		l := must(net.Listen("tcp", addr))
		s.t.Cleanup(func() { l.Close() })
		go func() {
			for c, err := l.Accept(); err == nil; c, err = l.Accept() {
				var size uint32
				binary.Read(c, binary.BigEndian, &size)
				request, _ := io.ReadAll(io.LimitReader(c, int64(size)))
				s.record(name + "/tcp")
				c.Write(tcp(request))
				io.Copy(io.Discard, c)
				c.Close()
			}
		}()
	}
	return addr
}

func kdcsAt(t *testing.T, defaults string, addrs ...string) *kdcs {
	conf := Config{File: file(t, "[libdefaults]\n"+defaults), Realm: realm, KDC: strings.Join(addrs, ":")}
	k := newKDCs(must(conf.load()))
	k.timeout = time.Minute
	return k
}

func TestPatience(t *testing.T) {
	for lines, want := range map[string]patience{
		"":                                     {5 * time.Second, 3},
		"kdc_timeout = 2500\nmax_retries = 1":  {2500 * time.Millisecond, 1},
		"kdc_timeout = 8S\nmax_retries = 2":    {8 * time.Second, 2},
		"kdc_timeout = 3":                      {time.Second, 3},
		"kdc_timeout = 30000\nmax_retries = 9": {10 * time.Second, 3},
		"kdc_timeout = -1\nmax_retries = x":    {5 * time.Second, 3},
	} {
		if got := newKDCs(must(Config{File: file(t, "[libdefaults]\n"+lines)}.load())).patience; got != want {
			t.Errorf("%q: got %v, want %v", lines, got, want)
		}
	}
}

// lossy loses every datagram, and ends a wait at once.
type lossy struct {
	net.Conn
	sent     int
	deadline time.Time
}

func (c *lossy) Write(b []byte) (int, error)       { c.sent++; return len(b), nil }
func (c *lossy) SetReadDeadline(t time.Time) error { c.deadline = t; return nil }

func (c *lossy) Read([]byte) (int, error) {
	if c.deadline.IsZero() {
		return 0, net.ErrClosed
	}
	return 0, os.ErrDeadlineExceeded
}

func TestDatagramsAreCounted(t *testing.T) {
	for sends := 1; sends <= maxSends; sends++ {
		var c lossy
		if _, err := overUDP(&c, nil, time.Hour, sends); err == nil || c.sent != sends {
			t.Errorf("sent %d, want %d: %v", c.sent, sends, err)
		}
	}
}

func TestWayToTheKDC(t *testing.T) {
	ok, long := []byte("ok"), []byte("ok"+strings.Repeat("x", 8000))
	udp, tcp := says(ok), says(framed(ok))
	const tcpFirst, tcpOnly = "udp_preference_limit = 2", "udp_preference_limit = 1"
	for name, row := range map[string]struct {
		defaults     string
		udp, tcp     behaviour // of the first KDC
		alone        bool      // there is no healthy second one
		first, later string    // who gets the first message, and each later one
		want         string
	}{
		"healthy":           {"", udp, tcp, false, "a/udp", "a/udp", ""},
		"long question":     {tcpFirst, udp, tcp, false, "a/tcp", "a/tcp", ""},
		"long datagram":     {"", says(long), tcp, false, "a/udp", "a/udp", ""},
		"down":              {tcpFirst, nil, nil, false, "b/tcp", "b/tcp", ""},
		"UDP after TCP":     {tcpFirst, udp, nil, true, "a/udp", "a/udp", ""},
		"TCP after UDP":     {"", says([]byte("junk")), tcp, true, "a/udp a/tcp", "a/tcp", ""},
		"UDP is off":        {tcpOnly, udp, nil, true, "", "", "no KDC of " + realm + " responds: 127.0.0.1:"},
		"too big for UDP":   {"", says(refusal(errorcode.KRB_ERR_RESPONSE_TOO_BIG)), tcp, false, "a/udp a/tcp", "a/udp a/tcp", ""},
		"unavailable":       {"", says(refusal(errorcode.KDC_ERR_SVC_UNAVAILABLE)), tcp, false, "a/udp b/udp", "b/udp", ""},
		"refusal":           {"", says(refusal(errorcode.KDC_ERR_C_PRINCIPAL_UNKNOWN)), tcp, false, "a/udp", "a/udp", "C_PRINCIPAL_UNKNOWN"},
		"another protocol":  {tcpOnly, nil, says([]byte("HTTP/1.1 400")), false, "a/tcp b/tcp", "b/tcp", ""},
		"empty answer":      {tcpOnly, nil, says(framed(nil)), false, "a/tcp b/tcp", "b/tcp", ""},
		"declares too much": {tcpOnly, nil, says([]byte{0xff, 0xff, 0xff, 0xff}), true, "a/tcp", "a/tcp", "declares 4294967295 bytes"},
	} {
		t.Run(name, func(t *testing.T) {
			s := &stage{t: t}
			addrs := []string{s.play("a", row.udp, row.tcp)}
			if !row.alone {
				addrs = append(addrs, s.play("b", udp, tcp))
			}
			k := kdcsAt(t, row.defaults, addrs...)
			for i := range 20 {
				var got text
				wantError(t, k.ask(t.Context(), realm, text("question"), &got), row.want)
				if name == "long datagram" && len(got) != len(long) {
					t.Errorf("got %d bytes of %d", len(got), len(long))
				}
				if asked, want := s.take(), []string{row.first, row.later}[min(i, 1)]; asked != want {
					t.Fatalf("message %d went to %q, want %q", i, asked, want)
				}
			}
		})
	}
}

func TestFailedKDCGetsItsPlaceBack(t *testing.T) {
	k := kdcsAt(t, "udp_preference_limit = 1", "a", "b", "c")
	k.failed[route{"tcp", "a:88"}] = time.Now().Add(-avoidFor - time.Second)
	k.failed[route{"tcp", "b:88"}] = time.Now()
	if got := fmt.Sprint(must(k.routes(t.Context(), realm, 100))); got != "[{tcp a:88} {tcp c:88} {tcp b:88}]" {
		t.Errorf("got %s", got)
	}
}

func TestLostDatagramIsRepeated(t *testing.T) {
	count := 0
	c := must(net.Dial("udp", (&stage{t: t}).play("a", func([]byte) []byte {
		if count++; count < 3 {
			return nil
		}
		return []byte("ok")
	}, nil)))
	defer c.Close()
	defer time.AfterFunc(time.Minute, func() { c.Close() }).Stop()
	if got, err := overUDP(c, []byte("question"), time.Millisecond, maxSends); string(got) != "ok" {
		t.Errorf("got %q, %v", got, err)
	}
}

func TestWaitForKDCsIsBounded(t *testing.T) {
	s := &stage{t: t}
	var addrs []string
	for range maxTimeouts {
		addrs = append(addrs, s.play("a", says(nil), says([]byte{0, 0, 0, 9, 'o', 'k'}))) // silent, and half an answer
	}
	for _, defaults := range []string{"", "udp_preference_limit = 2"} {
		k := kdcsAt(t, defaults, addrs...)
		k.timeout = 20 * time.Millisecond
		wantError(t, k.ask(t.Context(), realm, text("question"), new(text)), "no KDC of "+realm+" responds: "+addrs[0])
		if n := len(k.failed); n > maxTimeouts+1 {
			t.Errorf("%d routes were tried", n)
		}
	}
}

func TestCloseInterruptsAnExchange(t *testing.T) {
	asked := make(chan bool)
	k := kdcsAt(t, "udp_preference_limit = 1", (&stage{t: t}).play("a", nil, func([]byte) []byte { close(asked); return nil }))
	k.timeout = time.Hour
	ctx, cancel := context.WithCancel(t.Context())
	go func() { <-asked; cancel() }()
	wantError(t, k.ask(ctx, realm, text("question"), new(text)), "no response")
}

func TestKDCsInDNS(t *testing.T) {
	k := kdcsAt(t, "", "listed")
	k.lookupSRV = func(_ context.Context, service, network, name string) (string, []*net.SRV, error) {
		records := map[string][]*net.SRV{
			"kerberos udp B.TEST": {{Target: "one.b.test.", Port: 88}, {Target: "two.b.test.", Port: 750}},
			"kerberos tcp B.TEST": {{Target: "one.b.test.", Port: 89}},
			"kerberos tcp C.TEST": {{Target: "."}},
		}
		return "", records[service+" "+network+" "+name], nil
	}
	for name, want := range map[string]string{
		realm: "[{udp listed:88} {tcp listed:88}]", "B.TEST": "[{udp one.b.test:88} {udp two.b.test:750} {tcp one.b.test:89}]",
	} {
		if got := fmt.Sprint(must(k.routes(t.Context(), name, 100))); got != want {
			t.Errorf("%s: got %s, want %s", name, got, want)
		}
	}
	_, err := k.routes(t.Context(), "C.TEST", 100)
	wantError(t, err, "(no SRV records found in DNS): add a line kdc")
	k.conf.LibDefaults.DNSLookupKDC = false
	_, err = k.routes(t.Context(), "B.TEST", 100)
	wantError(t, err, "dns_lookup_kdc is false")
}

// FuzzAnswer sends bytes by TCP, one at a time, to all that reads an answer of a KDC.
func FuzzAnswer(f *testing.F) {
	keys, name := newKeytab("alice", aes[0]), types.NewPrincipalName(1, "alice")
	i, _ := newIssuer(f)
	reply := messages.ASRep{KDCRepFields: messages.KDCRepFields{PVNO: 5, MsgType: 11, CRealm: realm, CName: name,
		Ticket: i.issue().sealed, EncPart: types.EncryptedData{EType: aes[0], Cipher: make([]byte, 40)}}}
	f.Add(framed(must(reply.Marshal())))
	f.Add(framed(refusal(errorcode.KDC_ERR_PREAUTH_REQUIRED)))
	k := newKDCs(must(offline(f).load()))
	request := must(messages.NewASReqForTGT(realm, k.conf, name))
	f.Fuzz(func(t *testing.T, stream []byte) {
		data, err := overTCP(struct {
			io.Reader
			io.Writer
		}{iotest.OneByteReader(bytes.NewReader(stream)), io.Discard}, nil)
		if whole := len(stream) >= 4 && int64(binary.BigEndian.Uint32(stream)) <= int64(min(len(stream)-4, maxAnswer)); whole != (err == nil) {
			t.Fatalf("the answer is whole: %v, but the error is %v", whole, err)
		}
		if err != nil {
			return
		}
		if !bytes.HasPrefix(stream, framed(data)) {
			t.Errorf("read %x from %x", data, stream)
		}
		wantedTypes(data)
		decodeAnswer(data, new(messages.TGSRep))
		if reply := new(messages.ASRep); decodeAnswer(data, reply) == nil && guarded(func() error { return k.open(reply, request, keys) }) == nil {
			t.Error("an answer made without the key was accepted")
		}
	})
}
