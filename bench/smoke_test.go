// SPDX-License-Identifier: Apache-2.0

package main

import (
	"encoding/xml"
	"errors"
	"fmt"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"zkbench/internal/load"
)

// TestMain builds the servers and puts them on the PATH, as the script run does.
func TestMain(m *testing.M) {
	bin, err := os.MkdirTemp("", "zkbench-bin-")
	exitOn(err)
	defer os.RemoveAll(bin)
	for _, dir := range []string{".", "../cmd/paddock"} {
		if out, err := exec.Command("go", "build", "-C", dir, "-o", bin).CombinedOutput(); err != nil {
			log.Panicf("%v: %s", err, out)
		}
	}
	os.Setenv("PATH", bin+":"+os.Getenv("PATH"))
	m.Run()
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func started(t *testing.T, name string, servers int) *system {
	t.Helper()
	s, err := newSystem(t.Context(), name, t.TempDir())
	must(t, err)
	t.Cleanup(s.stop)
	must(t, s.start(servers))
	return s
}

func TestWorkloads(t *testing.T) {
	for _, name := range []string{"paddock", "echo"} {
		for _, servers := range []int{1, 3} {
			t.Run(fmt.Sprint(name, servers), func(t *testing.T) {
				s := started(t, name, servers)
				for workload := range workloads {
					r, err := s.load(s.addrs(), load.Spec{Workload: workload, Conns: 5, InFlight: 9, Keys: 1500, Ops: 500})
					if err != nil || r.Ops < 500 || r.Latency.P50 <= 0 {
						t.Errorf("%s: %v, %+v", workload, err, r)
					}
				}
				// Frames that no socket takes at once.
				r, err := s.load(s.addrs(), load.Spec{Workload: "mixed", ReadPercent: 50, Conns: 1, InFlight: 30, Keys: 2, Size: 500_000, Ops: 60})
				if err != nil || r.CPU <= 0 {
					t.Errorf("large values: %v, %+v", err, r)
				}
			})
		}
	}
}

// A server that inherits the generator's low timer slack uses more CPU time, which biases a comparison.
func TestServersStartWithDefaultTimerSlack(t *testing.T) {
	runtime.LockOSThread() // the thread that has run a load starts the next servers
	defer runtime.UnlockOSThread()
	wrapper := filepath.Join(t.TempDir(), "server")
	script := "cat /proc/self/timerslack_ns >\"$1.slack\"\nexec paddock server \"$1\"\n"
	must(t, os.WriteFile(wrapper, []byte(script), 0o644))
	for _, name := range []string{"first", "second"} {
		s := started(t, name+"=sh "+wrapper, 3)
		for i, server := range s.servers {
			slack, err := os.ReadFile(server.file("zoo.cfg.slack"))
			must(t, err)
			if string(slack) != "50000\n" {
				t.Errorf("server %d of the %s system has a timer slack of %q ns", i+1, name, slack)
			}
		}
		_, err := s.load(s.addrs(), load.Spec{Workload: "write", Conns: 1, InFlight: 1, Keys: 1, Ops: 10})
		must(t, err)
		s.stop()
	}
}

// The generator sends as many writes as the rate asks for, by the server's own count.
func TestFixedRate(t *testing.T) {
	s := started(t, "paddock", 1)
	spec := load.Spec{Workload: "write", Conns: 2, Keys: 1, Rate: 200, Duration: time.Second}.WithDefaults()
	_, err := s.load(s.addrs(), spec)
	must(t, err)
	stat, err := exec.Command("paddock", "cli", "-server", s.addrs()[0], "stat", spec.Key(0)).Output()
	must(t, err)
	if !strings.Contains(string(stat), "dataVersion = 200\n") {
		t.Errorf("want 200 writes:\n%s", stat)
	}
}

func TestFailedRequestsFailTheLoad(t *testing.T) {
	s := started(t, "paddock", 1)
	for workload := range workloads {
		if _, err := runLoad(s.addrs(), nil, load.Spec{Workload: workload, Conns: 1, Ops: 1}.WithDefaults()); err == nil {
			t.Errorf("%s succeeds without its znodes", workload)
		}
	}
}

func TestScenarios(t *testing.T) {
	for _, p := range []phase{
		{servers: 0, scenarios: []scenario{startup, recovery(2000), historyScenarios(2000)[0]}},
		{servers: 1, scenarios: []scenario{churn, fanOut(50), amongSiblings(10), besideWatches(1000)}},
		{servers: 3, scenarios: []scenario{onSome("followers", followers, load.Spec{Workload: "read"}), failover(10), away(1000, time.Second/2)}},
	} {
		s := started(t, "paddock", p.servers)
		for _, sc := range p.scenarios {
			metrics, err := sc.run(s, time.Second/2)
			if err != nil {
				t.Errorf("%s: %v", sc.name, err)
			}
			for _, m := range metrics {
				if !(m.value > 0) && m.name != otherCores && m.name != "memory growth" {
					t.Errorf("%s: %+v", sc.name, m)
				}
			}
		}
	}
}

func TestFeatures(t *testing.T) {
	s := started(t, "paddock", 1)
	for _, sc := range []scenario{
		listWatchers(600), recursiveWatchers(5), restoredWatches(5), multiRead(5), ephemeralList(5), watchSummary(5),
	} {
		metrics, err := sc.run(s, time.Millisecond)
		if err != nil || !(metrics[0].value > 0) {
			t.Errorf("%s: %v, %+v", sc.name, err, metrics)
		}
	}
}

// Each connection has a goroutine, whose stack alone takes 2 KiB.
func TestIdleSessionsCountLiveMemory(t *testing.T) {
	s, err := newSystem(t.Context(), "paddock", t.TempDir())
	must(t, err)
	t.Cleanup(s.stop)
	s.hasAdmin = true
	must(t, s.start(1))
	metrics, err := idleSessions(200).run(s, 10*time.Millisecond)
	if err != nil || !(metrics[0].value > 2) {
		t.Errorf("%v, %+v", err, metrics)
	}
}

func TestHistoryComparesOutputs(t *testing.T) {
	wrapper := filepath.Join(t.TempDir(), "tool")
	must(t, os.WriteFile(wrapper, []byte("[ $1 != undo ] || echo more\nexec paddock \"$@\"\n"), 0o644))
	flags := []string{"-writes", "2000", "-rounds", "1", "-keep", t.TempDir(), "paddock"}
	must(t, historyMain(flags))
	err := historyMain(append(flags, "other=sh "+wrapper+" server"))
	if err == nil || !strings.Contains(err.Error(), "other prints") {
		t.Errorf("different output gives %v", err)
	}
}

func TestMixture(t *testing.T) {
	if got := fmt.Sprint(mixture("APP+A").commands()); got != "[[start-apache] [paddock server] [paddock server] [start-apache]]" {
		t.Errorf("the commands are %s", got)
	}
	s := started(t, "PPP+P", 3)
	var modes []string
	for _, srv := range s.servers {
		modes = append(modes, srv.field("srvr", "Mode: "))
	}
	if slices.Sort(modes[:3]); fmt.Sprint(modes) != "[follower follower leader observer]" {
		t.Errorf("the servers are %v", modes)
	}
	for _, args := range [][]string{{"compare", "PPP"}, {"compare", "-set", "ensemble", "PP+P"}, {"calm", "PPP"}} {
		if out, err := exec.Command("zkbench", args...).CombinedOutput(); err == nil || !strings.Contains(string(out), args[len(args)-1]) {
			t.Errorf("%q: %v: %s", args, err, out)
		}
	}
}

func TestTLS(t *testing.T) {
	s, err := newSystem(t.Context(), "paddock", t.TempDir())
	must(t, err)
	t.Cleanup(s.stop)
	s.hasTLS = true
	must(t, s.start(1))
	if _, err := dial(loopback(s.servers[0].tlsPort()), session{}, patience); err == nil {
		t.Error("the TLS port serves a plain client")
	}
	large := onAll("large", load.Spec{Workload: "mixed", Conns: 1, InFlight: 30, Keys: 2, Size: 500_000, Ops: 60})
	for _, sc := range []scenario{readDeep, large, churn} {
		if metrics, err := overTLS(sc).run(s, time.Second/2); err != nil || metrics[0].value <= 0 {
			t.Errorf("%s: %v, %+v", sc.name, err, metrics)
		}
	}

	anonymous, err := dial(s.addrs()[0], session{}, patience)
	must(t, err)
	defer anonymous.close()
	spec := load.Spec{}.WithDefaults()
	if err := anonymous.get(spec.Key(0)); err != errNoAuth {
		t.Errorf("a read without the certificate: got %v, want NoAuth", err)
	}
}

func TestEchoNeedsAMajority(t *testing.T) {
	for _, servers := range []int{3, 5} {
		t.Run(strconv.Itoa(servers), func(t *testing.T) { testEchoMajority(t, servers) })
	}
}

func testEchoMajority(t *testing.T, servers int) {
	s := started(t, "echo", servers)
	if i, err := s.leader(); i != 0 || err != nil {
		t.Errorf("server %d leads: %v", i, err)
	}
	c, err := dial(s.addrs()[0], session{}, patience)
	must(t, err)
	defer c.conn.Close()
	freeze := func(srv *server) {
		must(t, syscall.Kill(srv.pid, syscall.SIGSTOP))
		_, err := syscall.Wait4(srv.pid, nil, syscall.WUNTRACED, nil)
		must(t, err)
	}
	for i := range servers / 2 {
		freeze(s.servers[1+i])
	}
	must(t, c.ensure("/a"))
	freeze(s.servers[servers-1])
	c.timeout = 200 * time.Millisecond
	if err := c.ensure("/b"); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("a write without a majority: %v", err)
	}
}

// A server that does not start fails the command, and the others are still measured.
func TestCompare(t *testing.T) {
	out, err := exec.Command("zkbench", "compare", "-only", "^empty", "paddock", "broken=false").Output()
	if err == nil || !regexp.MustCompile(`\| memory, MiB \| [\d.]+ \[.*\] \| – \| – \|`).Match(out) {
		t.Errorf("%v:\n%s", err, out)
	}
}

func TestTable(t *testing.T) {
	var r results
	for system, rounds := range map[string][]float64{
		"paddock": {900_000, 123_456, 1},
		"apache":  {60_000, 61_728, 63_456},
		"echo":    {493_824, 493_824, 493_824},
	} {
		for _, v := range rounds {
			r.add(3, "read", system, []metric{{throughput, "ops/s", v, true}, {serverCPU, "µs/op", 1e6 / v, false}})
		}
	}
	var out strings.Builder
	r.writeTable(&out)
	const want = "| **Three servers** | | | | | | | | | |\n| read | 123,000 ops/s | 2.00 | 0.25 | 8.10 | 0.50 | 4.00 | – | – | – |\n"
	if !strings.HasSuffix(out.String(), want) {
		t.Errorf("got\n%swant\n%s", &out, want)
	}
}

func TestSummary(t *testing.T) {
	var r results
	r.add(1, read.name, "paddock", []metric{{throughput, "ops/s", 80_000, true}})
	r.add(1, read.name, "apache", []metric{{throughput, "ops/s", 40_000, true}})
	r.add(1, read.name, "echo", []metric{{throughput, "ops/s", 90_000, true}})
	r.add(ensembleSize, writeDeep.name, "etcd", []metric{{serverCPU, "µs/op", 140, false}})
	var out strings.Builder
	r.writeSummary(&out)
	const want = "| Reads per second, 50 clients | 80,000 | 40,000 | – | 2.00 | 90,000 |\n" +
		"| CPU time per pipelined write, summed over three servers | – | – | 140 µs | – | – |\n\n"
	if !strings.HasSuffix(out.String(), want) {
		t.Errorf("got\n%swant\n%s", &out, want)
	}
}

func TestEtcdTableAndChart(t *testing.T) {
	var r results
	for system, v := range map[string]float64{"paddock": 800_000, "apache": 200_000, "echo": 900_000, "etcd": 20_000} {
		r.add(1, read.name, system, []metric{{throughput, "ops/s", v, true}})
	}
	r.add(1, write.name, "paddock", []metric{{throughput, "ops/s", 1000, true}})
	var out strings.Builder
	if r.writeEtcd(&out); !strings.HasSuffix(out.String(), "| read 50×1 | 20,000 ops/s | 40.0 | – | – | – | – |\n") {
		t.Error(&out)
	}
	var chart struct {
		Bars []struct {
			Class string `xml:"class,attr"`
			Width string `xml:"width,attr"`
		} `xml:"rect"`
	}
	must(t, xml.Unmarshal(r.chart(), &chart))
	if got := fmt.Sprint(chart.Bars[1:]); got != "[{paddock 108} {apache 27} {etcd 3} {paddock 108}]" {
		t.Errorf("the bars are %s", got)
	}
}

// ClickHouse's load has paths of 115 bytes, and deletes all that it creates but its last parts.
func TestClickHouse(t *testing.T) {
	for _, path := range new(generator).paths(part{}) {
		if len(path) != 115 {
			t.Errorf("%s has %d bytes", path, len(path))
		}
	}
	s := started(t, "paddock", 1)
	spec := load.Spec{Workload: "clickhouse", Conns: 1, InFlight: 4, Keys: 1000, Ops: 3 * partLife}
	must(t, s.prepare(spec.WithDefaults()))
	znodes := func() int {
		n, err := strconv.Atoi(s.servers[0].field("srvr", "Node count: "))
		must(t, err)
		return n
	}
	before := znodes()
	_, err := s.load(s.addrs(), spec)
	must(t, err)
	if grown, want := znodes()-before, 2*(partLife-partLife/listEvery); before < spec.Keys || grown != want {
		t.Errorf("%d znodes and then %d more, want %d more", before, grown, want)
	}
}

func TestTools(t *testing.T) {
	s, err := newSystem(t.Context(), "paddock", t.TempDir())
	must(t, err)
	peaks, err := measureTools(s, 500)
	must(t, err)
	var table strings.Builder
	writePeaks(&table, []int{500}, [][]peak{peaks})
	if got := table.String(); !strings.Contains(got, "| `cli import` | ") || strings.Contains(got, " 0 |") {
		t.Error(got)
	}
}

func TestAgedData(t *testing.T) {
	s, err := newSystem(t.Context(), "paddock", t.TempDir())
	must(t, err)
	metrics, err := measureAged(s, 1)
	must(t, err)
	for _, m := range metrics {
		if m.value <= 0 {
			t.Errorf("%s: %v", m.name, m.value)
		}
	}
}

func TestConsole(t *testing.T) {
	must(t, consoleMain([]string{"-znodes", "2000", "-streams", "10", "-d", "200ms", "paddock"}))
}

func TestStreams(t *testing.T) {
	must(t, streamsMain([]string{"-znodes", "2000", "-streams", "10", "-d", "200ms", "paddock"}))
}

func TestFlood(t *testing.T) {
	s, err := newSystem(t.Context(), "paddock", t.TempDir())
	must(t, err)
	const rate = 1000
	rows, err := floodTrial{workload: "read", rate: rate, duration: time.Second, rounds: 1}.run(s)
	must(t, err)
	if limited := rows[1].floodRate[0]; limited <= 0 || limited > 3*rate || rows[1].p99[0] <= 0 { // a stall saves up a second's worth
		t.Errorf("under the rule: %+v", rows[1])
	}
}
