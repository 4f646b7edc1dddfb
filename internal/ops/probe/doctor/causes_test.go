// SPDX-License-Identifier: Apache-2.0

package doctor

import (
	"context"
	"maps"
	"net"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"paddock/internal/config/seclibs"
	"paddock/internal/consensus/quorum"
	"paddock/internal/test/certtest"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
	"paddock/internal/test/wordstest"
	"paddock/proto"
)

func TestDNSOutageIsOneFinding(t *testing.T) {
	dir := t.TempDir()
	write(t, filepath.Join(dir, "myid"), "1")
	file := writeConfig(t, dir, "server.1=a:2888:3888 server.2=b:2888:3888 server.3=c:2888:3888")
	c := newClinic(t)
	c.dial = func(_ context.Context, _, addr string) (net.Conn, error) {
		if addr != "127.0.0.1:2181" {
			return nil, &net.DNSError{Err: "no such host", Name: addr}
		}
		client, server := net.Pipe() // the server listens, but does not respond until its name resolves
		server.Close()
		return client, nil
	}
	c.finds(file, "error addresses .* a does not resolve; .* server.2 is unreachable.*; .* server.3 is unreachable")
}

func TestStoppedServersComeFirst(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		e := servertest.NewEnsemble(t, "ppp", options())
		e.Start()
		e.Leader()
		e.Stop(3)
		time.Sleep(10 * time.Second)
		const second, third = "error server .*zoo2.cfg: the server does not respond", "error server .*zoo3.cfg: the server does not respond"
		newClinic(t).finds(files(e), third)

		e.Stop(2)
		time.Sleep(time.Minute)
		newClinic(t).finds(files(e), second+".*on server.1: .*no quorum", third+".*no quorum")
		has(t, newClinic(t).finds(e.Addr(), "error server .*no quorum", "error server .*no quorum"), "\n1 error, 0 warnings")
		newClinic(t).finds(e.Server(2).ConfigFile(), second, "error peers .* server.3 is unreachable")
	})
}

func TestWrongQuorumCertificateIsOneFinding(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		ca, opt := certtest.NewCA(t), options("sslQuorum=true")
		maps.Copy(opt.Settings, ca.Keys("ssl.quorum.", ca.Issue("member", certtest.Hosts("elsewhere"))))
		opt.Hooks.Security = seclibs.Libraries{}
		e := servertest.NewEnsemble(t, "ppp", opt)
		e.Start()
		time.Sleep(30 * time.Second)
		targets := e.Server(1).ConfigFile() + "," + e.Addr(2, 3)
		has(t, newClinic(t).finds(targets, "error certificates .* not for the host"), "other members too")
		newClinic(t, "certificates").finds(targets, noLeader+".*TLS")
	})
}

func TestConnectionLeakIncludesItsRefusals(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		e := servertest.NewEnsemble(t, "ppp", options("maxClientCnxns=20"))
		e.Start()
		e.Leader()
		for _, s := range e.Servers {
			for range 19 {
				connect(t, s.Addr())
			}
			last := connect(t, s.Addr())
			sendHandshake(t, s.Addr(), proto.ConnectRequest{})
			last.Close() // makes room for the doctor
		}
		time.Sleep(time.Second)
		const leak = `warning connections .* it has 19, .*; server.\d refused connections over a limit \(3 times in total`
		text := newClinic(t).finds(e.Addr(), leak, leak, leak)
		has(t, text, `\nwarning \[connections\] `+e.Addr(1)+", "+e.Addr(2)+", "+e.Addr(3)+`: .*\n .*\nnot checked .*\n0 errors, 1 warning\n$`)
	})
}

func TestRecoveryIsOfferedOnlyIfTheDataMayBeLost(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		e := servertest.NewEnsemble(t, "ppp", options())
		e.Start()
		e.Leader()
		connect(t, e.Addr(1)).Close()
		e.Stop(2)
		e.Stop(3)
		time.Sleep(time.Minute)
		has(t, newClinic(t).finds(e.Addr(), "error server", "error server"), "permanently lost.*server recover .* --gone 2,3")
		survivor := e.Server(1).ConfigFile()
		command := "server recover '?" + regexp.QuoteMeta(survivor) + "'? --gone 2,3"
		has(t, newClinic(t).finds(survivor, "error server"), command)
		has(t, newClinic(t).finds(survivor+","+e.Addr(2, 3), "error server", "error server"), command)
		if text := newClinic(t).finds(files(e), "error server", "error server"); strings.Contains(text, "server recover") {
			t.Errorf("the stopped servers have their data, but got:\n%s", text)
		}
	})
}

func TestQuorumCertificateOfAnotherCA(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		opt := options("sslQuorum=true")
		maps.Copy(opt.Settings, certtest.NewCA(t).Keys("ssl.quorum.", certtest.NewCA(t).Issue("member", certtest.Hosts("127.0.0.1"))))
		opt.Hooks.Security = seclibs.Libraries{}
		e := servertest.NewEnsemble(t, "ppp", opt)
		e.Start(1)
		time.Sleep(30 * time.Second)
		file := e.Server(1).ConfigFile()
		newClinic(t).finds(file, noLeader+".*no quorum", "warning certificates .* refuses it") // no peer has rejected it yet
		e.Start(2, 3)
		time.Sleep(30 * time.Second)
		newClinic(t).finds(file+","+e.Addr(2, 3), "error certificates .* refuses it.* TLS fails")

		e.Stop(3) // a second cause
		time.Sleep(30 * time.Second)
		newClinic(t).finds(file, "error certificates .* refuses it", "error peers .* server.3 is unreachable")
	})
}

func TestEditedServerListIsOneFinding(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		e := servertest.NewEnsemble(t, "ppp", options())
		e.Start()
		e.Leader()
		connect(t, e.Addr(1)).Close()
		e.Stop(1)
		e.Leader()
		const asEnsemble = "standaloneEnabled=false"
		file := e.Server(1).ConfigFile()
		write(t, file, strings.NewReplacer(e.Members[1], asEnsemble, e.Members[2], "").Replace(read(t, file)))
		e.Start(1)
		time.Sleep(30 * time.Second)
		newClinic(t).finds(e.Addr(), "error members "+e.Addr(1)+": .* different membership.* waiting to avoid a split brain")

		e.Stop(1)
		newClinic(t).finds(file, "error server .* does not respond")
		write(t, file, strings.Replace(read(t, file), asEnsemble, "", 1))
		newClinic(t).finds(file, "error members .* its ensemble continued without it")
		write(t, file, strings.Replace(read(t, file), e.Members[0], "", 1))
		newClinic(t).finds(file, "error server .* does not respond")
	})
}

func TestClientAddressOfAnotherHost(t *testing.T) {
	file := writeConfig(t, t.TempDir(), "clientPortAddress=192.0.2.2")
	newClinic(t).finds(file, "error addresses .* listen on 192.0.2.2, which is not an address of this machine")
}

func TestDiagnosisDependsOnTheKindOfReason(t *testing.T) {
	const reworded = "error server .* reworded cause"
	for lnge, want := range map[string][]string{
		"Reason: no-quorum\n": {"error server zk1:2181: .* meanwhile, on zk2:2181: reworded cause"},
		"Reason: other\n":     {"error server zk1:2181", reworded},
		"Server: 1\n":         {"error server zk1:2181", reworded},
	} {
		c := answering(t, map[string]string{
			"srvr": "This ZooKeeper instance is not currently serving requests\n",
			"redy": "not ready: reworded cause. Reworded advice\n",
			"lnge": lnge,
		})
		c.finds("zk1:2181,zk2:2181", want...)
	}
}

func TestOneHangUpIsNotAConnectionLimit(t *testing.T) {
	c := answering(t, apachesAnswers(t))
	c.DialAlternate = c.dial
	running := true
	c.dial = func(context.Context, string, string) (net.Conn, error) {
		if !running {
			return nil, errNoRoute
		}
		running = false
		return wordstest.Dial(func(_, _ string) string { return "" })(t.Context(), "tcp", "zk2:2181")
	}
	c.finds("zk2:2181", "error server .* does not respond")
	running, c.Dial = true, c.dial
	if status, _ := c.StatusOf(t.Context(), "zk2:2181"); status.Reason != errNoRoute.Error() {
		t.Errorf("got the reason %q, want %q", status.Reason, errNoRoute)
	}
}

func TestOwnWildcardIsANoteAmongPaddocks(t *testing.T) {
	members, err := quorum.Parse("server.1=0.0.0.0:2888:3888\nserver.2=192.0.2.2:2888:3888")
	must(t, err)
	paddock, apache := new(server), new(server)
	paddock.Paddock = true
	for name, tc := range map[string]struct {
		servers []*server
		want    string
	}{
		"all paddock": {[]*server{paddock, paddock}, note},
		"mixed":       {[]*server{paddock, apache}, warning},
		"one unknown": {[]*server{paddock}, warning},
	} {
		e := exam{servers: tc.servers}
		e.checkLines(paddock, 1, members)
		if got := e.report.Findings; len(got) != 1 || got[0].Level != tc.want {
			t.Errorf("%s: got %+v, want one %s", name, got, tc.want)
		}
	}
}
