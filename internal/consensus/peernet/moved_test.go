// SPDX-License-Identifier: Apache-2.0

package peernet

import (
	"context"
	"fmt"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"paddock/internal/consensus/quorum"
	"paddock/internal/sys/hostnames"
	"paddock/internal/test/testdns"
	"paddock/internal/test/testnet"
	"paddock/internal/test/testutil"
)

// failureTimeout is that of the failure detector on a fast network.
const failureTimeout = 700 * time.Millisecond

const leftHost = "127.0.0.99" // a server has left this address

// podAt returns server sid of the membership in dir. It runs at ip, whatever its line says. All its
// connections seem to the other side to come from 127.0.0.1, as behind the proxies of a mesh.
func podAt(t *testing.T, dir *directory, sid int64, ip string, token Token, change func(*BallotOptions)) *ballotRig {
	line := dir.lookup(sid)[0]
	r := newBallotRig(t, newDirectory(), sid, func(o *BallotOptions) {
		o.Own, o.Lookup, o.Token = line.Addrs, dir.lookup, token
		o.ListenOnAllIPs = true
		o.Listen = func(string) (net.Listener, error) { return testnet.Listen(t, hostPort(ip, line.Addrs[0].ElectionPort)) }
		o.Wrap = func(c net.Conn, _ bool) (net.Conn, error) { return placed{c, ip}, nil }
		o.Sign = func(body []byte, self Caller) []byte {
			return fmt.Appendf(nil, "%d %s %s", self.Token, self.Host, body)
		}
		o.CallerOf = func(body []byte) (c Caller) {
			fmt.Sscan(string(body), &c.Token, &c.Host)
			return c
		}
		if change != nil {
			change(o)
		}
	})
	addProxy(&r.shared)
	r.opt.Dial = r.shared.Dial
	return r
}

// placed is a connection of a host with this ip.
type placed struct {
	net.Conn
	ip string
}

func (p placed) LocalAddr() net.Addr { return &net.TCPAddr{IP: net.ParseIP(p.ip)} }

// addProxy makes every dial to leftHost succeed. Nothing ever answers on such a connection.
func addProxy(opt *Options) {
	dial := opt.Dial
	opt.Dial = func(ctx context.Context, addr string) (net.Conn, error) {
		if hostOf(addr) != leftHost {
			return dial(ctx, addr)
		}
		ours, proxy := net.Pipe()
		go io.Copy(io.Discard, proxy)
		return ours, nil
	}
}

// membersAt returns a membership whose servers 1, 2 and so on have these hosts.
func membersAt(hosts ...string) *directory {
	dir := newDirectory()
	for i, host := range hosts {
		sid := int64(i + 1)
		dir.set(sid, quorum.Member{ID: sid, Addrs: []quorum.Addr{{Host: host, QuorumPort: 3888, ElectionPort: 3888}}})
	}
	return dir
}

// messagesOf counts the messages with a token that r has got.
func (r *ballotRig) messagesOf(token Token) (n int) {
	for _, e := range r.snapshot() {
		if strings.HasPrefix(e.body, fmt.Sprint(token, " ")) {
			n++
		}
	}
	return n
}

// joins has a server send one vote, and fails unless that arrives within the failure detector's timeout.
// The member answers.
func joins(t *testing.T, caller, member *ballotRig) {
	t.Helper()
	before := member.messagesOf(caller.opt.Token)
	caller.Send(member.opt.Sid, []byte("vote"))
	time.Sleep(failureTimeout)
	if member.messagesOf(caller.opt.Token) == before {
		t.Fatalf("server %d has not heard the server with the token %d", member.opt.Sid, caller.opt.Token)
	}
	member.Send(caller.opt.Sid, []byte("answer"))
}

func TestMovedServerIsReachedThroughProxies(t *testing.T) {
	withSASL := func(o *BallotOptions) { o.SASL = digest("right", true) }
	for name, c := range map[string]struct {
		change     func(*BallotOptions)
		dialsFirst bool
	}{
		"no dial":                    {nil, false},
		"a connection to the proxy":  {nil, true},
		"a handshake with the proxy": {withSASL, true},
		"no dial, and a SASL login":  {withSASL, false},
	} {
		inBubble(t, name, func(t *testing.T) {
			dir := membersAt(leftHost, "127.0.0.2")
			high := podAt(t, dir, 2, "127.0.0.2", 22, c.change)
			if c.dialsFirst {
				high.Send(1, []byte("vote"))
				time.Sleep(time.Second)
			}
			joins(t, podAt(t, dir, 1, "127.0.0.11", 11, c.change), high)
		})
	}
}

func TestMovedLeaderIsReachedThroughProxies(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		leader := newLinkRig(t, func(o *LinkOptions) { o.Self = leaderID })
		learner := newLinkRig(t, func(o *LinkOptions) {
			o.Call = func(int64) Call { return Call{Host: "127.0.0.6", Named: "127.0.0.1", From: leaderID} }
		})
		addProxy(&learner.shared)
		began := time.Now()
		learner.Send(learner.Dial(movedTo(leftHost, leader.listen()), patience), Item{Frame: Encode(&hello)})
		leader.event("packets", 0)
		if took := time.Since(began); took > headStart {
			t.Errorf("the dial took %v", took)
		}
	})
}

func TestConnectionWithoutAnAnswerIsGivenUp(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		high := podAt(t, membersAt(leftHost, "127.0.0.2"), 2, "127.0.0.2", 22, nil)
		high.Send(1, []byte("vote"))
		time.Sleep(silentAfter + time.Second)
		if err := high.Trouble(1, time.Minute); high.Connected(1) || Summary(err) != string(errNoAnswer) {
			t.Errorf("connected: %t; %v", high.Connected(1), err)
		}
	})
}

func TestWhenAConnectedServerIsSilent(t *testing.T) {
	for name, c := range map[string]struct {
		token           Token
		quiet, electing time.Duration
		want            error
	}{
		"between two votes":               {22, 2 * time.Second, time.Hour, nil},
		"as the election begins":          {22, time.Hour, time.Second, nil},
		"paused":                          {22, 6 * time.Second, time.Hour, errSilent},
		"Apache's, between two votes":     {0, time.Minute, time.Hour, nil},
		"Apache's, paused before":         {0, 7 * time.Second, 6 * time.Second, errSilent},
		"Apache's, paused in an election": {0, 2 * time.Minute, time.Hour, errSilent},
	} {
		inBubble(t, name, func(t *testing.T) {
			low := podAt(t, membersAt("127.0.0.1", "127.0.0.2"), 1, "127.0.0.1", 11, nil)
			introduce(t, own(low.Ballots), 2, elsewhere).send(fmt.Sprint(c.token))
			time.Sleep(c.quiet)
			if got := low.Trouble(2, c.electing); got != c.want {
				t.Errorf("%v, want %v", got, c.want)
			}
		})
	}
}

// A slow name server tells of the move only after the dial to the last address has begun.
func TestDialFollowsAName(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		zone := new(testdns.Zone)
		zone.Set("zk1", silentHost)
		opt := Options{Names: new(hostnames.Cache)}
		opt.Names.SetSource(zone)
		useNetwork(t, &opt)
		go opt.Names.Keep(t.Context(), func() []string { return []string{"zk1"} })
		time.Sleep(time.Second)
		_, at := rawListen(t)
		zone.Set("zk1", "127.0.0.1")
		zone.SetDelay(headStart)
		began := time.Now()
		c, err := opt.dial(t.Context(), hostPort("zk1", at.Addrs[0].ElectionPort), patience)
		if err != nil || time.Since(began) > failureTimeout {
			t.Fatalf("%v after %v", err, time.Since(began))
		}
		c.Close()
	})
}

func TestLongWaitForTheOwnNameIsAnError(t *testing.T) {
	for wait, want := range map[time.Duration]int{5 * time.Second: 0, time.Minute: 1} {
		inBubble(t, wait.String(), func(t *testing.T) {
			said, log := newLogged()
			opt := BallotOptions{Sid: 1, Own: []quorum.Addr{{Host: "zk1", ElectionPort: 3888}}}
			opt.Logger = log
			opt.Listen = func(string) (net.Listener, error) { return nil, &net.DNSError{IsTimeout: true} }
			ctx, cancel := context.WithTimeout(t.Context(), wait)
			defer cancel()
			if _, err := OpenBallots(ctx, opt); err == nil || strings.Count(said.String(), "level=ERROR") != want {
				t.Errorf("%v, and want %d errors in:\n%s", err, want, said)
			}
		})
	}
}

// inBothOrders runs a test in which the member with two servers has the lower id, and one in which it has the higher.
// The line of server N has the address 127.0.0.N.
func inBothOrders(t *testing.T, name string, test func(t *testing.T, dir *directory, doubled, other int64)) {
	for doubled := int64(1); doubled <= 2; doubled++ {
		inBubble(t, fmt.Sprint(name, ", server ", doubled), func(t *testing.T) {
			test(t, membersAt("127.0.0.1", "127.0.0.2"), doubled, 3-doubled)
		})
	}
}

func hostOfLine(sid int64) string { return fmt.Sprint("127.0.0.", sid) }

func TestTwinDoesNotEvictAMember(t *testing.T) {
	for _, hasMoved := range []bool{false, true} {
		inBothOrders(t, fmt.Sprint("the member has moved: ", hasMoved), func(t *testing.T, dir *directory, doubled, other int64) {
			said, log := newLogged()
			judge := podAt(t, dir, other, hostOfLine(other), 50, func(o *BallotOptions) { o.Logger = log })
			at := hostOfLine(doubled)
			if hasMoved {
				at = "127.0.0.30"
			}
			member := podAt(t, dir, doubled, at, 60, nil)
			joins(t, member, judge)
			twin := podAt(t, dir, doubled, "127.0.0.40", 70, nil)
			for range 100 {
				twin.Send(other, []byte("vote"))
				time.Sleep(200 * time.Millisecond)
			}
			if judge.about(doubled) != "[up]" || judge.messagesOf(70) > 0 {
				t.Errorf("the connection went %s, and the twin was heard %d times", judge.about(doubled), judge.messagesOf(70))
			}
			if want := "member=" + at + " second=127.0.0.40"; strings.Count(said.String(), want) != 1 {
				t.Errorf("want %q once in:\n%s", want, said)
			}
			if twin.IsTwin(t.Context()) == hasMoved || member.IsTwin(t.Context()) {
				t.Error("the servers do not know which of them is at the configured address")
			}
			member.Close()
			testutil.Await(t, "the end of the connection", func() bool { return !judge.Connected(doubled) })
			joins(t, twin, judge)
		})
	}
}

func TestMemberTakesItsPlaceInTime(t *testing.T) {
	// vanish leaves the connection of a server open, as a loss of power does.
	vanish := func(r *ballotRig) { r.StopListening() }
	for name, c := range map[string]struct {
		firstAtLine, secondAtLine bool
		first                     func(*ballotRig)
		stale                     bool // the line leads to a proxy
	}{
		"after a loss of power":           {true, true, vanish, false},
		"after a move":                    {true, false, vanish, false},
		"after a move in a mesh":          {false, false, vanish, true},
		"from a twin that has come first": {false, true, func(*ballotRig) {}, false},
	} {
		inBothOrders(t, name, func(t *testing.T, dir *directory, doubled, other int64) {
			hosts := map[bool]string{true: hostOfLine(doubled), false: "127.0.0.30"}
			if c.stale {
				dir.set(doubled, movedTo(leftHost, dir.lookup(doubled)[0]))
			}
			judge := podAt(t, dir, other, hostOfLine(other), 50, nil)
			first := podAt(t, dir, doubled, hosts[c.firstAtLine], 60, nil)
			joins(t, first, judge)
			c.first(first)
			hosts[false] = "127.0.0.40"
			joins(t, podAt(t, dir, doubled, hosts[c.secondAtLine], 70, nil), judge)
		})
	}
}

// The caller is Apache's server, or a paddock whose token is late.
func TestCallerWithoutAToken(t *testing.T) {
	const elsewhere = "127.0.0.30"
	for name, c := range map[string]struct {
		holderAt, callsFrom string
		refused             bool
	}{
		"a clone":                       {hostOfLine(2), elsewhere, true},
		"the member itself":             {hostOfLine(2), "127.0.0.1", false},
		"the successor of another host": {"127.0.0.40", elsewhere, false},
	} {
		inBubble(t, name, func(t *testing.T) {
			dir := membersAt(hostOfLine(1), hostOfLine(2))
			judge := podAt(t, dir, 1, hostOfLine(1), 50, nil)
			joins(t, podAt(t, dir, 2, c.holderAt, 60, nil), judge)
			ours, theirs := net.Pipe()
			defer theirs.Close()
			call := newBallot(comesFrom{ours, c.callsFrom}, 9)
			if refused := judge.keepsPlace(t.Context(), 2, call); refused != c.refused {
				t.Errorf("refused: %t", refused)
			}
		})
	}
}

// comesFrom is a connection from this ip.
type comesFrom struct {
	net.Conn
	ip string
}

func (c comesFrom) RemoteAddr() net.Addr { return &net.TCPAddr{IP: net.ParseIP(c.ip)} }

func TestRequestOfAnEarlierPaddockHasNoAddress(t *testing.T) {
	for request, want := range map[string]Caller{
		"": {},
		"paddock\x00\x00\x00\x00\x00\x00\x00\x07":              {Token: 7},
		"paddock\x00\x00\x00\x00\x00\x00\x00\x07\x09192.0":     {Token: 7},
		"paddock\x00\x00\x00\x00\x00\x00\x00\x07\x03zk1":       {Token: 7},
		"paddock\x00\x00\x00\x00\x00\x00\x00\x07\x070.0.0.0":   {Token: 7},
		"paddock\x00\x00\x00\x00\x00\x00\x00\x07\x09192.0.2.1": {7, "192.0.2.1"},
	} {
		inBubble(t, fmt.Sprintf("%q", request), func(t *testing.T) {
			ours, theirs := net.Pipe()
			go func() {
				io.WriteString(theirs, request)
				theirs.Close()
			}()
			if got := readCaller(ours).checked(); got != want {
				t.Errorf("%v, want %v", got, want)
			}
		})
	}
}
