// SPDX-License-Identifier: Apache-2.0

package members

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"

	"paddock/internal/ops/probe/words"
)

// balanced plays servers, and at lb:1 a load balancer that takes the hidden ones in turn.
func balanced(servers map[string]apache, hidden ...apache) words.Client {
	var turn atomic.Int32
	return client(func(addr, word string) string {
		if addr == "lb:1" {
			return hidden[int(turn.Add(1))%len(hidden)].respond(word)
		}
		return servers[addr].respond(word)
	})
}

const abcLines = "a:7:8 b:7:8 c:7:8"

var one, two, three = apache{1, "follower", abcLines}, apache{2, "leader", abcLines}, apache{3, "follower", abcLines}

func TestOwnAddrs(t *testing.T) {
	type servers = map[string]apache
	for name, tt := range map[string]struct {
		given         string
		servers       servers
		want, missing string
	}{
		"reachable":      {"lb:1", servers{"a:1": one, "b:1": two, "c:1": three}, "[a:1 b:1 c:1]", ""},
		"one is down":    {"lb:1", servers{"a:1": one, "b:1": two}, "[a:1 b:1 c:1]", ""},
		"unreachable":    {"lb:1 lb:1", nil, "[]", "[{1 a } {2 b } {3 c }]"},
		"another server": {"lb:1", servers{"a:1": one, "b:1": two, "c:1": two}, "[a:1 b:1]", "[{3 c }]"},
		"an alias too":   {"lb:1 x:1", servers{"a:1": one, "x:1": one, "b:1": two, "c:1": three}, "[x:1 b:1 c:1]", ""},
		"behind NAT":     {"lb:1 h:1 h:2 h:3", servers{"h:1": one, "h:2": two, "h:3": three}, "[h:1 h:2 h:3]", ""},
		"no balancer":    {"x:1 down:1", servers{"x:1": one, "a:1": one}, "[x:1 down:1]", ""},
	} {
		own, unresolved := OwnAddrs(t.Context(), balanced(tt.servers, one, two, three), strings.Fields(tt.given))
		missing := ""
		for _, err := range unresolved {
			missing += fmt.Sprint(err.Missing)
		}
		if fmt.Sprint(own) != tt.want || missing != tt.missing {
			t.Errorf("%s: %v, missing %s", name, own, missing)
		}
	}
}

func TestFindBehindALoadBalancer(t *testing.T) {
	c := balanced(map[string]apache{"a:1": one, "b:1": two, "c:1": three}, one, two, three)
	list, note := Find(t.Context(), c, []string{"lb:1"}, nil)
	if fmt.Sprint(list) != "[{1 a a:1} {2 b b:1} {3 c c:1}]" || note != "" {
		t.Errorf("reachable: %v, %q", list, note)
	}

	c = balanced(nil, one, two, three)
	list, note = Find(t.Context(), c, []string{"lb:1"}, nil)
	if fmt.Sprint(list) != "[{  lb:1} {1 a } {2 b } {3 c }]" || !strings.Contains(note, "leads to several servers") {
		t.Errorf("unreachable: %v, %q", list, note)
	}
	v := Check(t.Context(), c, []string{"lb:1"})
	rows, summary := v.Rows, v.Summary
	if brief(rows) != "lb:1 unknown" || summary != "" || !strings.Contains(rows[0].Reason, "leads to several servers") {
		t.Errorf("unreachable: %v, %q", rows, summary)
	}
}
