// SPDX-License-Identifier: Apache-2.0

package members

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"paddock/internal/consensus/quorum"
	"paddock/internal/ops/probe/words"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
)

// brief returns the address, state and mode of each row.
func brief(h Health) string {
	var rows []string
	for _, r := range h.Rows {
		rows = append(rows, strings.TrimSpace(fmt.Sprint(r.Addr, " ", r.State, " ", r.Mode)))
	}
	return strings.Join(rows, ", ")
}

// An apache plays a server of Apache ZooKeeper. Without a mode, it is not serving.
type apache struct {
	id          int
	mode, lines string
}

func (a apache) respond(word string) string {
	switch {
	case a.id == 0 || word != "srvr" && word != "conf":
		return ""
	case a.mode == "":
		return notServing
	case word == "conf":
		return confOf(a.id, a.lines)
	}
	return "Zookeeper version: 3.9.5\nZxid: 0x1\nMode: " + a.mode + "\n"
}

func TestCheck(t *testing.T) {
	const abc = "a:7:8 b:7:8 c:7:8"
	type servers = map[string]apache
	first, second := apache{1, "follower", abc}, apache{2, "leader", abc}
	behindNAT := servers{
		"h:1": {1, "leader", "0.0.0.0:7:8;1 h:17:18;1"},
		"h:2": {2, "follower", "h:7:8;1 0.0.0.0:7:8;1"},
	}
	for name, tt := range map[string]struct {
		given   string
		servers servers
		ready   bool
		want    string
	}{
		"healthy": {"b:1", servers{"a:1": first, "b:1": second, "c:1": {3, "follower", abc}}, true,
			"a:1 ready follower, b:1 ready leader, c:1 ready follower"},
		"a voter is down": {"a:1", servers{"a:1": first, "b:1": second}, false,
			"a:1 ready follower, b:1 ready leader, c:1 down"},
		"a voter has no leader": {"a:1", servers{"a:1": first, "b:1": second, "c:1": {id: 3}}, false,
			"a:1 ready follower, b:1 ready leader, c:1 not-ready"},
		"leaderServes=no": {"a:1", servers{"a:1": first, "b:1": {id: 2}, "c:1": {3, "follower", abc}}, true,
			"a:1 ready follower, b:1 ready leader, c:1 ready follower"},
		"two may lead": {"a:1", servers{"a:1": first, "b:1": {id: 2}, "c:1": {id: 3}}, false,
			"a:1 ready follower, b:1 not-ready, c:1 not-ready"},
		"two leaders": {"a:1", servers{"a:1": first, "b:1": second, "c:1": {3, "leader", abc}}, false,
			"a:1 ready follower, b:1 not-ready leader, c:1 not-ready leader"},
		"other voters": {"a:1", servers{"a:1": first, "b:1": second, "c:1": {3, "follower", abc + " d:7:8"}}, false,
			"a:1 ready follower, b:1 ready leader, c:1 not-ready follower"},
		"a member runs standalone": {"a:1", servers{"a:1": first, "b:1": second, "c:1": {3, "standalone", ""}}, false,
			"a:1 ready follower, b:1 ready leader, server.3 unknown"},
		"not a member": {"d:1 a:1", servers{"a:1": {1, "leader", "a:7:8"}, "d:1": {4, "standalone", ""}}, false,
			"a:1 ready leader, d:1 not-ready standalone"},
		"NAT, one address":   {"h:1", behindNAT, false, "h:1 ready leader, server.2 unknown"},
		"NAT, all addresses": {"h:2 h:1", behindNAT, true, "h:1 ready leader, h:2 ready follower"},
		"standalone":         {"a:1", servers{"a:1": {1, "standalone", ""}}, true, "a:1 ready standalone"},
		"two standalones": {"a:1 b:1", servers{"a:1": {1, "standalone", ""}, "b:1": {1, "standalone", ""}}, false,
			"a:1 ready standalone, b:1 ready standalone"},
		"no list": {"a:1", servers{"a:1": {id: 1}}, false, "a:1 not-ready"},
	} {
		c := client(func(addr, word string) string { return tt.servers[addr].respond(word) })
		h := Check(t.Context(), c, strings.Fields(tt.given))
		if h.Ready() != tt.ready || brief(h) != tt.want {
			t.Errorf("%s: ready is %t with %s (%v)", name, h.Ready(), brief(h), h.Err)
		}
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
		"leaderServes=no, with diag":   {whitelist: "diag", extra: "leaderServes=no", askLeader: true},
		"leaderServes=no, leader only": {"srvr", "leaderServes=no", true, "pass the address of a member"},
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
						return !slices.ContainsFunc(c.Status(t.Context(), strings.Split(e.Addr(ids...), ",")),
							func(s words.Status) bool { return s.State != words.Ready })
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

				h := Check(t.Context(), c, given)
				if tt.wantErr != "" {
					if h.Ready() || !strings.Contains(fmt.Sprint(h.Err), tt.wantErr) {
						t.Errorf("%s: %v", brief(h), h.Err)
					}
					return
				}
				if !h.Ready() || len(h.Rows) != 4 || h.Rows[2].Mode != "leader" || h.CanLose() != 1 {
					t.Fatalf("%s: %v", brief(h), h.Err)
				}
				e.Stop(1)
				h = Check(t.Context(), c, given)
				if h.Ready() || h.Rows[0].State != words.Down || h.CanLose() != 0 {
					t.Errorf("without a voter: %s", brief(h))
				}
			})
		})
	}
}

func TestCanLose(t *testing.T) {
	const threeGroups = "group.1=1:2:3 group.2=4:5:6 group.3=7:8:9"
	for _, tt := range []struct {
		voters, down int // the last voters are down
		rule         string
		want         int
	}{
		{1, 0, "", 0}, {2, 0, "", 0}, {3, 0, "", 1}, {3, 1, "", 0}, {3, 2, "", -1}, {4, 0, "", 1}, {5, 0, "", 2},
		{3, 0, "group.1=1:2:3 weight.2=3", 0},
		{5, 0, "group.1=1:2:3:4:5 weight.3=2 weight.4=2", 1},
		{5, 2, "group.1=1:2:3:4:5 weight.4=0 weight.5=0", 1},
		{9, 0, threeGroups, 3}, {9, 1, threeGroups, 2}, {9, 3, threeGroups, 1}, {9, 5, threeGroups, -1},
	} {
		var h Health
		lines := strings.Fields(tt.rule)
		for id := range int64(tt.voters) {
			lines = append(lines, fmt.Sprintf("server.%d=h%[1]d:7:8", id+1))
			if int(id) < tt.voters-tt.down {
				h.Rows = append(h.Rows, Row{new(id + 1), words.Status{State: words.Ready}})
			}
		}
		var err error
		h.Config, err = quorum.Parse(strings.Join(lines, "\n"))
		if err != nil {
			t.Fatal(err)
		}
		if got := h.CanLose(); got != tt.want {
			t.Errorf("%+v: got %d", tt, got)
		}
	}
}
