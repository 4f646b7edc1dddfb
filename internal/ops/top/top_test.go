// SPDX-License-Identifier: Apache-2.0

package top

import (
	"encoding/json"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"paddock/internal/observe/usage"
)

// apache returns recorded answers of Apache's server.
func apache(t testing.TB) map[string]string {
	answers := map[string]string{"wchc": "0x1000018e72e0001\n\t/app/eph\n\t/app\n0x1000018e72e0000\n\t/app\n\t/nope\n\n"}
	for _, word := range []string{"srvr", "mntr", "cons", "dump"} {
		b, err := os.ReadFile("../../server/admin/testdata/4lw/standalone-loaded-" + word + ".txt")
		if err != nil {
			t.Fatal(err)
		}
		answers[word] = string(b)
	}
	return answers
}

func answering(t testing.TB, answers map[string]string) *server {
	return &server{addr: "a:1", ask: func(word string) (string, error) {
		text, ok := answers[word]
		if !ok {
			t.Errorf("top asks %s", word)
		}
		return text, nil
	}}
}

// shows looks for lines, in which a space stands for any number.
func shows(t *testing.T, lines []string, want ...string) {
	t.Helper()
	text := strings.Join(lines, "\n")
	for _, w := range want {
		if !regexp.MustCompile("(?m)^ *" + strings.ReplaceAll(regexp.QuoteMeta(w), " ", " +") + "$").MatchString(text) {
			t.Errorf("no line %q in\n%s", w, text)
		}
	}
}

func TestApache(t *testing.T) {
	answers := apache(t)
	s := answering(t, answers)
	shows(t, poll([]*server{s}).lines(0), "- - - - - - 5 2 a:1 standalone")
	later := strings.NewReplacer("recved=307", "recved=507", "recved=4,", "recved=1,", "response_bytes\t11564", "response_bytes\t31564",
		"cnt_readlatency\t5", "cnt_readlatency\t205", "sum_readlatency\t9", "sum_readlatency\t109",
		"cnt_app_read_per_namespace\t4", "cnt_app_read_per_namespace\t204", "_namespace\t1524", "_namespace\t2524")
	for word, text := range answers {
		answers[word] = later.Replace(text)
	}
	r, note, err := s.standardReport(nil, s.before.at.Add(2*time.Second))
	if note != "" || err != nil {
		t.Fatal(note, err)
	}
	f := frame{Servers: []serverRow{{Row: r.Total, Mode: "standalone"}}}
	f.sum([]usage.Report{r})
	shows(t, f.lines(0),
		"100 0.5 - 0 10k - 5 2 standalone",
		"100 0.5 - - - - - - (reads)",
		"100 - - 0 500 - - - /app/**",
		"- - - - - - 2 2 /app",
		"100 - - - - - 2 1 127.0.0.1:42474 0x1000018e72e0000",
		"- - - - - - 2 1 127.0.0.1:42480 0x1000018e72e0001") // its counters were reset
}

// The names are those of Apache's 3.9.5 with PrometheusMetricsProvider.
func TestApacheWithPrometheus(t *testing.T) {
	const mntr = "zk_readlatency_count\t2N\nzk_readlatency_sum\t1N\n" +
		"zk_read_per_namespace_count{key=\"my_app\"}\t2N\nzk_read_per_namespace_sum{key=\"my_app\"}\t8N\n"
	answers := apache(t)
	s := answering(t, answers)
	answers["mntr"] = strings.ReplaceAll(mntr, "N", ".0")
	poll([]*server{s})
	answers["mntr"] = strings.ReplaceAll(mntr, "N", "0.0")
	r, _, err := s.standardReport(nil, s.before.at.Add(time.Second))
	if err != nil {
		t.Fatal(err)
	}
	var f frame
	f.sum([]usage.Report{r})
	shows(t, f.lines(0), "18 0.5 - - - - - - (reads)", "18 - - 0 72 - - - /my_app/**")
}

func TestMissingFiguresAreExplained(t *testing.T) {
	srvr, refused := apache(t)["srvr"], " is not executed because it is not in the whitelist.\n"
	for want, answers := range map[string]map[string]string{
		"for more figures, add mntr,cons to 4lw.commands.whitelist": {"srvr": srvr, "mntr": "mntr" + refused, "cons": "cons" + refused},
		"more than 10000 watches are not listed":                    {"srvr": srvr, "mntr": "zk_watch_count\t10001\n", "cons": "\n"},
		"it is not serving requests":                                {"srvr": "This ZooKeeper instance is not currently serving requests\n"},
		errRefused.Error():                                          {"srvr": "HTTP/1.1 400 Bad Request\r\n"},
	} {
		shows(t, poll([]*server{answering(t, answers)}).lines(0), "a:1: "+want)
	}
}

func TestSumOfServers(t *testing.T) {
	var f frame
	f.sum([]usage.Report{
		{Paths: []usage.Row{{Name: "/a", Requests: 3000, MeanMs: 1, MaxMs: 9, Watches: 1, Ephemerals: 7}, {Name: "/b\x1b[2J", Requests: 10}}},
		{Paths: []usage.Row{{Name: "/a", Requests: 1000, MeanMs: 5, MaxMs: 6, Watches: 2, Ephemerals: 7, Out: 999_600}}, Unlisted: 1},
		{Paths: []usage.Row{unknownRow("/a")}},
	})
	shows(t, f.lines(0), "4k 2 9 0 1M 0 3 7 /a", `~10 0 0 0 0 0 0 0 "/b\x1b[2J"`)
}

func TestFitsASmallScreen(t *testing.T) {
	f := frame{Servers: make([]serverRow, 3), Operations: make([]usage.Row, 20), Clients: make([]usage.Row, 20),
		Paths: []usage.Row{{Name: "/services/payments/production/instances/one"}}}
	lines := f.fit(usage.Orders[0], 10, 80, 24)
	shows(t, lines, "0 - - 0 0 0 0 0 /services/pay…instances/one")
	if len(lines) != 24 {
		t.Errorf("%d lines", len(lines))
	}
}

func FuzzAnswers(f *testing.F) {
	f.Add("zk_watch_count\t1\nzk_cnt_a_read_per_namespace\t1\n" + apache(f)["cons"] + apache(f)["wchc"])
	f.Add(`{"paths":[{"name":"/\u001b","watches":null,"requests_per_second":1e308}]}`)
	f.Fuzz(func(t *testing.T, text string) {
		servers := []*server{
			answering(t, map[string]string{"srvr": "Mode: leader\n", "mntr": text, "cons": text, "wchc": text, "dump": text}),
			answering(t, map[string]string{"srvr": "Zookeeper version: -paddock-\nMode: leader\n", "tops": text, "mntr": "", "cons": ""}),
		}
		poll(servers)
		frame := poll(servers)
		if _, err := json.Marshal(frame); err != nil {
			t.Error(err)
		}
		if shown := strings.Join(frame.fit(usage.Orders[0], 10, 80, 24), ""); strings.ContainsAny(shown, "\x1b\r\n") {
			t.Errorf("the screen gets %q", shown)
		}
	})
}
