// SPDX-License-Identifier: Apache-2.0

package words

import (
	"context"
	"fmt"
	"net"
	"os"
	"reflect"
	"strings"
	"testing"
	"time"

	"paddock/internal/sys/sock"
	"paddock/internal/test/testutil"
	"paddock/internal/test/wordstest"
)

const (
	paddock    = "Zookeeper version: 3.9.5-paddock-0.1.0, built on\nZxid: 0x7\nMode: follower\n"
	notServing = "This ZooKeeper instance is not currently serving requests\n"
	hangs      = "the server does not answer"
)

// answers are by word, or by address and word.
type answers map[string]string

// client needs the clock of synctest if a server hangs.
func (a answers) client(t *testing.T) Client {
	return Client{Timeout: time.Minute, Dial: wordstest.Dial(func(addr, word string) string {
		text, ok := a[addr+" "+word]
		if !ok {
			if text, ok = a[word]; !ok {
				t.Errorf("%s gets %s", addr, word)
			}
		}
		if text == hangs {
			<-t.Context().Done()
		}
		return text
	})}
}

func TestSrvrExplainsAReset(t *testing.T) {
	c := Client{Timeout: time.Minute}
	c.Dial = func(context.Context, string, string) (net.Conn, error) { return nil, sock.ErrReset }
	if _, err := c.Srvr(t.Context(), "a:1"); err != ErrNotServer {
		t.Errorf("got %v, want %v", err, ErrNotServer)
	}
}

func TestRefusals(t *testing.T) {
	for text, want := range map[string]error{
		"wchc is not executed because it is not in the whitelist.\n": ErrNotAllowed,
		notServing:                  ErrNotServing,
		"":                          ErrNoAnswer,
		"\n":                        nil,
		"0x1\n\t/" + notServing:     nil, // any client can choose a path
		"0x1\n\t/wchc" + notAllowed: nil,
	} {
		if _, err := (answers{"wchc": text}).client(t).Ask(t.Context(), "a:1", "wchc"); err != want {
			t.Errorf("%q: %v, want %v", text, err, want)
		}
	}
	usual := maxAnswer
	defer func() { maxAnswer = usual }()
	maxAnswer = 1 << 10
	endless := answers{"wchc": strings.Repeat("x", maxAnswer+1)}
	if _, err := endless.client(t).Ask(t.Context(), "a:1", "wchc"); fmt.Sprint(err) != "a:1: the response is too long" {
		t.Error(err)
	}
}

func TestSrvr(t *testing.T) {
	recorded, err := os.ReadFile("../doctor/testdata/leader.txt")
	if err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]Srvr{
		Pairs(string(recorded), "\n> ", "\n")["srvr"]: {Version: "3.9.5-293c895a8d966a3ecb92872be4a1daf87d725da2", Connections: 2, Mode: "leader", Zxid: 0x100000197, Znodes: 209, Received: 286, MaxProposal: 103},
		paddock:                        {Paddock: true, Version: "3.9.5-paddock-0.1.0", Mode: "follower", Zxid: 7},
		"HTTP/1.1 400 Bad Request\r\n": {},
		"Mode: leader\n":               {}, // a backup would take that for the zxid 0
		"Zxid: -1\nMode: leader\n":     {},
		"Zxid: 0x7\n":                  {},
		"":                             {},
	} {
		if got, err := (answers{"srvr": text}).client(t).Srvr(t.Context(), "a:1"); got != want || (err == ErrNotServer) != (want == Srvr{}) {
			t.Errorf("%q: %+v, %v", text, got, err)
		}
	}
}

func TestPathsBySession(t *testing.T) {
	want := map[string][]string{"0x1": {"/a", "/b c"}, "0x2": {"/a"}}
	for _, text := range []string{
		"0x1\n\t/a\n\t/b c\n0x2\n\t/a\n\n",
		"0x1\r\n\t/a\r\n\t/b c\r\n0x2\r\n\t/a\r\n\r\n", // Apache's server on Windows
		"Session Sets (1)/(2):\n\t0x1\nSessions with Ephemerals (2):\n0x1:\n\t/a\n\t/b c\n0x2:\n\t/a\n",
	} {
		if got := PathsBySession(text); !reflect.DeepEqual(got, want) {
			t.Errorf("%q: %q", text, got)
		}
	}
}

func TestStatus(t *testing.T) {
	for _, tt := range []struct {
		name    string
		answers answers
		want    Status
	}{
		{"ready", answers{"srvr": paddock, "redy": "ready\n", "lnge": "Server: 1\n"}, Status{Addr: "a:1", State: Ready, Mode: "follower", Zxid: "0x7"}},
		{"ready with a warning", answers{"srvr": paddock, "redy": "ready\n", "lnge": "Warning: full\n"}, Status{Addr: "a:1", State: Ready, Mode: "follower", Zxid: "0x7", Warning: "full"}},
		{"hears a second ensemble", answers{"srvr": paddock, "redy": "ready\n", "lnge": "Second ensemble: both\n"},
			Status{Addr: "a:1", State: NotReady, Mode: "follower", Zxid: "0x7", Reason: "a second ensemble serves beside it (split brain): both"}},
		{"serves and is not ready", answers{"srvr": paddock, "redy": "not ready: slow\n", "lnge": "Warning: full\n"},
			Status{Addr: "a:1", State: NotReady, Mode: "follower", Zxid: "0x7", Reason: "slow", Warning: "full"}},
		{"version without redy", answers{"srvr": paddock, "redy": "", "lnge": ""}, Status{Addr: "a:1", State: Ready, Mode: "follower", Zxid: "0x7"}},
		{"hangs between the words", answers{"srvr": paddock, "redy": hangs}, Status{Addr: "a:1", State: NotReady, Mode: "follower", Zxid: "0x7", Reason: "a:1: no response within 1m0s"}},
		{"Apache", answers{"srvr": "Zookeeper version: 3.9.5-293c\nZxid: 0x7\nMode: leader\n"}, Status{Addr: "a:1", State: Ready, Mode: "leader", Zxid: "0x7"}},
		{"read-only", answers{"srvr": "Zxid: 0x7\nMode: read-only\n"}, Status{Addr: "a:1", State: NotReady, Mode: "read-only", Zxid: "0x7", Reason: "it has no leader"}},
		{"Apache is looking", answers{"srvr": notServing, "redy": ""}, Status{Addr: "a:1", State: NotReady, Reason: "it is not serving requests"}},
		{"says why it does not serve", answers{"srvr": notServing, "redy": "not ready: replaced\n", "lnge": "Warning: full\n"},
			Status{Addr: "a:1", State: NotReady, Reason: "it is not serving requests: replaced", Warning: "full"}},
		{"other protocol", answers{"srvr": "HTTP/1.1 400 Bad Request\r\n"}, Status{Addr: "a:1", State: Down, Reason: ErrNotServer.Error()}},
		{"hangs", answers{"srvr": hangs}, Status{Addr: "a:1", State: Down, Reason: "a:1: no response within 1m0s (the server is stalled, or this is not its client port)"}},
	} {
		testutil.VirtualTime(t, func(t *testing.T) {
			if got := tt.answers.client(t).Status(t.Context(), []string{"a:1"}); got[0] != tt.want {
				t.Errorf("%s: got %+v, want %+v", tt.name, got, tt.want)
			}
		})
	}
}

func TestHandOver(t *testing.T) {
	const handed = "handed over: server 3 (zk3) leads epoch 12, writes were paused for 9.1ms"
	for _, tt := range []struct {
		name    string
		answers answers // a server that lacks one for hand must not get the word
		problem string
	}{
		{"follower first", answers{"a hand": "refused: not the leader\n", "b hand": handed + "\n"}, ""},
		{"first is not serving", answers{"a srvr": notServing, "a hand": notServing, "b hand": handed}, ""},
		{"leader serves no clients", answers{"a hand": "refused\n", "b srvr": notServing, "b hand": handed}, ""},
		{"first hangs", answers{"a srvr": hangs, "b hand": handed}, ""},
		{"fails", answers{"a hand": "failed: no quorum\n"}, "a: failed: no quorum"},
		{"answers late", answers{"a hand": hangs}, "a: no response within 1m0s; it may still transfer leadership"},
		{"nobody can", answers{"a srvr": "", "b hand": ""},
			"a: " + ErrNotServer.Error() + "\nb: no response: this is not paddock, or its version cannot transfer leadership"},
		{"not allowed", answers{"a hand": "refused\n", "b hand": "hand" + notAllowed + "\n"},
			"a: refused\nb: hand is not executed because it is not in the whitelist. " +
				"Append hand to 4lw.commands.whitelist in the server's zoo.cfg (* does not include it), " +
				"and restart the server"},
	} {
		testutil.VirtualTime(t, func(t *testing.T) {
			tt.answers["srvr"] = paddock
			got, err := tt.answers.client(t).HandOver(t.Context(), []string{"a", "b"})
			if tt.problem == "" && (err != nil || got != HandOver{"b", 3, 12, handed}) || tt.problem != "" && fmt.Sprint(err) != tt.problem {
				t.Errorf("%s: %+v, %v", tt.name, got, err)
			}
		})
	}
}
