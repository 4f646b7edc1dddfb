// SPDX-License-Identifier: Apache-2.0

package zk_test

import (
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"paddock/internal/test/testdns"
	"paddock/zk"
)

// The tests of this file use real sockets, since only the default dialer resolves names.

// A name may resolve to several servers. A server without a quorum accepts
// connections and closes them. The client must reach the others even if the
// resolver always lists that server first.
func TestNameOfSeveralServers(t *testing.T) {
	addr := serverAddr(t)
	_, port, _ := net.SplitHostPort(addr)
	bad, err := net.Listen("tcp", "127.0.0.2:"+port)
	if err != nil {
		t.Skip(err)
	}
	defer bad.Close()
	go func() {
		for {
			conn, err := bad.Accept()
			if err != nil {
				return
			}
			conn.Close()
		}
	}()
	useDNS(t, testdns.A("127.0.0.2", "127.0.0.1"))
	c, err := zk.Connect(testContext(t), "servers.test.:"+port)
	if err != nil {
		t.Fatal(err)
	}
	c.Close()
}

// With 150 servers, an attempt has 200 ms. The lookup must not use them up.
func TestSlowNameServer(t *testing.T) {
	_, port, _ := net.SplitHostPort(serverAddr(t))
	useDNS(t, testdns.Slow(testdns.A("127.0.0.1"), 300*time.Millisecond))
	var servers []string
	for i := range 150 {
		servers = append(servers, fmt.Sprintf("zk%d.test.:%s", i, port))
	}
	c, err := zk.Connect(testContext(t), strings.Join(servers, ","), zk.WithSessionTimeout(30*time.Second))
	if err != nil {
		t.Fatal(err)
	}
	c.Close()
}

func TestSRVRecords(t *testing.T) {
	ctx := testContext(t)
	addr := serverAddr(t)
	root := home(t, connect(t, addr))
	_, port, _ := net.SplitHostPort(addr)
	useDNS(t, testdns.SRV("localhost:"+port))
	servers, chroot, err := zk.LookupServers(ctx, "dns-srv://_zk._tcp.test."+root)
	if err != nil || !slices.Equal(servers, []string{"localhost:" + port}) || chroot != root {
		t.Errorf("LookupServers: %q, %q, %v", servers, chroot, err)
	}
	c := connect(t, "dns-srv://_zk._tcp.test."+root)
	if names := must(c.Children(ctx, "/"))(t); len(names) != 0 || c.Server() != "localhost:"+port {
		t.Errorf("children %q on %s", names, c.Server())
	}
	c.Close()

	for text, records := range map[string][]string{"no such host": nil, "name no server": {".:1"}} {
		useDNS(t, testdns.SRV(records...))
		_, err := zk.Connect(ctx, "dns-srv://_zk._tcp.test.", zk.WithConnectRounds(1))
		if err == nil || !strings.Contains(err.Error(), text) {
			t.Errorf("error %v, want %q", err, text)
		}
	}
}

// useDNS replaces the name server until the test ends.
func useDNS(t *testing.T, r *net.Resolver) {
	old := net.DefaultResolver
	t.Cleanup(func() { net.DefaultResolver = old })
	net.DefaultResolver = r
}
