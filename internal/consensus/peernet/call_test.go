// SPDX-License-Identifier: Apache-2.0

package peernet

import (
	"context"
	"crypto/tls"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"paddock/internal/consensus/quorum"
	"paddock/internal/consensus/zab"
	"paddock/internal/security/sasl"
	"paddock/internal/test/certtest"
	"paddock/internal/test/testnet"
	"paddock/internal/test/testutil"
	"paddock/proto"
)

const (
	refusingHost = "127.0.0.9" // nothing listens there in a Bubble
	unknownHost  = "unknown.example"
)

// staleHosts are the ways in which a configured address fails.
var staleHosts = []string{refusingHost, silentHost, unknownHost}

func inBubble(t *testing.T, name string, test func(*testing.T)) {
	t.Run(name, func(t *testing.T) { testnet.Bubble(t, test) })
}

// forgetName has unknownHost fail to resolve. The port must not have dialled yet.
func forgetName(opt *Options) {
	dial := opt.Dial
	opt.Dial = func(ctx context.Context, addr string) (net.Conn, error) {
		if hostOf(addr) == unknownHost {
			return nil, &net.DNSError{Name: unknownHost, IsNotFound: true}
		}
		return dial(ctx, addr)
	}
}

// movedTo returns m with another host.
func movedTo(host string, m quorum.Member) quorum.Member {
	m.Addrs = slices.Clone(m.Addrs)
	m.Addrs[0].Host = host
	return m
}

// callerRig is a server whose messages are its token, and whose own line has host.
func callerRig(t *testing.T, dir *directory, sid int64, host string, token Token) *ballotRig {
	r := newBallotRig(t, dir, sid, func(o *BallotOptions) {
		port := o.Own[0].ElectionPort
		listen := o.Listen
		o.Listen = func(string) (net.Listener, error) { return listen(hostPort("127.0.0.1", port)) }
		o.Own[0].Host = host
		o.Token = token
		o.CallerOf = func(body []byte) Caller {
			n, _ := strconv.Atoi(string(body))
			return Caller{Token: Token(n)}
		}
	})
	forgetName(&r.shared)
	r.opt.Dial = r.shared.Dial
	return r
}

func TestDialBackToTheAddressOfTheCall(t *testing.T) {
	for _, host := range staleHosts {
		for _, dialsFirst := range []bool{false, true} {
			inBubble(t, fmt.Sprint(host, ", a dial is under way: ", dialsFirst), func(t *testing.T) {
				dir := newDirectory()
				low, high := callerRig(t, dir, 1, host, 11), callerRig(t, dir, 2, "127.0.0.1", 22)
				if dialsFirst {
					high.Send(1, []byte("22"))
					time.Sleep(time.Second)
				}
				began := time.Now()
				low.Send(2, []byte("11"))
				high.got(1, "11")
				if took := time.Since(began); took > headStart {
					t.Errorf("the dial back took %v", took)
				}
				if got, want := high.Call(1), (Call{Host: "127.0.0.1", From: Identity{1, 11}}); got != want {
					t.Errorf("the call is %v, want %v", got, want)
				}
				low.Close()
				high.event("down", 1, 1)
				if got := high.Call(1); got != (Call{}) {
					t.Errorf("the call %v outlasts its connection", got)
				}
			})
		}
	}
}

// The address of the call is a NAT, whose port leads to another server than the caller.
func TestDialBackLeavesOtherServersAlone(t *testing.T) {
	for name, there := range map[string]Identity{
		"another sid": {3, 11}, "the same sid in another ensemble": {1, 99}, "a server without a token": {1, 0}, "this server": {2, 22},
	} {
		inBubble(t, name, func(t *testing.T) {
			dir := newDirectory()
			high := callerRig(t, dir, 2, "127.0.0.1", 22)
			other := high
			if there.Sid != 2 {
				other = callerRig(t, newDirectory(), there.Sid, "127.0.0.1", there.Token)
				other.Send(2, []byte("a vote"))
			}
			stale := movedTo(refusingHost, own(other.Ballots))
			dir.set(1, stale)
			high.Send(1, []byte("22"))
			time.Sleep(time.Second)
			said, log := newLogged()
			other.shared.Logger = log
			writeCaller(introduce(t, own(high.Ballots), 1, stale.Addrs...), Caller{Token: 11})
			said.Await(t, "the peer expected a different")
			time.Sleep(time.Minute)
			if got := append(high.snapshot(), other.snapshot()...); len(got) > 0 {
				t.Errorf("the servers have seen %v", got)
			}
			if got := high.Call(1); got != (Call{}) {
				t.Errorf("the request %v outlasts its dial", got)
			}
		})
	}
}

// learnerOf returns a learner that has an open call of a server.
func learnerOf(t *testing.T, caller Identity, change func(*LinkOptions)) *linkRig {
	r := newLinkRig(t, func(o *LinkOptions) {
		o.Call = func(sid int64) Call {
			if sid != caller.Sid {
				return Call{}
			}
			return Call{Host: "127.0.0.1", From: caller}
		}
		if change != nil {
			change(o)
		}
	})
	forgetName(&r.shared)
	r.opt.Dial = r.shared.Dial
	return r
}

var leaderID = Identity{9, 99}

func TestLinkToTheAddressOfTheCall(t *testing.T) {
	dials := map[string]func(*linkRig, quorum.Member) zab.LinkID{
		"leader": func(r *linkRig, m quorum.Member) zab.LinkID { return r.Dial(m, patience) },
		"master": func(r *linkRig, m quorum.Member) zab.LinkID {
			port := m.Addrs[0].QuorumPort
			m.Addrs[0].QuorumPort = 1
			return r.DialMaster(m, port, patience)
		},
	}
	for role, dial := range dials {
		for _, host := range staleHosts {
			inBubble(t, role+" at "+host, func(t *testing.T) {
				leader := newLinkRig(t, func(o *LinkOptions) { o.Self = leaderID })
				learner := learnerOf(t, leaderID, nil)
				began := time.Now()
				learner.Send(dial(learner, movedTo(host, leader.listen())), Item{Frame: Encode(&hello)})
				if got := leader.event("packets", 0).packets; len(got) != 1 || got[0].Type != hello.Type {
					t.Errorf("the leader got %v", got)
				}
				if took := time.Since(began); took > headStart {
					t.Errorf("the dial took %v", took)
				}
			})
		}
	}
}

// A leader may open its port only after the first attempt.
func TestAddressOfTheCallIsTriedAgain(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		leader := newLinkRig(t, func(o *LinkOptions) { o.Self = leaderID })
		at := leader.listen()
		leader.StopListening()
		learner := learnerOf(t, leaderID, nil)
		link := learner.Dial(movedTo(silentHost, at), patience)
		time.Sleep(time.Second)
		if err := leader.Listen(at.Addrs); err != nil {
			t.Fatal(err)
		}
		learner.event("up", link)
	})
}

// The test plays the server at the address of the call. It gets the question and nothing else, once.
func TestServerThatDoesNotNameItselfIsNotUsed(t *testing.T) {
	for name, answer := range map[string]func(net.Conn){
		"it closes, as Apache's server does": func(c net.Conn) { c.(halfCloser).CloseWrite() },
		"it says nothing":                    func(net.Conn) {},
		"it echoes":                          func(c net.Conn) { c.Write(leaderID.question()) },
		"it has another sid":                 func(c net.Conn) { c.Write(Identity{8, 99}.answer()) },
	} {
		inBubble(t, name, func(t *testing.T) {
			ln, at := rawListen(t)
			learner := learnerOf(t, leaderID, nil)
			link := learner.Dial(movedTo(silentHost, at), 10*time.Second)
			learner.Send(link, Item{Frame: Encode(&hello)})
			c := rawAccept(t, ln)
			answer(c)
			if got, _ := io.ReadAll(c); string(got) != string(leaderID.question()) {
				t.Errorf("the server got %q", got)
			}
			learner.down(link, "did not identify itself")
			neverDialled(t, ln)
		})
	}
}

// neverDialled fails if a connection waits at ln.
func neverDialled(t *testing.T, ln net.Listener) {
	t.Helper()
	time.AfterFunc(time.Second, func() { ln.Close() })
	if c, err := ln.Accept(); err == nil {
		c.Close()
		t.Error("the address of the call was dialled")
	}
}

// Apache ZooKeeper sends no token.
func TestCallWithoutATokenIsNotDialled(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		ln, at := rawListen(t)
		learner := learnerOf(t, Identity{Sid: 9}, nil)
		learner.event("down", learner.Dial(movedTo(refusingHost, at), patience))
		neverDialled(t, ln)
	})
}

func TestConfiguredAddressComesFirst(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		ln, at := rawListen(t)
		leader := newLinkRig(t, func(o *LinkOptions) { o.Self = leaderID })
		at = movedTo("127.0.0.2", at)
		if err := leader.Listen(at.Addrs); err != nil {
			t.Fatal(err)
		}
		pair(t, leader, learnerOf(t, leaderID, nil), at)
		neverDialled(t, ln)
	})
}

func TestTLSAndSASLUseTheConfiguredName(t *testing.T) {
	for certified, refusal := range map[string]string{silentHost: "", "127.0.0.1": "certificate"} {
		today := time.Now()
		ca := certtest.NewCA(t)
		settings := onlyTLS(ca, ca.Issue("peer", certtest.Hosts(certified)))
		client := settings.Client
		settings.Client = func(host string) *tls.Config {
			config := client(host)
			config.ServerName = host
			return config
		}
		inBubble(t, certified, func(t *testing.T) {
			testutil.SkipTime(t, time.Until(today))
			services := newRecorder[string]()
			secure := func(o *LinkOptions) {
				o.Self = leaderID
				o.TLS = settings
				o.SASL = digest("right", true)
				login := o.SASL.Client
				o.SASL.Client = func(ctx context.Context, host string) sasl.Client {
					services.add(host)
					return login(ctx, host)
				}
			}
			leader, learner := newLinkRig(t, secure), learnerOf(t, leaderID, secure)
			at := movedTo(silentHost, leader.listen())
			if refusal != "" {
				learner.down(learner.Dial(at, time.Second), refusal)
				return
			}
			pair(t, leader, learner, at)
			if got := services.snapshot(); !slices.Equal(got, []string{silentHost}) {
				t.Errorf("SASL has named %q", got)
			}
		})
	}
}

// A server that knows no questions must find a whole message that it refuses, and not wait for more.
func TestQuestionIsRefusedByOlderReaders(t *testing.T) {
	question := leaderID.question()
	if _, _, err := readHello(strings.NewReader(string(question))); err == nil ||
		!strings.Contains(err.Error(), "unknown protocol version") {
		t.Errorf("as an opening message: %v", err)
	}
	packet := proto.Packet{Type: proto.PacketType(int32(binary.BigEndian.Uint32(question))), Zxid: 99, Data: []byte{7: 9}}
	if got := Encode(&packet); string(got) != string(question) {
		t.Errorf("the question is %x, and the packet %x", question, got)
	}
}
