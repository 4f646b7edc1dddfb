// SPDX-License-Identifier: Apache-2.0

// The race detector needs cgo, whose resolver has one channel for all bubbles. Releases use Go's resolver too.
//go:debug netdns=go

package server_test

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"paddock/internal/cli/output"
	"paddock/internal/ops/probe/members"
	"paddock/internal/ops/probe/words"
	"paddock/internal/server/ensemble"
	"paddock/internal/sys/vfs"
	"paddock/internal/test/certtest"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
	"paddock/zk"
)

// A restartRig is a cluster under the check that precedes each step of a rolling restart.
type restartRig struct {
	*cluster
	t      *testing.T
	given  []string // further addresses for the check
	hidden bool     // the check does not get the address of server 1
	ca     *certtest.CA
	disks  []*vfs.Faulty
}

func newRestartRig(t *testing.T, roles, extra string) *restartRig {
	g := &restartRig{cluster: newCluster(t, roles, "4lw.commands.whitelist=srvr\npreAllocSize=16\n"+extra), t: t}
	for _, s := range g.Servers {
		disk := &vfs.Faulty{FS: vfs.NewMem()}
		s.Hooks.FS, g.disks = disk, append(g.disks, disk)
	}
	return g
}

func (g *restartRig) up() {
	g.Start()
	g.create(g.connect(g.Leader()), "/first")
}

func (g *restartRig) check() (v members.Verdict, text string) {
	c := words.Client{Timeout: 3 * time.Second, Dial: testnet.NetDial(g.t)}
	addrs := strings.Split(g.Addr(), ",")
	if g.hidden {
		addrs = addrs[1:]
	}
	v = members.Check(g.t.Context(), c, append(addrs, g.given...))
	var out strings.Builder
	g.must(output.Status(&out, v.Rows, false))
	return v, out.String() + v.Summary
}

func (g *restartRig) awaitPass() {
	g.t.Helper()
	for range 120 {
		if v, _ := g.check(); v.Safe {
			return
		}
		time.Sleep(500 * time.Millisecond)
	}
	_, text := g.check()
	g.t.Fatalf("the check fails:\n%s", text)
}

// roll acts on the check. It restarts each member in turn, writes meanwhile, and expects every write on every member.
func (g *restartRig) roll() {
	paths := []string{"/first"}
	for _, s := range g.Servers {
		g.Stop(s.ID)
		paths = append(paths, fmt.Sprint("/without-", s.ID))
		g.create(g.connect(g.Leader()), paths[len(paths)-1])
		g.Start(s.ID)
		g.awaitPass()
	}
	for _, s := range g.Servers {
		g.has(s.ID, paths...)
	}
}

// upWithTLS is up with quorum TLS. The members reload their stores.
func (g *restartRig) upWithTLS(options ...certtest.Option) {
	g.ca = certtest.NewCA(g.t)
	g.Extra += tlsRequired + "sslQuorumReloadCertFiles=true\n"
	for _, s := range g.Servers {
		for _, key := range []string{"ssl.quorum.keyStore.location", "ssl.quorum.trustStore.location"} {
			s.Settings[key] = fmt.Sprintf("%s/%s-%d.pem", g.Dir, key, s.ID)
		}
		g.install(s.ID, g.ca.Issue("peer", options...), g.ca)
	}
	g.up()
}

func (g *restartRig) install(sid int, own *certtest.Cert, trusted ...*certtest.CA) {
	var trust []byte
	for _, ca := range trusted {
		pem, err := os.ReadFile(ca.TrustStore(certtest.PEM))
		g.must(err)
		trust = append(trust, pem...)
	}
	settings := g.Server(sid).Settings
	g.must(os.WriteFile(settings["ssl.quorum.trustStore.location"], trust, 0o600))
	g.must(os.Rename(own.KeyStore(certtest.PEM), settings["ssl.quorum.keyStore.location"]))
	time.Sleep(3 * time.Second) // for the reload
}

func (g *restartRig) expire() {
	g.upWithTLS(certtest.Expires(time.Now().Add(time.Minute)))
	time.Sleep(100 * time.Second)
}

func (g *restartRig) giveOneFollowerAnotherCA() {
	g.upWithTLS()
	other := certtest.NewCA(g.t)
	g.install(g.Leader()%3+1, other.Issue("peer"), other)
}

// upWithLine is up, but server 1 has line in place of that of server 3.
func (g *restartRig) upWithLine(line string) {
	current := slices.Clone(g.Members)
	g.Members[2] = line
	g.Start(1)
	g.Members = current
	g.Start(2)
	g.Leader()
	g.Start(3)
	g.Leader()
}

// upWithLogins is up with server 3 as the leader. Each server accepts its list of SASL users, and logs in as the first.
func (g *restartRig) upWithLogins(lists ...string) {
	for i, list := range lists {
		users, accepted := strings.Fields(list), ""
		for _, user := range users {
			accepted += fmt.Sprintf(` user_%s="secret"`, user)
		}
		const jaas = `QuorumServer { %[1]s %[2]s; }; QuorumLearner { %[1]s username=%[3]q password="secret"; };`
		line := peerJAAS(g.t, fmt.Sprintf(jaas,
			"org.apache.zookeeper.server.auth.DigestLoginModule required", accepted, users[0]))
		key, file, _ := strings.Cut(strings.TrimSpace(line), "=")
		g.Servers[i].Settings[key] = file
	}
	g.Start(1, 3)
	g.create(g.connect(g.Leader()), "/first")
	g.Start(2)
	if leader := g.Leader(); leader != 3 {
		g.t.Fatalf("server %d leads", leader)
	}
}

// withQuorumPort returns a server line with another quorum port.
func withQuorumPort(line, port string) string {
	fields := strings.Split(line, ":")
	fields[1] = port
	return strings.Join(fields, ":")
}

// upWithTakenPort is up, and then has host listen on a follower's quorum port.
func (g *restartRig) upWithTakenPort(host *testnet.Host) net.Listener {
	g.up()
	ln, err := host.Listen("127.0.0.1:" + strings.Split(g.Members[g.Leader()%3], ":")[1])
	g.must(err)
	g.t.Cleanup(func() { ln.Close() })
	return ln
}

func (g *restartRig) takeQuorumPort() { g.upWithTakenPort(testnet.Of(g.t).Host(9)) }

func (g *restartRig) giveQuorumPortToAStranger() {
	ln := g.upWithTakenPort(testnet.Of(g.t).Host(9))
	go func() {
		for c, err := ln.Accept(); err == nil; c, err = ln.Accept() {
			io.WriteString(c, "HTTP/1.1 400 Bad Request\r\n\r\n")
			c.Close()
		}
	}()
}

func (g *restartRig) blockQuorumPort() {
	firewall := testnet.Of(g.t).Host(9)
	firewall.SetCut(true)
	g.upWithTakenPort(firewall)
}

// startOther starts an unrelated ensemble with the same IDs.
func (g *restartRig) startOther() *restartRig {
	other := newRestartRig(g.t, "ppp", "")
	other.up()
	return other
}

func TestTheRestartCheckKeepsItsPromise(t *testing.T) {
	up := (*restartRig).up
	for _, tt := range []struct {
		name, roles, extra string
		arrange            func(*restartRig)
		passes             bool
		names              string // a pattern for the output
	}{
		{"three voters", "ppp", "", up, true, "can lose 1"},
		{"four voters", "pppp", "", up, true, "can lose 1"},
		{"five voters", "ppppp", "", up, true, "can lose 2"},
		{"an observer", "pppo", "", up, true, "3 of 3 voters"},
		{"all words", "ppp", "4lw.commands.whitelist=*", up, true, "can lose 1"},
		{"three groups", "ppppp", "group.1=1:2\ngroup.2=3\ngroup.3=4:5", up, true, "can lose 1"},
		{"quorum TLS", "ppp", "", func(g *restartRig) { g.upWithTLS() }, true, "can lose 1"},
		{"a SASL user that all accept", "ppp", saslRequired, func(g *restartRig) {
			g.upWithLogins("new old", "old new", "old new")
		}, true, "can lose 1"},
		{"optional SASL that one voter uses", "ppp", saslEnabled, func(g *restartRig) {
			g.Server(2).Settings["quorum.auth.learnerRequireSasl"] = "true"
			g.upWithLogins("old", "old", "old")
		}, true, "can lose 1"},
		{"small disks", "ppp", "", func(g *restartRig) {
			g.up()
			for _, disk := range g.disks {
				disk.SetRoom(4 << 20)
			}
		}, true, "can lose 1"},
		{"NAT", "ppp", "", func(g *restartRig) {
			own, published := linesBehindNAT(g.t, g.Members)
			for i := range own {
				g.Members = slices.Clone(published)
				g.Members[i] = own[i]
				g.Start(i + 1)
			}
			g.create(g.connect(g.Leader()), "/first")
		}, true, "can lose 1"},
		{"one quorum port for all", "ppp", "", func(g *restartRig) {
			for i, line := range g.Members {
				g.Members[i] = withQuorumPort(line, strings.Split(g.Members[0], ":")[1])
			}
			g.up()
		}, true, "can lose 1"},
		{"a voter that has just returned", "ppp", "", func(g *restartRig) {
			g.up()
			leader := g.Leader()
			follower := leader%3 + 1
			g.Stop(follower)
			if got := g.ask(leader, "link"); !strings.HasPrefix(got, "unreachable: ") {
				g.t.Errorf("link: %s", got)
			}
			g.Start(follower)
			for g.Server(follower).Local().Admin().Ready() != nil {
				time.Sleep(time.Millisecond)
			}
		}, true, "can lose 1"},
		{"two names of one member", "ppp", "", func(g *restartRig) {
			g.up()
			g.given = []string{strings.Replace(g.Addr(1), "127.0.0.1", "localhost", 1)}
		}, true, "can lose 1"},
		{"a CA that was replaced in steps", "ppp", "", func(g *restartRig) {
			g.upWithTLS()
			next := certtest.NewCA(g.t)
			for _, step := range [][]*certtest.CA{{g.ca, next}, {next, g.ca}, {next}} {
				for _, s := range g.Servers {
					g.install(s.ID, step[0].Issue("peer"), step...)
					g.awaitPass()
				}
			}
		}, true, "can lose 1"},
		{"different acl.subtrees", "ppp", "4lw.commands.whitelist=conf", func(g *restartRig) {
			g.Server(1).Settings["acl.subtrees"] = "/app"
			g.up()
		}, true, "lacks the acl.subtrees"},
		{"one voter", "po", "standaloneEnabled=false", func(g *restartRig) {
			g.up()
			time.Sleep(time.Minute) // an idle observer does not lag
		}, true, "leader .* can lose 0"},
		{"two voters", "pp", "", up, true, "leader .* can lose 0"},

		{"an essential voter", "ppp", "group.1=1:2:3\nweight.2=3", up, false, "can lose 0"},
		{"a stopped voter", "ppp", "", func(g *restartRig) { g.up(); g.Stop(1); g.Leader() }, false, " down "},
		{"a stopped observer", "pppo", "", func(g *restartRig) { g.up(); g.Stop(4) }, false, " down "},
		{"a partitioned voter", "ppp", "", func(g *restartRig) {
			g.up()
			testnet.Of(g.t).Partition(g.Leader()%3 + 1)
			time.Sleep(5 * time.Second)
		}, false, "not-ready"},
		{"a full disk", "ppp", "", func(g *restartRig) { g.up(); g.disks[0].SetRoom(100 << 10) }, false, "disk .* is full"},
		{"expired certificates", "ppp", "", (*restartRig).expire, false, "will refuse its quorum certificate"},
		{"certificates for other hosts", "ppp", "", func(g *restartRig) {
			g.upWithTLS()
			g.install(1, g.ca.Issue("web", certtest.Hosts("192.0.2.1")), g.ca)
		}, false, "will refuse its quorum certificate"},
		{"another CA", "ppp", "", (*restartRig).giveOneFollowerAnotherCA, false, `cannot open .* \(TLS fails\).*certificates`},
		{"an old address", "ppp", "", func(g *restartRig) {
			g.upWithLine(strings.Replace(g.Members[2], "127.0.0.1", "127.0.0.9", 1))
		}, false, `cannot open a new connection to server 3 \(it refuses.*Check its server list`},
		{"an old address that another ensemble has", "ppp", "", func(g *restartRig) {
			g.upWithLine(g.startOther().Members[2])
		}, false, `to server 3 \(a different server responds`},
		{"a wrong quorum port", "ppp", "", func(g *restartRig) {
			g.upWithLine(withQuorumPort(g.Members[2], fmt.Sprint(freePort(g.t))))
		}, false, `the quorum port of server 3 \(it refuses`},
		{"a blocked quorum port", "ppp", "", (*restartRig).blockQuorumPort, false, `quorum port .* time out`},
		{"a quorum port in use", "ppp", "", (*restartRig).takeQuorumPort, false,
			`the quorum port of server \d \(connections to it time out`},
		{"a quorum port that another server has", "ppp", "", (*restartRig).giveQuorumPortToAStranger, false,
			`the quorum port of server \d \(a different server responds`},
		{"a SASL user that a follower drops too early", "ppp", saslRequired, func(g *restartRig) {
			g.upWithLogins("old new", "new", "new old")
		}, false, `to server 2 \(SASL fails\).*SASL settings`},
		{"SASL that a follower requires too early", "ppp", saslEnabled, func(g *restartRig) {
			g.Server(2).Settings["quorum.auth.learnerRequireSasl"] = "true"
			g.Server(2).Settings["quorum.auth.serverRequireSasl"] = "true"
			g.Server(3).Settings["quorum.auth.learnerRequireSasl"] = "true"
			g.upWithLogins("old", "old", "old")
		}, false, `to server 2 \(SASL fails\).*SASL settings`},
		{"another server list", "ppp", "", func(g *restartRig) {
			g.Start(2, 3)
			g.Leader()
			g.Members[0] += ":observer"
			g.Start(1)
			time.Sleep(10 * time.Second)
		}, false, "not-ready"},
		{"a second ensemble", "ppp", "", func(g *restartRig) {
			g.up()
			g.given = []string{g.startOther().Addr(1)}
		}, false, "belongs to another ensemble"},
		{"a stranger in place of a stopped voter", "ppp", "", func(g *restartRig) {
			g.up()
			g.Stop(1)
			g.Leader()
			g.given, g.hidden = []string{g.startOther().Addr(1)}, true
		}, false, "belongs to another ensemble"},
		{"a member without a known address", "ppp", "", func(g *restartRig) {
			g.up()
			g.hidden = true
		}, false, "server.1 +unknown"},
	} {
		runToday(t, tt.name, func(t *testing.T) {
			g := newRestartRig(t, tt.roles, tt.extra+"\n")
			tt.arrange(g)
			v, text := g.check()
			if v.Safe != tt.passes || !regexp.MustCompile(tt.names).MatchString(text) {
				t.Errorf("the check passes: %v; want %v, and %q in:\n%s", v.Safe, tt.passes, tt.names, text)
			}
			if strings.Contains(text, "certificate") && g.ca == nil {
				t.Errorf("advice on certificates without TLS:\n%s", text)
			}
			if v.Safe && len(v.Voters) >= 3 {
				g.roll()
			}
		})
	}
}

func TestTheRestartCheckLogsNothing(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		g := newRestartRig(t, "ppp", "")
		g.upWithTLS()
		warnings := func() (n int) {
			for _, s := range g.Servers {
				n += strings.Count(s.Log.String(), "level=WARN") + strings.Count(s.Log.String(), "level=ERROR")
			}
			return n
		}
		before := warnings()
		g.awaitPass()
		time.Sleep(time.Second)
		if n := warnings() - before; n > 0 {
			t.Errorf("the check has caused %d warnings", n)
		}
	})
}

// These conditions need real files.
func TestTheRestartCheckJudgesWarnings(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		g := &restartRig{cluster: newClusterOnDisk(t, "ppp", "memory.dataLimit=1M"), t: t}
		g.up()
		client := g.connect(g.Leader())
		for range 20 { // the later ones are rejected
			client.Create(t.Context(), "/n", make([]byte, 100_000), zk.OpenACL, zk.Sequential)
			time.Sleep(time.Second)
		}
		if v, text := g.check(); !v.Safe || !strings.Contains(text, "memory.dataLimit is reached") {
			t.Errorf("at the data limit, the check passes: %v\n%s", v.Safe, text)
		}
		g.Server(1).LosesFiles = true
		files := g.Server(1).DataDir + "/version-2"
		g.must(os.Rename(files, files+".old"))
		time.Sleep(time.Minute)
		if v, text := g.check(); v.Safe || !strings.Contains(text, "a restart can lose writes") {
			t.Errorf("without its files, the check passes: %v\n%s", v.Safe, text)
		}
	})
}

func TestHandOverRefusesIfTheElectionWouldFail(t *testing.T) {
	for name, tt := range map[string]struct {
		arrange func(*restartRig)
		names   string
	}{
		"expired":               {(*restartRig).expire, "TLS fails"},
		"another CA":            {(*restartRig).giveOneFollowerAnotherCA, "TLS fails"},
		"a blocked quorum port": {(*restartRig).blockQuorumPort, "the quorum port of"},
		"a quorum port in use":  {(*restartRig).takeQuorumPort, "the quorum port of"},
	} {
		runToday(t, name, func(t *testing.T) {
			g := newRestartRig(t, "ppp", "4lw.commands.whitelist=hand\n")
			tt.arrange(g)
			leader := g.Leader()
			if got := g.ask(leader, "hand"); !strings.HasPrefix(got, "refused: ") || !strings.Contains(got, tt.names) {
				t.Errorf("hand: %s", got)
			}
			_, err := g.Server(leader).Local().HandOverTo(t.Context(), int64(leader%3+1))
			if !errors.Is(err, ensemble.ErrNotHanded) || g.Leader() != leader {
				t.Errorf("to a chosen member: %v", err)
			}
			g.create(g.connect(leader), "/after")
		})
	}
}

// slowLink forwards a new port to a port on loopback, and delays the responses while slow is set.
func slowLink(t *testing.T, port string, slow *atomic.Bool) string {
	published := fmt.Sprint(freePort(t))
	ln, err := testnet.Listen(t, "127.0.0.1:"+published)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { ln.Close() })
	go func() {
		for outside, err := ln.Accept(); err == nil; outside, err = ln.Accept() {
			inside, err := testnet.Dialer(t)(t.Context(), "127.0.0.1:"+port)
			if err != nil {
				outside.Close()
				continue
			}
			go relay(inside, outside)
			go relay(outside, slowReader{inside, slow})
		}
	}()
	return published
}

type slowReader struct {
	io.Reader
	slow *atomic.Bool
}

func (r slowReader) Read(b []byte) (int, error) {
	n, err := r.Reader.Read(b[:min(len(b), 500)])
	if r.slow.Load() {
		time.Sleep(time.Duration(n) * 100 * time.Microsecond) // 10 kB/s
	}
	return n, err
}

func TestAnObserverThatLagsIsNotReady(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		g := newRestartRig(t, "pppo", "")
		g.Start(1, 2, 3)
		leader := g.Leader()
		var slow atomic.Bool
		fields := strings.Split(g.Members[leader-1], ":")
		fields[1] = slowLink(t, fields[1], &slow)
		g.Members[leader-1] = strings.Join(fields, ":")
		g.Start(4)
		g.awaitPass()
		client := g.connect(leader)
		g.create(client, "/a")
		slow.Store(true)
		for i := range 200 { // at four times the speed of the link
			_, err := client.Set(t.Context(), "/a", make([]byte, 4000), -1)
			g.must(err)
			time.Sleep(100 * time.Millisecond)
			if i == 100 && g.Server(4).Local().Admin().Ready() != nil {
				t.Errorf("the observer is not ready after less than ten seconds of lag")
			}
		}
		if v, text := g.check(); v.Safe || v.Ready != 3 || !strings.Contains(text, "observer that lags") {
			t.Errorf("the check passes: %v\n%s", v.Safe, text)
		}
		slow.Store(false)
		g.awaitPass()
	})
}
