// SPDX-License-Identifier: Apache-2.0

package main

import (
	"encoding/xml"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strconv"
	"strings"
	"testing"
	"time"

	"zkbench/internal/load"
	"zkbench/internal/meter"
)

// A slow machine only raises these figures.
func TestZones(t *testing.T) {
	if err := needRoot(); err != nil {
		t.Skip(err)
	}
	out, err := exec.Command("zkbench", "compare", "-set", "production", "-only", "zones", "-rounds", "1", "-d", "200ms", "paddock", "echo").CombinedOutput()
	if err != nil {
		t.Fatalf("%v:\n%s", err, out)
	}
	for row, least := range map[string]time.Duration{
		"1×1 | measured round trip": zoneRoundTrip,
		"1×1 | measured flush":      zoneFlush,
		"1×1 | median":              zoneRoundTrip + zoneFlush,
		"50×1 | median":             zoneRoundTrip + zoneFlush,
	} {
		_, cells, _ := strings.Cut(string(out), row+", ms | ")
		var paddock, baseline float64
		fmt.Sscanf(strings.ReplaceAll(cells, ",", ""), "%f | %f", &paddock, &baseline)
		if min(paddock, baseline) < milliseconds(least) {
			t.Errorf("%s: want at least %v:\n%s", row, least, out)
		}
	}
}

// statField returns a number from the stat of a znode.
func statField(t *testing.T, s *system, path, field string) int {
	t.Helper()
	stat, err := exec.Command("paddock", "cli", "-server", s.addrs()[0], "stat", path).Output()
	must(t, err)
	n, err := strconv.Atoi(string(regexp.MustCompile(field + ` = (\d+)`).FindSubmatch(stat)[1]))
	must(t, err)
	return n
}

// The operations that the recipes count agree with the server's versions.
func TestRecipes(t *testing.T) {
	s := started(t, "paddock", 3)
	spec := load.Spec{Conns: 7, Keys: 1, Size: 500_000, Dir: "/zkb/lock", Duration: 200 * time.Millisecond}

	r, err := runState(s.addrs(), nil, spec)
	must(t, err)
	if writes := statField(t, s, spec.Key(0), "dataVersion"); r.Ops != (writes-1)*spec.Conns { // one write warms up
		t.Errorf("%d reads after %d writes", r.Ops, writes)
	}

	r, err = runLock(s.addrs(), nil, spec)
	must(t, err)
	if changes := statField(t, s, spec.Dir, "cversion"); changes < 2*r.Ops {
		t.Errorf("%d hand-offs with %d creates and deletes", r.Ops, changes)
	}
	if left := statField(t, s, spec.Dir, "numChildren"); left != 0 {
		t.Errorf("%d znodes would block the next round", left)
	}
}

func TestPredecessor(t *testing.T) {
	children := buffer{}.int(4).bytes([]byte("c")).bytes([]byte("a")).bytes([]byte("d")).bytes([]byte("b"))
	for name, want := range map[string]string{"a": "", "b": "a", "d": "c"} {
		if got := predecessor(children, name); got != want {
			t.Errorf("%s waits for %q, want %q", name, got, want)
		}
	}
}

// A thread of this process poses as a JIT compiler during the first two runs.
func TestRehearsalWaitsForTheCompiler(t *testing.T) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	rename := func(name string) { must(t, os.WriteFile("/proc/thread-self/comm", []byte(name), 0)) }
	rename("C2 CompilerThread0")
	defer rename("zkbench.test")
	pid, runs := os.Getpid(), 0
	compile := scenario{"compile", zooKeeper, func(*system, time.Duration) ([]metric, error) {
		runs++
		if runs > 2 {
			rename("zkbench.test")
		}
		for end := meter.CPU(pid) + 0.1; meter.CPU(pid) < end; {
		}
		return nil, nil
	}}
	unmarked := scenario{"unmarked", zooKeeper, func(*system, time.Duration) ([]metric, error) {
		t.Error("a scenario that is not marked as rehearsed ran during the warm-up")
		return nil, nil
	}}
	must(t, rehearse(&system{kind: zooKeeper, servers: []*server{{pid: pid}}}, append(rehearsed(compile), unmarked), time.Second, time.Hour))
	if runs != 3 {
		t.Errorf("%d runs, want 3", runs)
	}
}

func TestPlot(t *testing.T) {
	file := filepath.Join(t.TempDir(), "plot.svg")
	r := results{systems: []string{"paddock", "a<b"}}
	if r.writePlot(file) == nil {
		t.Error("a plot without figures succeeds")
	}
	r.add(3, readMix(0).name, "paddock", []metric{{throughput, "ops/s", 25_000, true}})
	r.add(3, readMix(100).name, "paddock", []metric{{throughput, "ops/s", 90_000, true}})
	r.add(5, readMix(90).name, "a<b", []metric{{throughput, "ops/s", 50_000, true}})
	must(t, r.writePlot(file))
	svg, err := os.ReadFile(file)
	must(t, err)
	var plot struct {
		Lines []struct {
			Points string `xml:"points,attr"`
		} `xml:"g>polyline"`
	}
	must(t, xml.Unmarshal(svg, &plot))
	if got := fmt.Sprint(plot.Lines); got != "[{0,165 300,22} {} {} {270,110}]" {
		t.Errorf("the lines are %s", got)
	}
}
