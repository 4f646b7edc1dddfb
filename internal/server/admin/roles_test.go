// SPDX-License-Identifier: Apache-2.0

package admin_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"paddock/internal/server/admin"
	"paddock/internal/test/servertest"
	"paddock/zk"
)

// decode reads the next JSON value, and keeps the order of fields and the types of numbers.
func decode(t testing.TB, d *json.Decoder) any {
	token, err := d.Token()
	must(t, err)
	switch token {
	case json.Delim('{'):
		defer d.Token()
		var o admin.Object
		for d.More() {
			o = append(o, admin.Field{Key: decode(t, d).(string), Value: decode(t, d)})
		}
		return o
	case json.Delim('['):
		defer d.Token()
		var list []any
		for d.More() {
			list = append(list, decode(t, d))
		}
		return list
	}
	if n, ok := token.(json.Number); ok {
		if token, err = n.Int64(); err != nil {
			token, _ = n.Float64()
		}
	}
	return token
}

func parse(t testing.TB, text string) admin.Object {
	d := json.NewDecoder(strings.NewReader(text))
	d.UseNumber()
	return decode(t, d).(admin.Object)
}

var (
	variableKey = regexp.MustCompile(`^(\d+|/.*)$`)
	fixedText   = regexp.MustCompile(`\.(command|error|zabstate|server_state|learner_type)$`)
)

// outline lists a value's fields in order, each once, with their types. It has the values that
// the server's role determines.
func outline(path string, value any) (lines []string) {
	add := func(more []string) {
		for _, l := range more {
			if !slices.Contains(lines, l) {
				lines = append(lines, l)
			}
		}
	}
	lines = []string{fmt.Sprintf("%s %T", path, value)}
	switch v := value.(type) {
	case admin.Object:
		for _, f := range v {
			add(outline(path+"."+variableKey.ReplaceAllString(f.Key, "*"), f.Value))
		}
	case []any:
		for _, item := range v {
			add(outline(path+"[]", item))
		}
	case bool:
		lines[0] += fmt.Sprint(" ", v)
	case string:
		if fixedText.MatchString(path) {
			lines[0] += " " + v
		}
	}
	if path == ".server_stats" {
		slices.Sort(lines) // Apache's order changes from run to run
	}
	return lines
}

var pathsAndZxids = regexp.MustCompile(`(?m)/(app|nope).*|^[0-9a-f]+: `)

// kinds returns the kinds of lines in a word's answer. Apache's server lists in no fixed order.
func kinds(text string) []string {
	return slices.Sorted(slices.Values(shape(pathsAndZxids.ReplaceAllString(text, "X"))))
}

// checkRole compares the answers of s with those that were recorded for its role.
func checkRole(t *testing.T, role string, s *servertest.Server) {
	file, err := os.ReadFile(filepath.Join("testdata", "roles", role+".txt"))
	must(t, err)
	for _, record := range strings.Split(string(file), "\n### ")[1:] {
		name, text, _ := strings.Cut(record, "\n")
		check := func() {
			var got, want []string
			if command, ok := strings.CutPrefix(name, "/"); ok {
				if again := string(parse(t, text).JSON()); again != text {
					t.Errorf("the layout is\n%s\nrecorded\n%s", again, text)
				}
				// Apache's members of an ensemble lose the text.
				text = strings.Replace(text, `"initial_configuration" : null`, `"initial_configuration" : ""`, 1)
				got, want = outline("", parse(t, run(s, command))), outline("", parse(t, text))
			} else {
				got, want = kinds(ask(t, s.Addr(), name)), kinds(text)
			}
			if !slices.Equal(got, want) {
				t.Errorf("%s: %s answers\n%q\nrecorded\n%q", role, name, got, want)
			}
		}
		if strings.HasSuffix(name, "rst") || strings.HasSuffix(name, "_reset") {
			defer check() // a reset changes the other answers
		} else {
			check()
		}
	}
}

// use gives s a session with ephemeral znodes and a watch.
func use(t testing.TB, s *servertest.Server, writes int) *zk.Client {
	c := servertest.Connect(t, s.Addr())
	for i := range writes {
		_, err := c.Create(t.Context(), fmt.Sprintf("/app%d-%d", s.ID, i), nil, zk.OpenACL, zk.Ephemeral)
		must(t, err)
	}
	_, _, _, err := c.ExistsWatch(t.Context(), "/nope")
	must(t, err)
	return c
}

func TestEveryRoleAsRecorded(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		opt := servertest.Options{Settings: map[string]string{"forceSync": "no"}}
		single := servertest.Start(t, opt)
		use(t, single, 128)
		checkRole(t, "standalone", single)

		e := servertest.NewEnsemble(t, "pppo", opt)
		e.Start(1)
		checkRole(t, "notserving", e.Server(1))
		e.Server(2).JVMFlags = "-Dreadonlymode.enabled=true"
		e.Start(2, 3, 4)
		leader := e.Server(e.Leader())
		for role, s := range map[string]*servertest.Server{"leader": leader, "follower": e.Server(leader.ID%3 + 1), "observer": e.Server(4)} {
			c := use(t, s, 128)
			checkRole(t, role, s)
			has(t, run(s, "leader"), fmt.Sprintf(`"leader_id" : %d,`, leader.ID), `"leader_ip" : "127.0.0.1"`)
			must(t, c.Close())
		}
		servertest.Await(t, "the same digests", func() bool { return ask(t, e.Addr(4), "hash") == ask(t, leader.Addr(), "hash") })
		has(t, ask(t, leader.Addr(), "hash"), "^100000080: [1-9].*\n100000100: .*\n100000180: .*\n$")
		has(t, run(leader, "observers"), `"sid" : 4,`, `"requests" : 13\d,`, `"packets_sent" : [3-9]\d\d,`, `"last_zxid" : 42949\d{5}\n`)
		run(leader, "orst")
		has(t, run(leader, "observers"), `"requests" : 0,`, `"packets_sent" : \d,`, `"packets_received" : \d,`, `"queued_packets" : \d,`)
		run(leader, "srst")
		has(t, ask(t, leader.Addr(), "srvr"), "Proposal sizes last/min/max: -1/-1/-1\n")

		// The leader ends last. Otherwise server 2 may win an election and wait initLimit for its voter.
		order := []int{4, 1, 3}
		if leader.ID == 1 {
			order = []int{4, 3, 1}
		}
		for _, id := range order {
			e.Kill(id)
		}
		servertest.Await(t, "read-only mode", func() bool { return ask(t, e.Addr(2), "isro") == "ro" })
		checkRole(t, "readonly", e.Server(2))
		has(t, ask(t, e.Addr(2), "redy"), "^not ready: it is not in sync with a leader")
	})
}

// Apache's 3.9.5 shows these zxids before the first write. Tools read the leader's epoch from them.
func TestZxidOfNewLeader(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		e := servertest.NewEnsemble(t, "p", servertest.Options{Settings: map[string]string{"standaloneEnabled": "false"}})
		for _, zxid := range []int64{0x100000000, 0x200000000} {
			e.Start()
			s := e.Server(e.Leader())
			has(t, ask(t, s.Addr(), "srvr"), fmt.Sprintf("Zxid: %#x\n", zxid))
			has(t, run(s, "zabstate"), fmt.Sprintf(`"last_zxid" : "%#x"`, zxid))
			must(t, use(t, s, 1).Close())
			has(t, ask(t, s.Addr(), "srvr"), fmt.Sprintf("Zxid: %#x\n", zxid+3))
			e.Stop(1)
		}
	})
}
