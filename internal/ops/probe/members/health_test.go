// SPDX-License-Identifier: Apache-2.0

package members

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"paddock/internal/consensus/quorum"
	"paddock/internal/ops/probe/words"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
)

// brief returns the address, state and mode of each row.
func brief(rows []words.Status) string {
	var all []string
	for _, r := range rows {
		all = append(all, strings.TrimSpace(fmt.Sprint(r.Addr, " ", r.State, " ", r.Mode)))
	}
	return strings.Join(all, ", ")
}

func notReady(s words.Status) bool { return s.State != words.Ready }

// An apache plays a server of Apache ZooKeeper. Without a mode, it is not serving.
type apache struct {
	id          int
	mode, lines string
}

// release34 in place of lines stands for a member that runs ZooKeeper 3.4.
const release34 = "3.4"

func (a apache) respond(word string) string {
	switch {
	case a.id == 0 || word != "srvr" && word != "conf":
		return ""
	case a.mode == "":
		return notServing
	case word == "conf" && a.lines == release34:
		return confOf(a.id, "") + "quorumPort=7\n"
	case word == "conf":
		return confOf(a.id, a.lines)
	}
	return "Zookeeper version: 3.9.5\nZxid: 0x1\nMode: " + a.mode + "\n"
}

func TestCheck(t *testing.T) {
	const abc, natLines = "a:7:8 b:7:8 c:7:8", "0.0.0.0:7:8;1 h:17:18;1"
	type servers = map[string]apache
	first, second := apache{1, "follower", abc}, apache{2, "leader", abc}
	behindNAT := servers{
		"h:1": {1, "leader", natLines},
		"h:2": {2, "follower", "h:7:8;1 0.0.0.0:7:8;1"},
	}
	for name, tt := range map[string]struct {
		given   string
		servers servers
		want    string
	}{
		"healthy": {"b:1", servers{"a:1": first, "b:1": second, "c:1": {3, "follower", abc}},
			"b:1 ready leader, a:1 ready follower, c:1 ready follower"},
		"a voter has no leader": {"a:1", servers{"a:1": first, "b:1": second, "c:1": {id: 3}},
			"a:1 ready follower, b:1 ready leader, c:1 not-ready"},
		"a voter is down": {"a:1", servers{"a:1": first, "b:1": second},
			"a:1 ready follower, b:1 ready leader, c:1 down"},
		"leaderServes=no": {"a:1", servers{"a:1": first, "b:1": {id: 2}, "c:1": {3, "follower", abc}},
			"a:1 ready follower, b:1 ready leader, c:1 ready follower"},
		"leaderServes=no, behind NAT": {"h:1 h:2", servers{"h:1": {1, "follower", natLines}, "h:2": {id: 2}},
			"h:1 ready follower, h:2 ready leader"},
		"two may lead": {"a:1", servers{"a:1": first, "b:1": {id: 2}, "c:1": {id: 3}},
			"a:1 ready follower, b:1 not-ready, c:1 not-ready"},
		"a member runs standalone": {"a:1", servers{"a:1": first, "b:1": second, "c:1": {3, "standalone", abc}},
			"a:1 ready follower, b:1 ready leader, server.3 unknown"},
		"two names of one server": {"a:1", servers{"a:1": first, "b:1": second, "c:1": second},
			"a:1 ready follower, b:1 ready leader, server.3 unknown"},
		"a member has more voters": {"a:1", servers{"a:1": first, "b:1": second, "c:1": {3, "follower", abc + " d:7:8"}},
			"a:1 ready follower, b:1 ready leader, c:1 not-ready follower"},
		"the given member differs": {"c:1", servers{"a:1": first, "b:1": second, "c:1": {3, "observer", abc + ":observer"}},
			"c:1 not-ready observer, a:1 ready follower, b:1 ready leader"},
		"other weights": {"a:1", servers{"a:1": first, "b:1": second, "c:1": {3, "follower", abc + " group.1=1:2:3 weight.3=5"}},
			"a:1 ready follower, b:1 ready leader, c:1 not-ready follower"},
		"other observers": {"a:1", servers{"a:1": first, "b:1": second, "c:1": {3, "follower", abc + " d:7:8:observer"}},
			"a:1 ready follower, b:1 ready leader, c:1 ready follower"},
		"ZooKeeper 3.4": {"a:1", servers{"a:1": first, "b:1": {2, "leader", release34}, "c:1": {3, "follower", release34}},
			"a:1 ready follower, b:1 ready leader, c:1 ready follower"},
		"two ensembles": {"a:1 d:1", servers{"a:1": first, "b:1": second, "c:1": {3, "follower", abc},
			"d:1": {1, "follower", "d:7:8 e:7:8 f:7:8"}},
			"a:1 ready follower, d:1 not-ready follower, b:1 ready leader, c:1 ready follower"},
		"two leaders": {"a:1", servers{"a:1": first, "b:1": second, "c:1": {3, "leader", abc}},
			"a:1 ready follower, b:1 ready leader, c:1 not-ready leader"},
		"a shared host": {"a:1", servers{"a:1": {1, "leader", "a:7:8 a:9:10"}},
			"a:1 ready leader, server.2 unknown"},
		"NAT, one address":   {"h:1", behindNAT, "h:1 ready leader, server.2 unknown"},
		"NAT, all addresses": {"h:1 h:2", behindNAT, "h:1 ready leader, h:2 ready follower"},
		"standalone":         {"a:1", servers{"a:1": {1, "standalone", ""}}, "a:1 ready standalone, server.* unknown"},
		"no list":            {"a:1", servers{"a:1": {id: 1}}, "a:1 not-ready, server.* unknown"},
	} {
		c := client(func(addr, word string) string { return tt.servers[addr].respond(word) })
		v := Check(t.Context(), c, strings.Fields(tt.given))
		rows, summary := v.Rows, v.Summary
		if slices.ContainsFunc(rows, notReady) && strings.HasSuffix(summary, "can lose 1") {
			t.Errorf("%s: %s", name, summary)
		}
		if brief(rows) != tt.want || v.Safe == slices.ContainsFunc(rows, notReady) {
			t.Errorf("%s: %s", name, brief(rows))
		}
	}
}

func TestRepeatedSurveysSpareApacheMembers(t *testing.T) {
	for name, tt := range map[string]struct {
		hasApache, restarts bool
		response            string
		want                int32 // tests by server 1 in three surveys
	}{
		"only paddock":   {false, false, "ok\n", 3},
		"Apache":         {true, false, "ok\n", 1},
		"after restarts": {true, true, "ok\n", 3},
		"after failures": {true, false, "unreachable: server 2 (it refuses connections)\n", 3},
	} {
		var tests, started atomic.Int32
		c := client(func(addr, word string) string {
			id := int(addr[0]-'a') + 1
			switch {
			case id == 2 && tt.hasApache:
				return apache{id, "leader", "a:7:8 b:7:8"}.respond(word)
			case word == "redy":
				return "ready\n"
			case word == "srvr":
				return "Zookeeper version: 3.9.5-paddock-1\nZxid: 0x1\nMode: follower\n"
			case word == "lnge":
				return fmt.Sprintf("Server: %d\nStarted: %d\nMembers: server.1=participant server.2=participant\n",
					id, started.Load())
			case word == "link" && id == 1:
				tests.Add(1)
				return tt.response
			}
			return apache{id, "follower", "a:7:8 b:7:8"}.respond(word)
		})
		var s Survey
		for range 3 {
			s = TakeSurvey(t.Context(), c, []string{"a:1", "b:1"}, s)
			if tt.restarts {
				started.Add(1)
			}
		}
		if tests.Load() != tt.want {
			t.Errorf("%s: %d tests, want %d", name, tests.Load(), tt.want)
		}
	}
}

func TestOnlyAnInferredAddressIsDoubted(t *testing.T) {
	for lines, inferred := range map[string]bool{"a:7:8 b:7:8": true, "a:7:8;1 b:7:8;1": false} {
		servers := map[string]apache{"a:1": {1, "leader", lines}}
		c := client(func(addr, word string) string { return servers[addr].respond(word) })
		rows := Check(t.Context(), c, []string{"a:1"}).Rows
		if rows[1].State != words.Down || strings.Contains(rows[1].Reason, "inferred") != inferred {
			t.Errorf("%s: %+v", lines, rows[1])
		}
	}
}

func TestCheckThroughALoadBalancer(t *testing.T) {
	const lines = "a:7:8 b:7:8"
	servers := map[string]apache{"a:1": {1, "follower", lines}, "b:1": {2, "leader", lines}}
	var requests atomic.Int32
	c := client(func(addr, word string) string {
		if addr == "balancer:1" {
			addr = "b:1"
			if requests.Add(1) <= samples+2 { // until the members are listed
				addr = "a:1"
			}
		}
		return servers[addr].respond(word)
	})
	rows := Check(t.Context(), c, []string{"balancer:1"}).Rows
	if got := brief(rows); got != "a:1 ready follower, b:1 ready leader" {
		t.Error(got)
	}
}

func TestAdviceForMembersThatAreNotFound(t *testing.T) {
	first := apache{1, "leader", "a:7:8 b:7:8 server.300=c:7:8"}
	servers := map[string]apache{"a:1": first, "c:1": {300 % 256, "follower", first.lines}}
	c := client(func(addr, word string) string { return servers[addr].respond(word) })
	rows := Check(t.Context(), c, []string{"a:1"}).Rows
	if !strings.Contains(rows[1].Reason, "was inferred") || !strings.Contains(rows[2].Reason, "above 255 needs conf") {
		t.Errorf("%+v", rows)
	}
	servers["a:1"] = apache{1, "leader", release34}
	rows = Check(t.Context(), c, []string{"a:1"}).Rows
	if !strings.Contains(rows[1].Reason, "omit --ensemble") {
		t.Errorf("with only ZooKeeper 3.4: %+v", rows)
	}
}

func TestCheckRealServers(t *testing.T) {
	for name, tt := range map[string]struct {
		whitelist, extra string
		askLeader        bool
		wantErr          string
	}{
		"conf":                         {whitelist: "conf"},
		"the default whitelist":        {whitelist: "srvr"},
		"leaderServes=no":              {whitelist: "srvr", extra: "leaderServes=no"},
		"leaderServes=no, leader only": {"srvr", "leaderServes=no", true, "pass an ensemble member"},
		"sessions need a login": {whitelist: "srvr", extra: "enforce.auth.enabled=true\nenforce.auth.schemes=digest",
			wantErr: "add conf"},
	} {
		t.Run(name, func(t *testing.T) {
			testnet.Bubble(t, func(t *testing.T) {
				settings := map[string]string{"4lw.commands.whitelist": tt.whitelist}
				e := servertest.NewEnsemble(t, "pppo", servertest.Options{Settings: settings})
				for i, s := range e.Servers {
					e.Members[i] += ";" + s.Addr()
				}
				e.Extra = tt.extra
				c := words.Client{Timeout: servertest.Patience, Dial: testnet.NetDial(t)}
				awaitReady := func(ids ...int) {
					servertest.Await(t, "ready servers", func() bool {
						return !slices.ContainsFunc(c.Status(t.Context(), strings.Split(e.Addr(ids...), ",")), notReady)
					})
				}
				e.Start(2, 3) // so that 3 leads
				awaitReady(2)
				e.Start(1, 4)
				awaitReady(1, 4)
				given := []string{e.Addr(4)}
				if tt.askLeader {
					given = []string{e.Addr(3)}
				}

				v := Check(t.Context(), c, given)
				rows, summary := v.Rows, v.Summary
				if tt.wantErr != "" {
					if len(rows) != 2 || !notReady(rows[1]) || !strings.Contains(rows[1].Reason, tt.wantErr) {
						t.Errorf("%v", rows)
					}
					return
				}
				if len(rows) != 4 || slices.ContainsFunc(rows, notReady) || rows[3].Mode != "leader" ||
					summary != "3 of 3 voters are ready; the ensemble can lose 1" {
					t.Fatalf("%v: %s", rows, summary)
				}
				e.Stop(1)
				v = Check(t.Context(), c, given)
				rows, summary = v.Rows, v.Summary
				if rows[1].State != words.Down || summary != "2 of 3 voters are ready; the ensemble can lose 0" {
					t.Errorf("without a voter: %v: %s", rows, summary)
				}
			})
		})
	}
}

// Both addresses lead to server 1, as they can behind NAT. Only a session tells the servers apart.
func TestCheckFindsTheSameServerTwiceWithoutConf(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		settings := map[string]string{"4lw.commands.whitelist": "srvr"}
		e := servertest.NewEnsemble(t, "pp", servertest.Options{Settings: settings})
		for i, s := range e.Servers {
			e.Members[i] += ";" + s.Addr()
		}
		e.Start()
		e.Leader()
		dial := testnet.NetDial(t)
		c := words.Client{Timeout: servertest.Patience}
		c.Dial = func(ctx context.Context, network, _ string) (net.Conn, error) { return dial(ctx, network, e.Addr(1)) }
		rows := Check(t.Context(), c, []string{e.Addr(1)}).Rows
		if len(rows) != 2 || rows[1].Addr != "server.2" || !strings.Contains(rows[1].Reason, "pass its client address") {
			t.Errorf("%v", rows)
		}
	})
}

func TestFewestFailures(t *testing.T) {
	const threeGroups = "group.1=1:2:3 group.2=4:5:6 group.3=7:8:9"
	for _, tt := range []struct {
		voters, down int // the last voters are down
		rule         string
		canLose      int // -1 without a quorum
	}{
		{1, 0, "", 0}, {2, 0, "", 0}, {3, 0, "", 1}, {3, 1, "", 0}, {3, 2, "", -1}, {4, 0, "", 1}, {5, 0, "", 2},
		{3, 0, "group.1=1:2:3 weight.2=3", 0},
		{5, 0, "group.1=1:2:3:4:5 weight.3=2 weight.4=2", 1},
		{5, 2, "group.1=1:2:3:4:5 weight.4=0 weight.5=0", 1},
		{9, 0, threeGroups, 3}, {9, 1, threeGroups, 2}, {9, 3, threeGroups, 1}, {9, 5, threeGroups, -1},
	} {
		var up []int64
		lines := strings.Fields(tt.rule)
		for id := range int64(tt.voters) {
			lines = append(lines, fmt.Sprintf("server.%d=h%[1]d:7:8", id+1))
			if int(id) < tt.voters-tt.down {
				up = append(up, id+1)
			}
		}
		config, err := quorum.Parse(strings.Join(lines, "\n"))
		if err != nil {
			t.Fatal(err)
		}
		if got := fewestFailures(config, up, 0) - 1; got != tt.canLose {
			t.Errorf("%+v: got %d", tt, got)
		}
	}
}
