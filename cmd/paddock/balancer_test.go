// SPDX-License-Identifier: Apache-2.0

package main

import (
	"io"
	"net"
	"strings"
	"testing"

	"paddock/internal/test/servertest"
)

// balance returns an address that leads to each of targets in turn.
func balance(t *testing.T, targets []string) string {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	t.Cleanup(func() { listener.Close() })
	go func() {
		for turn := 0; ; turn++ {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			go forwardTo(client, targets[turn%len(targets)])
		}
	}()
	return listener.Addr().String()
}

func forwardTo(client net.Conn, target string) {
	defer client.Close()
	server, err := net.Dial("tcp", target)
	if err != nil {
		return
	}
	defer server.Close()
	go io.Copy(server, client)
	io.Copy(client, server)
}

func TestToolsBehindALoadBalancer(t *testing.T) {
	t.Parallel()
	for name, listed := range map[string]bool{"listed addresses": true, "unknown addresses": false} {
		t.Run(name, func(t *testing.T) {
			e := servertest.NewEnsemble(t, "ppp", servertest.Options{
				Command:  paddock("server").Args,
				Settings: steady(map[string]string{"4lw.commands.whitelist": "*,hand"}),
			})
			if listed {
				for i, s := range e.Servers {
					e.Members[i] += ";" + s.Addr()
				}
			}
			e.Start(1, 2, 3)
			leader := e.Leader()
			must(t, paddock("status", "--wait=1m", e.Addr(1, 2, 3)).Run())
			balancer := balance(t, strings.Split(e.Addr(1, 2, 3), ","))
			for _, args := range [][]string{{"top", "--json", "--interval=100ms"}, {"handover", "--json"}} {
				out, err := paddock(append(args, balancer)...).CombinedOutput()
				want := e.Addr(leader)
				if !listed {
					want = "leads to several servers"
				}
				if (err == nil) != listed || !strings.Contains(string(out), want) {
					t.Errorf("%s: %v: %s", args[0], err, out)
				}
			}
		})
	}
}
