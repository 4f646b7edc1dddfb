// SPDX-License-Identifier: Apache-2.0

package operate_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"paddock/internal/observe/usage"
	"paddock/internal/ops/probe/top"
	"paddock/internal/ops/znodes/space"
	"paddock/internal/test/consoletest"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
	"paddock/internal/test/testutil"
	"paddock/internal/web/console"
	"paddock/internal/web/console/api"
	"paddock/zk"
)

type member struct {
	ID string `json:"id"`
	top.Vitals
}

func members(c *consoletest.Client) []member {
	var e struct{ Members []member }
	c.Get("/api/v1/ensemble").Into(&e)
	return e.Members
}

func TestEnsemble(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		e := startEnsemble(t)
		old := e.Leader()
		c, writer := consoletest.For(t, e.Addr(old), ""), servertest.Connect(t, e.Addr(old))
		create(t, writer, "/a", "", zk.OpenACL)
		var all []member
		testutil.Await(t, "rates", func() bool {
			time.Sleep(time.Second) // the console keeps its figures for a while
			_, err := writer.Set(t.Context(), "/a", nil, -1)
			must(t, err)
			all = members(c)
			return all[0].Requests > 0 && all[0].FlushMs.Known() && all[0].LatencyMs > 0
		})
		if m := all[0]; len(all) != 3 || m.ID != fmt.Sprint(old) || m.Mode != "leader" || m.Connections != 1 || !strings.Contains(m.Version, "paddock") ||
			all[1].Mode != "follower" || !all[1].Lag.Known() {
			t.Errorf("%+v", all)
		}

		readOnly := consoletest.Start(t, console.Options{ReadOnly: true, Ensembles: []*api.Ensemble{consoletest.Ensemble(t, "e", e.Addr())}})
		readOnly.Do("POST", "/api/v1/handover", nil).Want(http.StatusForbidden, "ReadOnly")
		c.Do("POST", "/api/v1/handover", nil).Want(http.StatusOK, "handed over")
		if e.Leader() == old || members(c)[0].Mode == "leader" {
			t.Errorf("server %d still leads", old)
		}

		e.Stop(old)
		testutil.Await(t, "a member that is down", func() bool {
			time.Sleep(time.Second)
			return members(c)[0].State == "down"
		})
		c.Get("/api/v1/doctor").Want(http.StatusOK, `"level":"error"`, `"state":"down"`)
	})
}

func TestMembersOutlastTheGivenServer(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		e := startEnsemble(t)
		e.Leader()
		c := consoletest.For(t, e.Addr(1), "")
		members(c)
		for _, step := range []struct {
			stop int
			want string
		}{{1, "[1:down 2:ready 3:ready]"}, {2, "[1:down 2:down 3:not-ready]"}} {
			e.Stop(step.stop)
			time.Sleep(time.Minute) // longer than the console keeps the list
			var got []string
			for _, m := range members(c) {
				got = append(got, m.ID+":"+m.State)
			}
			if fmt.Sprint(got) != step.want {
				t.Errorf("without server %d: %v", step.stop, got)
			}
		}
	})
}

func TestFiguresSayWhatToSwitchOn(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		e := servertest.NewEnsemble(t, "pp", options(keys{"4lw.commands.whitelist": "srvr"}))
		e.Start()
		e.Leader()
		c := consoletest.For(t, e.Addr(), "")
		c.Get("/api/v1/ensemble").Want(http.StatusOK, "add conf to 4lw", "add mntr to 4lw", `"mode":"leader"`, `"flush_ms":null`)
		c.Get("/api/v1/load").Want(http.StatusOK, "add tops to 4lw")
		c.Get("/api/v1/doctor").Want(http.StatusOK, "4lw.commands.whitelist")
		c.Do("POST", "/api/v1/handover", nil).Want(http.StatusConflict, "Append hand to 4lw.commands.whitelist")
	})
}

func TestLoadAndSpaceInAChroot(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s := servertest.Start(t, options(nil))
		writer := servertest.Connect(t, s.Addr())
		for _, path := range []string{"/app", "/app/hot", "/app/hot/deep", "/apple"} {
			create(t, writer, path, "12345", zk.OpenACL)
		}
		c := consoletest.For(t, s.Addr()+"/app", "")
		var frame top.Frame
		testutil.Await(t, "a busy path", func() bool {
			time.Sleep(time.Second)
			writer.Get(t.Context(), "/app/hot")
			writer.Get(t.Context(), "/apple")
			c.Get("/api/v1/load?sort=bytes&rows=5").Into(&frame)
			return slices.ContainsFunc(frame.Paths, func(r usage.Row) bool { return r.Name == "/hot" && r.Requests > 0 })
		})
		if len(frame.Paths) != 1 || len(frame.Clients) == 0 || len(frame.Operations) == 0 {
			t.Errorf("%+v", frame)
		}
		c.Get("/api/v1/load?sort=size").Want(http.StatusBadRequest)
		c.Do("POST", "/api/v1/handover", nil).Want(http.StatusConflict, "NoHandOver")

		lines := strings.Split(strings.TrimSpace(c.Get("/api/v1/space?path=/&depth=1").Want(http.StatusOK, `"done":true`).Body), "\n")
		var last struct{ Area space.Area }
		must(t, json.Unmarshal([]byte(lines[len(lines)-1]), &last))
		if got := fmt.Sprint(last.Area); got != "{{/ 15 3 0} [{{/hot 10 2 0} [] 0}] 0}" {
			t.Errorf("the map is %s", got)
		}
		c.Get("/api/v1/space?path=/apple").Want(http.StatusNotFound)
	})
}

func TestLoadHasLimitsAndHolders(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s := servertest.Start(t, options(keys{"limit.billing": "path:/billing writes=500"}))
		writer := servertest.Connect(t, s.Addr())
		must(t, writer.AddAuth(t.Context(), "digest", []byte("ann:secret")))
		create(t, writer, "/billing", strings.Repeat("x", 100_000), zk.CreatorAllACL)
		c := consoletest.For(t, s.Addr(), s.ConfigFile())
		var frame top.Frame
		c.Get("/api/v1/load").Into(&frame)
		if server := frame.Servers[0]; server.Requests.Known() || !server.Watches.Known() {
			t.Errorf("the first answer must have counts and no rates: %+v", server)
		}

		create(t, writer, "/billing/a", "", zk.OpenACL)
		time.Sleep(time.Second)
		c.Get("/api/v1/load").Want(http.StatusOK, `"figures":"writes=500"`, `"kind":"znodes","name":"/billing"`, "use a certificate that may list them").Into(&frame)
		if frame.Rules[0].Writes != 1 || frame.Servers[0].Requests != 1 {
			t.Errorf("%+v", frame)
		}
		c.Get("/api/v1/doctor").Want(http.StatusOK, `"config":"`)
	})
}

// slowConn takes a second for each read.
type slowConn struct{ net.Conn }

func (c slowConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	time.Sleep(time.Second)
	return n, err
}

func TestSlowMapOfSpaceArrivesInSteps(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		e := consoletest.Ensemble(t, "default", servertest.Start(t, options(nil)).Addr())
		e.Login.Dialer = func(ctx context.Context, addr string) (net.Conn, error) {
			conn, err := testnet.Dialer(t)(ctx, addr)
			return slowConn{conn}, err
		}
		c := consoletest.Start(t, console.Options{Ensembles: []*api.Ensemble{e}})
		body := c.Get("/api/v1/space?path=/").Want(http.StatusOK, `"done":true`).Body
		if first, _, _ := strings.Cut(body, "\n"); strings.Contains(first, `"done":true`) {
			t.Errorf("no map has come before the last: %s", body)
		}
	})
}

func TestTheDoctorFollowsTheMembers(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		e := startEnsemble(t)
		leader := e.Leader()
		c := consoletest.For(t, e.Addr(), "")
		c.Get("/api/v1/doctor").Want(http.StatusOK)
		e.Server(leader%3 + 1).Stop()
		time.Sleep(time.Second) // the list of members is then new, and the report is not
		c.Get("/api/v1/doctor").Want(http.StatusOK, "does not respond")
	})
}
