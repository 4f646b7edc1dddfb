// SPDX-License-Identifier: Apache-2.0

package output

import (
	"encoding/json"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"paddock/internal/observe/usage"
	"paddock/internal/ops/probe/top"
	"paddock/internal/ops/probe/words"
	"paddock/internal/test/testutil"
	"paddock/internal/test/wordstest"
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

// answering returns a Poller of the servers a:1, b:1 and so on, which give these answers.
func answering(t testing.TB, answers ...map[string]string) top.Poller {
	dial := wordstest.Dial(func(addr, word string) string {
		text, ok := answers[addr[0]-'a'][word]
		if !ok {
			t.Errorf("top asks %s", word)
		}
		return text
	})
	return top.New(words.Client{Timeout: time.Minute, Dial: dial}, []string{"a:1", "b:1", "c:1"}[:len(answers)])
}

// polled waits for the time d, polls, and returns the tables.
func polled(t *testing.T, p top.Poller, d time.Duration) []string {
	time.Sleep(d) // under synctest, unless it is 0
	return topTables(p.Poll(t.Context()), 0)
}

const paddockSrvr = "Zookeeper version: -paddock-\nZxid: 0x1\nMode: leader\n"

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

func TestTopShowsMemory(t *testing.T) {
	server := func(holders string) map[string]string {
		return map[string]string{"srvr": paddockSrvr, "tops": `{"memory":[` + holders + `]}`}
	}
	p := answering(t,
		server(`{"kind":"all","bytes":5000,"percent_of_limit":50}, {"kind":"znodes","name":"/jobs","bytes":4000,"percent_of_limit":40},
			{"kind":"znodes","name":"/small","bytes":1000,"grown_bytes":500,"grown_at":"/small/leak","percent_of_limit":10}`),
		server(`{"kind":"all","bytes":8000,"percent_of_limit":80.5}, {"kind":"znodes","name":"/jobs","bytes":4000,"percent_of_limit":40},
			{"kind":"watches","name":"c:1","session":"0x1","bytes":3000,"percent_of_limit":30},
			{"kind":"sessions","name":"d","sessions":4,"bytes":2000,"percent_of_limit":20}`))
	got := strings.Join(memoryTable(p.Poll(t.Context()).Top(usage.Orders[0], 4).Memory), "\n")
	const want = `
 BYTES LIMIT%  MEMORY
    8k     80  all data of b:1
    1k     10  /small: grown by 500 in /small/leak
    4k     40  /jobs
    3k     30  watches of c:1 0x1
    2k     20  4 sessions of d`
	if got != want {
		t.Errorf("got%s\nwant%s", got, want)
	}
}

func TestTopShowsTheServerThatRefuses(t *testing.T) {
	server := func(fields string) map[string]string {
		return map[string]string{"srvr": paddockSrvr, "tops": `{"memory":[{"kind":"all",` + fields + `}]}`}
	}
	p := answering(t, server(`"percent_of_limit":110`), server(`"percent_of_limit":90,"refusing":["znodes"]`))
	got := strings.Join(memoryTable(p.Poll(t.Context()).Top(usage.Orders[0], 4).Memory), "\n")
	if !strings.HasSuffix(got, "90  all data of b:1: growth is refused for znodes") {
		t.Errorf("got%s", got)
	}
}

func TestTopOfApache(t *testing.T) { testutil.VirtualTime(t, testTopOfApache) }

func testTopOfApache(t *testing.T) {
	answers := apache(t)
	s := answering(t, answers)
	shows(t, polled(t, s, 0), "- - - - - - 5 2 a:1 standalone")
	later := strings.NewReplacer("recved=307", "recved=507", "recved=4,", "recved=1,", "response_bytes\t11564", "response_bytes\t31564",
		"cnt_readlatency\t5", "cnt_readlatency\t205", "sum_readlatency\t9", "sum_readlatency\t109",
		"cnt_app_read_per_namespace\t4", "cnt_app_read_per_namespace\t204", "_namespace\t1524", "_namespace\t2524")
	for word, text := range answers {
		answers[word] = later.Replace(text)
	}
	shows(t, polled(t, s, 2*time.Second),
		"100 0.5 - 0 10k - 5 2 a:1 standalone",
		"100 0.5 - - - - - - (reads)",
		"100 - - 0 500 - - - /app/**",
		"- - - - - - 2 2 /app",
		"100 - - - - - 2 1 127.0.0.1:42474 0x1000018e72e0000",
		"- - - - - - 2 1 127.0.0.1:42480 0x1000018e72e0001") // its counters were reset
}

// The names are those of Apache's 3.9.5 with PrometheusMetricsProvider.
func TestTopWithPrometheus(t *testing.T) { testutil.VirtualTime(t, testTopWithPrometheus) }

func testTopWithPrometheus(t *testing.T) {
	const mntr = "zk_readlatency_count\t2N\nzk_readlatency_sum\t1N\n" +
		"zk_read_per_namespace_count{key=\"my_app\"}\t2N\nzk_read_per_namespace_sum{key=\"my_app\"}\t8N\n"
	answers := apache(t)
	s := answering(t, answers)
	answers["mntr"] = strings.ReplaceAll(mntr, "N", ".0")
	polled(t, s, 0)
	answers["mntr"] = strings.ReplaceAll(mntr, "N", "0.0")
	shows(t, polled(t, s, time.Second), "18 0.5 - - - - - - (reads)", "18 - - 0 72 - - - /my_app/**")
}

func TestTopExplainsMissingFigures(t *testing.T) {
	srvr, refused := apache(t)["srvr"], " is not executed because it is not in the whitelist.\n"
	for want, answers := range map[string]map[string]string{
		"for more figures, add mntr,cons to 4lw.commands.whitelist": {"srvr": srvr, "mntr": "mntr" + refused, "cons": "cons" + refused},
		"more than 10000 watches are not listed":                    {"srvr": srvr, "mntr": "zk_watch_count\t10001\n", "cons": "\n"},
		"it is not serving requests":                                {"srvr": "This ZooKeeper instance is not currently serving requests\n"},
		words.ErrNotServer.Error():                                  {"srvr": "HTTP/1.1 400 Bad Request\r\n"},
	} {
		shows(t, polled(t, answering(t, answers), 0), "a:1: "+want)
	}
}

func TestTopSumsServers(t *testing.T) {
	var servers []map[string]string
	for _, r := range []usage.Report{
		{Paths: []usage.Row{{Name: "/a", Requests: 3000, MeanMs: 1, MaxMs: 9, Watches: 1, Ephemerals: 7}, {Name: "/b\x1b[2J", Requests: 10}}},
		{Paths: []usage.Row{{Name: "/a", Requests: 1000, MeanMs: 5, MaxMs: 6, Watches: 2, Ephemerals: 7, Out: 999_600}}, Unlisted: 1},
		{Paths: []usage.Row{{Name: "/a", Requests: usage.Unknown, MeanMs: usage.Unknown, MaxMs: usage.Unknown, Out: usage.Unknown,
			Watches: usage.Unknown, Ephemerals: usage.Unknown}}},
	} {
		r.Seconds = 10
		tops, err := json.Marshal(r)
		if err != nil {
			t.Fatal(err)
		}
		servers = append(servers, map[string]string{"srvr": paddockSrvr, "tops": string(tops)})
	}
	shows(t, polled(t, answering(t, servers...), 0), "4k 2 9 0 1M 0 3 7 /a", `~10 0 0 0 0 0 0 0 /b\x1b[2J`)
}

func TestTopFitsASmallScreen(t *testing.T) {
	f := top.Frame{Servers: make([]top.Server, 3), Operations: make([]usage.Row, 20), Clients: make([]usage.Row, 20),
		Paths: []usage.Row{{Name: "/services/payments/production/instances/one"}}}
	lines := Top{Order: usage.Orders[0], Rows: 10}.fit(f, 80, 24)
	shows(t, lines, "0 - - 0 0 0 0 0 /services/pay…instances/one")
	if len(lines) != 24 {
		t.Errorf("%d lines", len(lines))
	}
}

func FuzzTop(f *testing.F) {
	f.Add("zk_watch_count\t1\nzk_cnt_a_read_per_namespace\t1\n" + apache(f)["cons"] + apache(f)["wchc"])
	f.Add(`{"paths":[{"name":"/\u001b","watches":null,"requests_per_second":1e308}]}`)
	f.Fuzz(func(t *testing.T, text string) {
		p := answering(t,
			map[string]string{"srvr": "Zxid: 0x1\nMode: leader\n", "mntr": text, "cons": text, "wchc": text, "dump": text},
			map[string]string{"srvr": paddockSrvr, "tops": text, "mntr": "", "cons": ""})
		p.Poll(t.Context())
		frame := p.Poll(t.Context())
		if _, err := json.Marshal(frame); err != nil {
			t.Error(err)
		}
		if shown := strings.Join(Top{Order: usage.Orders[0], Rows: 10}.fit(frame, 80, 24), ""); strings.ContainsAny(shown, "\x1b\r\n") {
			t.Errorf("the screen gets %q", shown)
		}
	})
}

func TestTopShowsRules(t *testing.T) {
	testutil.VirtualTime(t, func(t *testing.T) {
		answers := map[string]string{"srvr": paddockSrvr}
		report := func(rules string) { answers["tops"] = `{"rules":[` + rules + `]}` }
		p := answering(t, answers)
		report(`{"name":"app","requests":1000,"waited_seconds":7}, {"name":"old","connections":0}`)
		shows(t, polled(t, p, 0), "REQ/S WRT/S BYTES/S HELD CONNS REF/S RULE", "- - - - - - app")
		report(`{"name":"app","figures":"writes=500","requests":2200,"writes":1000,"bytes":8000,"waited_seconds":107},
			{"name":"old","figures":"connections=0","connections":0,"refused_connections":6}`)
		shows(t, polled(t, p, 2*time.Second), "600 500 4k 50 - - app writes=500", "0 0 0 0 0 3 old connections=0")
		report(`{"name":"app","requests":5}`) // the server has restarted
		shows(t, polled(t, p, 2*time.Second), "- - - - - - app")
	})
}
