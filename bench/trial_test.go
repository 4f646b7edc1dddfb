// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"
)

// The command fails unless writes go on after the fault, under another leader where the fault calls for one.
func TestFailover(t *testing.T) {
	if err := needRoot(); err != nil {
		t.Skip(err)
	}
	for _, name := range faultNames {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			voters, runs := "3", "1"
			if name == "killed" {
				voters, runs = "5", "2"
			}
			out, err := exec.Command("zkbench", "failover", "-only", name, "-voters", voters, "-runs", runs, "-hold", "0", "paddock").CombinedOutput()
			_, row, _ := strings.Cut(string(out), "| "+name+" | paddock | ")
			if cells := strings.Split(row, " | "); err != nil || len(cells) < 2 || cells[0] == "–" || cells[1] != runs {
				t.Errorf("%v:\n%s", err, out)
			}
		})
	}
}

// endured returns the figures of paddock under a condition, by column, and the failures.
func endured(t *testing.T, c condition, d time.Duration) (map[string]float64, error) {
	t.Helper()
	s, err := newSystem(t.Context(), "paddock", t.TempDir())
	must(t, err)
	calm := calmTrial{trial{voters: 3}, d}
	calm.endure(s, t.Name(), c)
	var out strings.Builder
	err = calm.report(&out, calmColumns...)
	if calm.rows == nil {
		t.Fatal(err)
	}
	t.Log(&out)
	figures := map[string]float64{}
	for i, cell := range calm.rows[0][2:] {
		figures[calmColumns[i]], _ = strconv.ParseFloat(strings.ReplaceAll(cell, ",", ""), 64)
	}
	return figures, err
}

// Each condition shows in a figure that a slow machine only raises. Such a machine may cause elections too.
func TestConditionsHaveAnEffect(t *testing.T) {
	for _, test := range []struct {
		name, column string
		atLeast      float64
	}{
		{"distance", "median write, s", 0.06},
		{"pauses", "longest pause, s", 1.5},
		{"slow-disks", "slowest write, s", 1},
	} {
		t.Run(test.name, func(t *testing.T) {
			if err := needRoot(); err != nil && test.name == "slow-disks" {
				t.Skip("strace may not attach without root")
			}
			if figures, err := endured(t, conditions[test.name], time.Second); figures[test.column] < test.atLeast {
				t.Errorf("%s is %v, want at least %v; failures: %v", test.column, figures[test.column], test.atLeast, err)
			}
		})
	}
}

func TestFullLoadWrites(t *testing.T) {
	s := started(t, "paddock", 1)
	first, err := s.servers[0].zxid()
	must(t, err)
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	must(t, fullLoad(ctx, s))
	last, err := s.servers[0].zxid()
	must(t, err)
	if last-first < 10_000+50*16 { // the keys, and the first requests of the load
		t.Errorf("%d transactions", last-first)
	}
}

// All servers are down for longer than the sessions' timeout.
func TestCalmCountsElectionsAndLostSessions(t *testing.T) {
	figures, err := endured(t, condition{impose: func(_ context.Context, s *system) error {
		for _, srv := range s.servers {
			srv.kill()
		}
		time.Sleep(shortTimeout + time.Second)
		return errors.Join(s.servers[0].start(), s.servers[1].start(), s.servers[2].start())
	}}, time.Second)
	if err == nil || !strings.Contains(err.Error(), "needless elections") {
		t.Errorf("the result is %v", err)
	}
	if figures["elections"] < 1 || figures["failed writes"] < 1 || figures["disconnected"] < 1 || figures["lost"] < 1 {
		t.Errorf("the figures are %v", figures)
	}
}

func TestPause(t *testing.T) {
	now := clock()
	w := writer{succeeded: []success{{answered: now - 9*time.Hour}, {answered: now - 4*time.Hour}, {answered: now - time.Hour}}}
	for since, want := range map[time.Duration]time.Duration{10: 5, 8: 4, 5: 3, 2: 1} {
		if got := w.pause(now - since*time.Hour).Truncate(time.Hour); got != want*time.Hour {
			t.Errorf("the longest pause of the last %d hours is %v, want %d", since, got, want)
		}
	}
}

func TestTrialsRefuse(t *testing.T) {
	zkbench, err := exec.LookPath("zkbench")
	must(t, err)
	for args, want := range map[string]string{
		"failover -only melts paddock": "there are vanishes,",
		"failover -runs 0 paddock":     "-runs must be positive",
		"failover paddock":             "needs unshare (Debian: util-linux)",
		"calm -voters 1 paddock":       "-voters must be",
		"calm":                         "name the servers",
		"calm paddock":                 "needs strace (Debian: strace)",
		"calm -only load echo":         "cannot measure echo",
	} {
		cmd := exec.Command(zkbench, strings.Fields(args)...)
		cmd.Env = []string{"PATH=" + filepath.Dir(zkbench)}
		if out, err := cmd.CombinedOutput(); err == nil || !strings.Contains(string(out), want) {
			t.Errorf("%s: %v: %s", args, err, out)
		}
	}
}
