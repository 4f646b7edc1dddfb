// SPDX-License-Identifier: Apache-2.0

package members

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"paddock/internal/ops/probe/words"
	"paddock/internal/test/wordstest"
)

func client(answer func(addr, word string) string) words.Client {
	return words.Client{Timeout: time.Minute, Dial: wordstest.Dial(answer)}
}

const notServing = "This ZooKeeper instance is not currently serving requests\n"

// confOf returns a response to conf. Spaces separate the lines, whose ids count from 1.
func confOf(id int, lines string) string {
	conf := fmt.Sprintf("serverId=%d\n", id)
	if lines != "" {
		conf += "membership: \n"
	}
	for i, line := range strings.Fields(lines) {
		if !strings.Contains(line, "=") { // not a group or a weight
			conf += fmt.Sprintf("server.%d=", i+1)
		}
		conf += line + "\n"
	}
	return conf
}

// onlyA plays server 1 at the hosts that begin with a. The other servers are not serving.
func onlyA(lines string) words.Client {
	return client(func(addr, _ string) string {
		if addr[0] == 'a' {
			return confOf(1, lines)
		}
		return notServing
	})
}

func TestFind(t *testing.T) {
	const three = "a:7:8 b.example:7:8 c.example:7:8"
	for name, tt := range map[string]struct{ named, lines, want string }{
		"stated addresses":   {"a:1", "a:7:8;1 b:7:8;0.0.0.0:2 c:7:8;d:3", "[{1 a a:1} {2 b b:2} {3 c d:3}]"},
		"the same port":      {"a:1", "a:7:8 b:7:8", "[{1 a a:1} {2 b b:1}]"},
		"a shared host":      {"a:1", "a:7:8 b:7:8 b:9:10", "[{1 a a:1} {2 b } {3 b }]"},
		"one is down":        {"b:5 a:1 a:1", "a:7:8 b:7:8;5", "[{2 b b:5} {1 a a:1}]"},
		"two names":          {"a:1 alias:1", "a:7:8 b:7:8", "[{1 a a:1} {2 b b:1}]"},
		"another's loopback": {"a:1", "127.0.0.1:7:8;1 127.0.0.1:9:10;2", "[{1 127.0.0.1 a:1} {2 127.0.0.1 }]"},
		"a single server":    {"a:1", "", "[{  a:1}]"},

		"a short name is down": {"a:1 b:1", "a:7:8 b.example:7:8", "[{1 a a:1} {2 b.example b:1}]"},
		"two short names are down": {"a:1 b:1 c:1", three,
			"[{1 a a:1} {2 b.example b.example:1} {3 c.example c.example:1}]"},
		"one of two is named": {"a:1 b:1", three,
			"[{1 a a:1} {2 b.example b.example:1} {3 c.example c.example:1}]"},
		"a published port is down": {"a:1 b:2", "0.0.0.0:7:8;1 alias:9:10;1", "[{1 0.0.0.0 a:1} {2 alias b:2}]"},
		"no member is missing":     {"a:1 b:1", "a:7:8", "[{1 a a:1} {  b:1}]"},
	} {
		list, note := Find(t.Context(), onlyA(tt.lines), strings.Fields(tt.named), nil)
		if fmt.Sprint(list) != tt.want || note != "" {
			t.Errorf("%s: %v, %q, want %s", name, list, note, tt.want)
		}
	}
}

func TestFindRemembersStoppedServers(t *testing.T) {
	last := List{{"1", "a", "a:1"}, {"2", "b.example", "b:1"}, {"3", "c.example", "c:1"}}
	for named, want := range map[string]List{"b:1": last, "a:1": {{Addr: "a:1"}}} { // a is now standalone
		list, _ := Find(t.Context(), onlyA(""), strings.Fields(named), last)
		if !slices.Equal(list, want) {
			t.Errorf("%s: %v", named, list)
		}
	}
}

func TestFindRemembersServersBehindAProxy(t *testing.T) {
	last := List{{"1", "a", "a:1"}, {"2", "b", "b:1"}}
	closes := client(func(_, _ string) string { return "" })
	list, note := Find(t.Context(), closes, []string{"a:1"}, last)
	if !slices.Equal(list, last) || note != "" {
		t.Errorf("got %v, %q", list, note)
	}
}

func TestSessions(t *testing.T) {
	c := client(func(addr, word string) string {
		if addr == "a:1" {
			return " /10.0.0.7:4242[1](queued=0,sid=0x1f,est=1)\n /10.0.0.8:1[0](queued=0)\n"
		}
		return word + " is not executed because it is not in the whitelist.\n"
	})
	seats, notes := List{{Addr: "a:1"}, {Addr: "b:1"}, {ID: "3"}}.Sessions(t.Context(), c)
	if len(seats) != 1 || seats["0x1f"] != (Seat{"10.0.0.7:4242", "a:1"}) || len(notes) != 2 ||
		!strings.Contains(notes[0], "cons to 4lw.commands.whitelist of b:1") || !strings.Contains(notes[1], "server.3") {
		t.Error(seats, notes)
	}
}
