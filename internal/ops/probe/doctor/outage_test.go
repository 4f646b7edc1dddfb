// SPDX-License-Identifier: Apache-2.0

package doctor

import (
	"context"
	"net"
	"strings"
	"testing"

	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
)

func TestMemberThatTimesOut(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		e := servertest.NewEnsemble(t, "ppp", options("4lw.commands.whitelist=*"))
		for i, s := range e.Servers {
			e.Members[i] += ";" + s.Addr()
		}
		e.Start()
		e.Leader()
		for name, stall := range map[string]func(context.Context) (net.Conn, error){
			"the process is frozen": func(context.Context) (net.Conn, error) {
				conn, _ := net.Pipe()
				return conn, nil
			},
			"the host is gone": func(ctx context.Context) (net.Conn, error) {
				<-ctx.Done()
				return nil, ctx.Err()
			},
		} {
			t.Log(name)
			c := newClinic(t)
			dial := c.dial
			c.dial = func(ctx context.Context, network, addr string) (net.Conn, error) {
				if addr == e.Addr(2) {
					return stall(ctx)
				}
				return dial(ctx, network, addr)
			}
			c.finds(e.Addr(1), "warning server .*: server.2 does not respond")
		}
	})
}

func TestStoppedMemberWhoseAddressWasGiven(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		e := servertest.NewEnsemble(t, "ppp", options("4lw.commands.whitelist=*"))
		e.Start(1, 3)
		e.Leader()
		r, err := newClinic(t).run(t.Context(), e.Addr())
		must(t, err)
		var text strings.Builder
		must(t, Print(&text, r, false))
		has(t, text.String(), "no information about server.2: no response")
	})
}
