// SPDX-License-Identifier: Apache-2.0

package doctor

import (
	"context"
	"net"
	"sync/atomic"
	"testing"

	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
)

func TestLoadBalancer(t *testing.T) {
	const balancer = "127.0.0.1:1"
	for _, whitelist := range []string{"*", "srvr"} {
		t.Run(whitelist, func(t *testing.T) {
			testnet.Bubble(t, func(t *testing.T) {
				e := servertest.NewEnsemble(t, "ppp", options("4lw.commands.whitelist="+whitelist))
				for i, s := range e.Servers {
					e.Members[i] += ";" + s.Addr()
				}
				e.Start(1, 2, 3)
				leader := e.Leader()
				c, running := newClinic(t), []int{1, 2, 3}
				direct, firewall := c.dial, false
				var turn atomic.Int32
				c.dial = func(ctx context.Context, network, addr string) (net.Conn, error) {
					if addr == balancer {
						return direct(ctx, network, e.Addr(running[int(turn.Add(1))%len(running)]))
					}
					if firewall {
						return nil, errNoRoute
					}
					return direct(ctx, network, addr)
				}
				examine := func() *Report {
					r, err := c.run(t.Context(), balancer)
					must(t, err)
					return r
				}
				servertest.Await(t, "a healthy ensemble", func() bool {
					r, err := c.run(t.Context(), e.Addr(1, 2, 3))
					return err == nil && r.Healthy()
				})
				for range 3 {
					if r := examine(); !r.Healthy() || len(r.Servers) != 3 {
						t.Errorf("a healthy ensemble: %+v", r)
					}
				}

				firewall = true
				c.finds(balancer, "warning server "+balancer+": the address leads to several servers")
				firewall = false

				follower := leader%3 + 1
				e.Stop(follower)
				running = []int{leader, follower%3 + 1}
				if r := examine(); r.Healthy() {
					t.Errorf("a follower is down: %+v", r)
				}
			})
		})
	}
}
