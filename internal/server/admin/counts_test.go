// SPDX-License-Identifier: Apache-2.0

package admin_test

import (
	"encoding/binary"
	"io"
	"net"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
	"paddock/jute"
	"paddock/proto"
)

// handshake asks for a session and does nothing else.
func handshake(t *testing.T, addr string, q proto.ConnectRequest) (net.Conn, proto.ConnectResponse) {
	t.Helper()
	nc, err := testnet.Dialer(t)(t.Context(), addr)
	must(t, err)
	t.Cleanup(func() { nc.Close() })
	nc.SetDeadline(time.Now().Add(servertest.Patience))
	body := jute.Marshal(&q)
	_, err = nc.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(body))), body...))
	must(t, err)
	var size [4]byte
	_, err = io.ReadFull(nc, size[:])
	must(t, err)
	frame := make([]byte, binary.BigEndian.Uint32(size[:]))
	_, err = io.ReadFull(nc, frame)
	must(t, err)
	var r proto.ConnectResponse
	must(t, jute.Unmarshal(frame, &r))
	return nc, r
}

// TestHandshakesCount: what Apache's server says of connections that have sent nothing but
// a handshake or a word, as seen with 3.9.5.
func TestHandshakesCount(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		addr := servertest.Start(t, servertest.Options{}).Addr()

		cons := func(when, want string) {
			t.Helper()
			// The end of a connection is noticed a little later.
			shape := regexp.MustCompile(`^(?:` + want + `)\n$`)
			for end := time.Now().Add(10 * time.Second); ; time.Sleep(time.Millisecond) {
				text := ask(t, addr, "cons")
				if shape.MatchString(text) {
					return
				}
				if time.Now().After(end) {
					t.Fatalf("%s: cons answers\n%s", when, text)
				}
			}
		}
		const word = ` /127\.0\.0\.1:\d+\[0\]\(queued=0,recved=1,sent=0\)\n`
		cons("no other connection", word)

		nc, opened := handshake(t, addr, proto.ConnectRequest{TimeOut: 30000})
		cons("a new session", ` /127\.0\.0\.1:\d+\[1\]\(queued=0,recved=1,sent=1,sid=0x[0-9a-f]+,lop=SESS,est=\d+,to=30000,lcxid=0x0,lzxid=0x1,lresp=\d+,llat=\d+,minlat=\d+,avglat=\d+,maxlat=\d+\)\n`+word)
		nc.Close()
		cons("its connection has ended", word)

		again, resumed := handshake(t, addr, proto.ConnectRequest{TimeOut: 30000, SessionID: opened.SessionID, Passwd: opened.Passwd})
		if resumed.SessionID != opened.SessionID {
			t.Fatalf("session %x goes on as %x", opened.SessionID, resumed.SessionID)
		}
		cons("a session taken up", ` /127\.0\.0\.1:\d+\[1\]\(queued=0,recved=1,sent=1,sid=0x[0-9a-f]+,lop=NA,est=\d+,to=30000,lcxid=0x0,lzxid=0x0,lresp=0,llat=0,minlat=0,avglat=0,maxlat=0\)\n`+word)
		again.Close()

		cons("that has ended too", word)

		// Every handshake counts, even a refused one. So does every answer except the current one.
		received, sent := packets(t, addr)
		if received != sent+1 {
			t.Errorf("%d are received and %d sent, though all was answered but the last", received, sent)
		}
		refused, _ := handshake(t, addr, proto.ConnectRequest{TimeOut: 30000, SessionID: opened.SessionID, Passwd: make([]byte, 16)})
		refused.Close()
		handshake(t, addr, proto.ConnectRequest{TimeOut: 30000})
		for asked := 1; ; asked++ {
			r, s := packets(t, addr)
			if r == received+asked+2 && s == sent+asked+2 {
				break
			}
			if asked == 1000 {
				t.Fatalf("with two handshakes and %d words %d received became %d, %d sent became %d", asked, received, r, sent, s)
			}
		}
	})
}

// packets are the numbers behind Received and Sent of srvr.
func packets(t *testing.T, addr string) (received, sent int) {
	t.Helper()
	for line := range strings.Lines(ask(t, addr, "srvr")) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), ": ")
		switch name {
		case "Received":
			received = number(t, value)
		case "Sent":
			sent = number(t, value)
		}
	}
	return received, sent
}

func number(t *testing.T, s string) int {
	t.Helper()
	n, err := strconv.Atoi(s)
	must(t, err)
	return n
}
