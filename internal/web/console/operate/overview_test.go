// SPDX-License-Identifier: Apache-2.0

package operate_test

import (
	"context"
	"net"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"paddock/internal/test/consoletest"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
	"paddock/internal/web/console"
	"paddock/internal/web/console/api"
)

// freeze replaces a member with a port that accepts connections and never responds.
func freeze(t *testing.T, e *servertest.Ensemble, id int) net.Listener {
	e.Kill(id)
	silent, err := testnet.Listen(t, e.Addr(id))
	must(t, err)
	t.Cleanup(func() { silent.Close() })
	return silent
}

// outlastProbes lets the console's background requests time out, because virtual time stops when a test returns.
func outlastProbes() { time.Sleep(time.Minute) }

func TestFrozenMembersShowAfterOneTimeout(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		defer outlastProbes()
		e := startEnsemble(t)
		e.Leader()
		c := consoletest.For(t, e.Addr(), "")
		members(c)
		time.Sleep(time.Minute) // longer than the console keeps the list
		freeze(t, e, 1)
		freeze(t, e, 2)
		start := time.Now()
		all := members(c)
		if took := time.Since(start); took > 4*time.Second || all[0].State != "down" || all[1].State != "down" {
			t.Errorf("after %v of virtual time: %+v", took, all)
		}
	})
}

// A member may freeze just after it has responded. The page then needs the rest of that call, its pause of a second,
// and a call with a timeout of three seconds. So no call may wait long for a member that is known to be frozen.
func TestAFrozenMemberDelaysNoNewsOfTheOthers(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		defer outlastProbes()
		e := startEnsemble(t)
		e.Leader()
		c := consoletest.For(t, e.Addr(), "")
		poll := func() ([]member, time.Duration) {
			time.Sleep(time.Second)
			start := time.Now()
			all := members(c)
			return all, time.Since(start)
		}
		poll()
		first := freeze(t, e, 1)
		poll()
		var slowest time.Duration
		for range 30 { // longer than the console keeps the list
			_, took := poll()
			slowest = max(slowest, took)
		}
		freeze(t, e, 2)
		all, took := poll()
		if worst := slowest + time.Second + took; worst > 4500*time.Millisecond {
			t.Errorf("the second failure can take %v of virtual time to show", worst)
		}
		if all[0].State != "down" || all[1].State != "down" {
			t.Errorf("two members are frozen: %+v", all)
		}

		first.Close()
		e.Start(1)
		for range 30 {
			all, _ = poll()
		}
		if all[0].State != "ready" {
			t.Errorf("the first member is back: %+v", all)
		}
	})
}

func TestHealthWithTheDefaultWhitelist(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		e := servertest.NewEnsemble(t, "ppp", options(keys{"4lw.commands.whitelist": "srvr"}))
		e.Start()
		e.Leader()
		all, one := consoletest.For(t, e.Addr(), ""), consoletest.For(t, e.Addr(1), "")
		want := func(c *consoletest.Client, texts ...string) {
			t.Helper()
			time.Sleep(time.Minute) // longer than the console keeps the list
			c.Get("/api/v1/ensemble").Want(http.StatusOK, texts...)
		}
		want(all, `"tone":"good","count":"3 of 3 ready","quorum":"yes"`, "can lose 1")
		want(one, `"tone":"warning","count":"1 ready, cannot see 2","quorum":"yes"`)
		one.Get("/api/v1/whitelist").Want(http.StatusOK, ",hand,")
		e.Stop(1)
		want(all, `"tone":"warning","count":"2 of 3 ready","quorum":"yes"`, "can lose 0")
		want(one, `"quorum":"unknown"`, "own server is down, and it cannot see the other members")
		e.Stop(2)
		want(all, `"tone":"bad","count":"0 of 3 ready","quorum":"no"`, "The ensemble has no quorum")
	})
}

func TestMembersBehindALoadBalancer(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		e := startEnsemble(t)
		e.Leader()
		const balancer = "127.0.0.1:1"
		var turn atomic.Int32
		balanced := consoletest.Ensemble(t, "default", balancer)
		balanced.Login.Dialer = func(ctx context.Context, addr string) (net.Conn, error) {
			if addr != balancer {
				return nil, net.ErrClosed
			}
			return testnet.Dialer(t)(ctx, e.Addr(1+int(turn.Add(1))%3))
		}
		c := consoletest.Start(t, console.Options{Ensembles: []*api.Ensemble{balanced}})
		const several = "leads to several servers"
		for range 3 {
			time.Sleep(time.Second)
			all := members(c)
			if len(all) != 4 || all[0].Mode != "" || all[0].Requests.Known() {
				t.Fatalf("the load balancer passes for one server: %+v", all)
			}
			for i, m := range all {
				if !strings.Contains(m.Reason, several) || i > 0 && m.State != "unknown" {
					t.Errorf("%+v", m)
				}
			}
		}
		c.Do("POST", "/api/v1/handover", nil).Want(http.StatusConflict, several)
		report := c.Get("/api/v1/doctor").Want(http.StatusOK, several)
		if strings.Contains(report.Body, "split brain") {
			t.Errorf("the doctor reports %s", report.Body)
		}
	})
}
