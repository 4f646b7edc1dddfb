// SPDX-License-Identifier: Apache-2.0

package doctor

import (
	"crypto/tls"
	"encoding/binary"
	"fmt"
	"io"
	"maps"
	"strings"
	"sync"
	"sync/atomic"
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

func TestHealthyServerUnderLoad(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s := servertest.Start(t, options("snapCount=200"))
		writer, file := connect(t, s.Addr()), s.ConfigFile()
		var done atomic.Bool
		var wg sync.WaitGroup
		wg.Go(func() {
			for i := 0; i < 5000 && !done.Load(); i++ {
				if _, err := writer.Set(t.Context(), "/", make([]byte, 500), -1); err != nil {
					t.Error(err)
					return
				}
			}
		})
		for range 10 {
			has(t, newClinic(t).finds(file), `^examined .*: standalone\nhistory of .* reaches back to 20.*Z\n0 errors, 0 warnings\n$`)
		}
		done.Store(true)
		wg.Wait()
	})
}

func TestDefaultWhitelist(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s := servertest.Start(t, options("4lw.commands.whitelist="))
		has(t, newClinic(t).finds(s.ConfigFile()), `not checked \[.*clock, watches, connections, library\] .*: add conf,cons,diag,mntr,wchs to`)
	})
}

func TestMaxBuffer(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s := servertest.Start(t, options("jute.maxbuffer=10000"))
		client, c := connect(t, s.Addr()), newClinic(t)
		create(t, client, 1, "/fits", 7900, 0)
		c.finds(s.ConfigFile())
		create(t, client, 1, "/large", 9000, 0)
		create(t, client, 9, "/fits0/"+strings.Repeat("x", 900), 0, zk.Ephemeral)
		c.finds(s.ConfigFile(), "warning maxbuffer .* data of /large0 has 9000 bytes, 90% of jute.maxbuffer",
			"warning maxbuffer .* children of /fits0 has 8149 bytes", "warning maxbuffer .* list of ephemeral znodes")
		_, _, err := client.Get(t.Context(), "/large0")
		must(t, err)
		c.finds(s.Addr(), "note maxbuffer .* largest reply so far .* 90% of jute.maxbuffer")
	})
}

// bothWays runs a test with the word diag, and with Apache's words alone.
func bothWays(t *testing.T, setting string, test func(*testing.T, *servertest.Server, *clinic)) {
	for name, words := range map[string]string{"diag": "", "apache": apachesWords} {
		t.Run(name, func(t *testing.T) {
			testnet.Bubble(t, func(t *testing.T) { test(t, servertest.Start(t, options(words, setting)), newClinic(t)) })
		})
	}
}

func TestClock(t *testing.T) {
	bothWays(t, "", func(t *testing.T, s *servertest.Server, c *clinic) {
		create(t, connect(t, s.Addr()), 1, "/n", 0, 0)
		c.finds(s.Addr())
		c.now = func() time.Time { return time.Now().Add(90 * time.Minute) }
		c.finds(s.Addr(), "warning clock .* is 1h(29|30)m.* behind")
		c.now = func() time.Time { return time.Now().Add(-90 * time.Minute) }
		c.finds(s.ConfigFile(), "warning clock .* /n0 was changed 1h.* in the future", "warning clock .* is 1h(29|30)m.* ahead")
	})
}

func TestCertificates(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		ca := certtest.NewCA(t, certtest.Expires(time.Now().Add(900*day)))
		ends := func(days time.Duration) *certtest.Cert {
			return ca.Issue("server", certtest.Expires(time.Now().Add(days*day+time.Hour)))
		}
		start := func(days time.Duration, words string) *servertest.Server {
			opt := options("client.portUnification=true", "ssl.clientAuth=none", words)
			maps.Copy(opt.Settings, ca.Keys("ssl.", ends(days)))
			opt.Hooks.Security = seclibs.Libraries{}
			return servertest.Start(t, opt)
		}
		c := newClinic(t)
		c.finds(start(31, "").ConfigFile())
		c.finds(start(9, "").ConfigFile(), "warning certificates .* or its issuer, expires in 9 days.*; .* in use .* 9 days")

		closed := start(9, "4lw.commands.whitelist=srvr")
		c.TLS = func(host string) *tls.Config { return &tls.Config{ServerName: host, RootCAs: ca.Pool(), Time: c.now} }
		c.finds(closed.Addr(), `warning certificates .*CN=server.* expires in 9 days`)
		c.now = func() time.Time { return time.Now().Add(10 * day) }
		c.finds(closed.Addr(), `error certificates .*CN=server.* expired on`)
		c.now = time.Now
		c.TLS = func(host string) *tls.Config { return &tls.Config{ServerName: host, RootCAs: certtest.NewCA(t).Pool()} }
		has(t, c.finds(start(31, "").ConfigFile(), "error server .* is running, but TLS fails: .* unknown authority"), "--tls-truststore")
		c.TLS = func(host string) *tls.Config { return &tls.Config{ServerName: host, RootCAs: ca.Pool()} }
		has(t, c.finds(start(31, "ssl.clientAuth=need").ConfigFile(), "error server .* is running, but TLS fails: .* certificate required"), "--tls-keystore")

		opt := options("sslQuorum=true")
		maps.Copy(opt.Settings, ca.Keys("ssl.quorum.", ends(-1)))
		offline(t).finds(servertest.NewEnsemble(t, "ppp", opt).Server(1).ConfigFile(), "error certificates .* ssl.quorum.keyStore .* expired")
	})
}

func TestLeakedConnections(t *testing.T) {
	bothWays(t, "maxClientCnxns=20", func(t *testing.T, s *servertest.Server, c *clinic) {
		for range 15 {
			connect(t, s.Addr())
		}
		c.Skip = []string{"clock"} // its session could still be closing in the next run
		c.finds(s.Addr())
		connect(t, s.Addr())
		c.finds(s.Addr(), "warning connections .* 127.0.0.1 may leak connections: it has 16, and maxClientCnxns is 20")
	})
}

// watcher opens a session as another library would, and watches n paths that do not exist. It returns its own address.
func watcher(t *testing.T, addr string, oldHandshake bool, xid int32, n int) string {
	c, err := testnet.Dialer(t)(t.Context(), addr)
	must(t, err)
	t.Cleanup(func() { c.Close() })
	c.SetDeadline(time.Now().Add(servertest.Patience))
	call := func(body []byte) {
		_, err := c.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(body))), body...))
		must(t, err)
		var size int32
		must(t, binary.Read(c, binary.BigEndian, &size))
		_, err = io.CopyN(io.Discard, c, int64(size))
		must(t, err)
	}
	call(jute.Append(nil, &proto.ConnectRequest{TimeOut: 40000, Passwd: make([]byte, 16), OldClient: oldHandshake}))
	for i := range int32(n) {
		header := jute.Append(nil, &proto.RequestHeader{Xid: xid + i, Type: proto.OpExists})
		call(jute.Append(header, &proto.PathWatch{Path: fmt.Sprintf("/lock-%010d", i), Watch: true}))
	}
	return c.LocalAddr().String()
}

func TestLeakedWatches(t *testing.T) {
	bothWays(t, "", func(t *testing.T, s *servertest.Server, c *clinic) {
		watcher(t, s.Addr(), false, 1, 20)
		c.finds(s.Addr())
		who := watcher(t, s.Addr(), false, 1, 1010)
		c.finds(s.Addr(), "warning watches .* the client "+who+" seems to leak watches: it has 1010")

		ops := make([]zk.Op, 1010)
		for i := range ops {
			ops[i] = zk.CreateOp(fmt.Sprintf("/lock-%010d", i), nil, zk.OpenACL, 0)
		}
		_, err := connect(t, s.Addr()).Multi(t.Context(), ops...)
		must(t, err)
		watcher(t, s.Addr(), false, 1, 1010) // now it is a cache
		c.finds(s.Addr())
	})
}

func TestWatchesOfCLibrary(t *testing.T) {
	bothWays(t, "jute.maxbuffer=12000", func(t *testing.T, s *servertest.Server, c *clinic) {
		const started = 1_790_000_000
		watcher(t, s.Addr(), false, 1, 500)
		watcher(t, s.Addr(), false, started, 10)
		who := watcher(t, s.Addr(), false, started, 500)
		c.finds(s.ConfigFile(), "warning library .* the client "+who+" appears to use Apache's C client")
	})
}

func TestHandshakeOfGoZookeeper(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s := servertest.Start(t, options())
		watcher(t, s.Addr(), true, 1, 1)
		watcher(t, s.Addr(), true, 1, 1)
		newClinic(t).finds(s.Addr(), "note library .* like 1 other, has the handshake of go-zookeeper/zk")
		newClinic(t, "library").finds(s.Addr())
	})
}

func TestWatchesOnChildrenCount(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s := servertest.Start(t, options())
		client := connect(t, s.Addr())
		_, _, _, err := client.ChildrenWatch(t.Context(), "/")
		must(t, err)
		_, _, _, err = client.ChildrenWatch(t.Context(), "/zookeeper")
		must(t, err)
		_, _, _, err = client.ExistsWatch(t.Context(), "/zookeeper")
		must(t, err)
		text, err := words.Client{Timeout: servertest.Patience, Dial: testnet.NetDial(t)}.Ask(t.Context(), s.Addr(), "diag")
		must(t, err)
		has(t, text, `"watches":3,"watched_bytes":21}`)
	})
}

func TestSeveralSingleServers(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		a, b := servertest.Start(t, options()).Addr(), servertest.Start(t, options()).Addr()
		newClinic(t).finds(a+","+b, "warning members "+b+": it runs standalone, and so does "+a)
	})
}
