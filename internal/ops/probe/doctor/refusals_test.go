// SPDX-License-Identifier: Apache-2.0

package doctor

import (
	"encoding/binary"
	"fmt"
	"io"
	"maps"
	"strings"
	"testing"
	"time"

	"paddock/internal/config/seclibs"
	"paddock/internal/ops/probe/words"
	"paddock/internal/test/certtest"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
	"paddock/jute"
	"paddock/proto"
	"paddock/zk"
)

// sendHandshake returns once the server has responded or closed the connection.
func sendHandshake(t *testing.T, addr string, hello proto.ConnectRequest) {
	c, err := testnet.NetDial(t)(t.Context(), "tcp", addr)
	must(t, err)
	defer c.Close()
	hello.Passwd = make([]byte, 16)
	c.Write(jute.Append(binary.BigEndian.AppendUint32(nil, uint32(jute.Size(&hello))), &hello))
	io.ReadFull(c, make([]byte, 1))
}

func TestClientWithALaterZxid(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		e := servertest.NewEnsemble(t, "ppp", options())
		e.Start()
		leader, c := e.Leader(), newClinic(t)
		ahead := proto.ConnectRequest{LastZxidSeen: 0x500000123}
		sendHandshake(t, e.Addr(leader%3+1), ahead)
		c.finds(e.Addr(), "note connections .* later zxid")

		sendHandshake(t, e.Addr(leader), ahead)
		sendHandshake(t, e.Addr(leader), ahead)
		e.Server(leader).Log.Await(t, "check for a wiped dataDir")
		time.Sleep(9 * time.Minute)
		has(t, c.finds(e.Addr(), `warning connections .* data may be lost \(2 times in total, last 9m0s ago from 127.0.0.1: .*0x500000123`), "Check the data first")
		time.Sleep(time.Minute)
		c.finds(e.Addr(), "note connections .* data may be lost")
	})
}

func TestRefusedClientsAreNotes(t *testing.T) {
	for name, tt := range map[string]struct {
		setting string
		provoke func(*testing.T, *servertest.Server, *zk.Client)
		want    string
	}{
		"oversized": {"jute.maxbuffer=10000", func(t *testing.T, _ *servertest.Server, c *zk.Client) {
			c.Create(t.Context(), "/secret", make([]byte, 20000), zk.OpenACL, 0)
		}, `larger than jute.maxbuffer \(1 time in total, .* from 127.0.0.1: 200.. bytes`},
		"login": {"", func(t *testing.T, _ *servertest.Server, c *zk.Client) {
			c.AddAuth(t.Context(), "secret", []byte("secret"))
		}, `refused logins \(1 time`},
		"connection limit": {"maxClientCnxns=1", func(t *testing.T, s *servertest.Server, _ *zk.Client) {
			sendHandshake(t, s.Addr(), proto.ConnectRequest{})
		}, "over a limit .*maxClientCnxns=1"},
	} {
		t.Run(name, func(t *testing.T) {
			testnet.Bubble(t, func(t *testing.T) {
				s := servertest.Start(t, options(tt.setting))
				client := connect(t, s.Addr())
				tt.provoke(t, s, client)
				client.Close()
				time.Sleep(time.Second)
				if text := newClinic(t).finds(s.Addr(), "note connections .*"+tt.want); strings.Contains(text, "secret") {
					t.Errorf("the report quotes the client:\n%s", text)
				}
			})
		})
	}
}

func TestHardQuotaOfAForwardedWrite(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		e := servertest.NewEnsemble(t, "ppp", options("enforceQuota=true"))
		e.Start()
		leader := e.Leader()
		client := connect(t, e.Addr(leader%3+1))
		create(t, client, 1, "/team", 0, 0)
		for _, znode := range [][2]string{{"", ""}, {"/zookeeper_limits", "count=-1,bytes=-1=;byteHardLimit=-1;countHardLimit=1"}, {"/zookeeper_stats", "count=0,bytes=0"}} {
			_, err := client.Create(t.Context(), "/zookeeper/quota/team0"+znode[0], []byte(znode[1]), zk.OpenACL, 0)
			must(t, err)
		}
		for range 3 {
			client.Create(t.Context(), "/team0/a", nil, zk.OpenACL, 0)
		}
		newClinic(t).finds(e.Addr(), `note connections .* hard quota \(3 times in total, last 0s ago from 127.0.0.1\)$`)
		if lines := e.Server(leader).Log.Lines("hard quota", "path=/team0", "countLimit=1"); len(lines) != 1 {
			t.Errorf("the log has %q", lines)
		}
	})
}

// With a TLS port, only a whitelist that names diag reveals the addresses of clients.
func TestPlaintextOnTheTLSPort(t *testing.T) {
	for whitelist, from := range map[string]string{"diag": "127.0.0.1", "*": `\D*$`} {
		testnet.Bubble(t, func(t *testing.T) {
			ca, port := certtest.NewCA(t), testnet.Of(t).Port()
			opt := options(fmt.Sprint("secureClientPort=", port), "secureClientPortAddress=127.0.0.1", "4lw.commands.whitelist="+whitelist)
			maps.Copy(opt.Settings, ca.Keys("ssl.", ca.Issue("server")))
			opt.Hooks.Security = seclibs.Libraries{}
			s := servertest.Start(t, opt)
			sendHandshake(t, hostPort("127.0.0.1", port), proto.ConnectRequest{})
			newClinic(t).finds(s.Addr(), "note connections .* plaintext .* from "+from)
		})
	}
}

func TestCappedSessionTimeoutIsLoggedOnce(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s := servertest.Start(t, options("maxSessionTimeout=40000"))
		for _, ms := range []int32{40000, 90000, 90000} {
			sendHandshake(t, s.Addr(), proto.ConnectRequest{TimeOut: ms})
		}
		if lines := s.Log.Lines("maxSessionTimeout", "requestedMs=90000 grantedMs=40000"); len(lines) != 1 {
			t.Errorf("the log has %q", lines)
		}
	})
}

func TestStatusWarnsAtTheDataLimit(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s := servertest.Start(t, options("memory.dataLimit=4M"))
		client := connect(t, s.Addr())
		for i := range 50 {
			client.Create(t.Context(), fmt.Sprint("/n", i), make([]byte, 200_000), zk.OpenACL, 0)
		}
		status := words.Client{Timeout: servertest.Patience, Dial: testnet.NetDial(t)}.Status(t.Context(), []string{s.Addr()})[0]
		has(t, status.State+": "+status.Warning, "^ready: memory.dataLimit .* znodes")
	})
}

func TestMemberWithoutQuorumTLS(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		ca, opt := certtest.NewCA(t), options()
		maps.Copy(opt.Settings, ca.Keys("ssl.quorum.", ca.Issue("member")))
		opt.Hooks.Security = seclibs.Libraries{}
		e := servertest.NewEnsemble(t, "ppp", opt)
		e.Start(1)
		e.Extra = "sslQuorum=true"
		e.Start(2, 3)
		time.Sleep(30 * time.Second)
		has(t, newClinic(t).finds(e.Addr(), "error server .* the peer speaks TLS, which needs sslQuorum=true here"), "matching sslQuorum")
	})
}

func TestSessionTimeoutsOfConnectedClients(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		e := servertest.NewEnsemble(t, "ppp", options())
		for id := 1; id <= 3; id++ {
			e.Start(id)
			time.Sleep(70 * time.Millisecond) // so that their ticks differ
		}
		e.Leader()
		hello := proto.ConnectRequest{TimeOut: 4000, Passwd: make([]byte, 16)}
		for _, s := range e.Servers {
			sendHandshake(t, s.Addr(), hello) // disconnects, and expires later
			connect(t, s.Addr()).Close()
		}
		time.Sleep(time.Minute)
		newClinic(t).finds(e.Addr())

		for i := range 30 {
			c, err := testnet.NetDial(t)(t.Context(), "tcp", e.Addr(i%3+1))
			must(t, err)
			defer c.Close()
			c.Write(jute.Append(binary.BigEndian.AppendUint32(nil, uint32(jute.Size(&hello))), &hello))
			time.Sleep(130 * time.Millisecond)
		}
		time.Sleep(time.Minute)
		newClinic(t).finds(e.Addr(), `note connections .* expired \(30 times in total, .* from 127.0.0.1`)
	})
}
