// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// A trial is what the commands failover, calm, leaks and steady share. Each tries some cases, on a new
// ensemble for each case and system, and prints a row for each.
type trial struct {
	voters int
	only   string
	logs   string

	rows     [][]string
	failures []error
}

func (t *trial) flags(command string, cases []string) *flag.FlagSet {
	fs := flag.NewFlagSet(command, flag.ExitOnError)
	fs.IntVar(&t.voters, "voters", ensembleSize, "size of the ensemble")
	fs.StringVar(&t.only, "only", strings.Join(cases, ","), "the `cases` to try")
	fs.StringVar(&t.logs, "logs", "", "keep the servers' logs in this `directory`")
	return fs
}

// chosen checks the flags, and returns the names of the cases to try.
func (t *trial) chosen(cases []string) ([]string, error) {
	if t.voters < 3 || t.voters > 9 {
		return nil, errors.New("-voters must be from 3 to 9")
	}
	chosen := strings.Split(t.only, ",")
	for _, name := range chosen {
		if !slices.Contains(cases, name) {
			return nil, fmt.Errorf("-only: unknown case %q; there are %s", name, strings.Join(cases, ", "))
		}
	}
	if t.logs != "" {
		return chosen, os.MkdirAll(t.logs, 0o755)
	}
	return chosen, nil
}

// canTry returns an error unless all systems are of one of kinds. A mixture is not, since -voters sets the size.
func canTry(systems []*system, kinds kind) error {
	for _, s := range systems {
		if s.kind&kinds == 0 || s.mixture != "" {
			return fmt.Errorf("this command cannot measure %s", s.name)
		}
	}
	return nil
}

// try starts an ensemble of s for measure, which may return both cells and an error.
func (t *trial) try(s *system, name string, measure func() (cells []string, err error)) {
	if s.ctx.Err() != nil {
		return
	}
	defer s.stop()
	var cells []string
	err := s.start(t.voters)
	if err == nil {
		cells, err = measure()
	}
	if cells != nil {
		t.rows = append(t.rows, append([]string{name, s.name}, cells...))
	}
	if err = errors.Join(err, t.keepLogs(s, name)); err != nil {
		t.failures = append(t.failures, fmt.Errorf("%s: %s: %w", s.name, name, err))
	}
}

func (t *trial) keepLogs(s *system, name string) error {
	if t.logs == "" {
		return nil
	}
	for i, srv := range s.servers {
		log, err := os.ReadFile(srv.file("log"))
		if err != nil {
			return err
		}
		if err := os.WriteFile(filepath.Join(t.logs, fmt.Sprintf("%s-%s-%d.log", s.name, name, i+1)), log, 0o644); err != nil {
			return err
		}
	}
	return nil
}

// report writes the rows as a Markdown table, and returns the failures.
func (t *trial) report(w io.Writer, columns ...string) error {
	if t.rows != nil {
		fmt.Fprintf(w, "| %d voters | server | %s |\n|---|---|%s\n", t.voters, strings.Join(columns, " | "), strings.Repeat("--:|", len(columns)))
	}
	for _, row := range t.rows {
		fmt.Fprintf(w, "| %s |\n", strings.Join(row, " | "))
	}
	return errors.Join(t.failures...)
}

var testimonyColumns = []string{"slowest write, s", "failed writes", "sessions of 4 s", "disconnected", "lost"}

// cells needs a write that has succeeded, which summon waits for.
func (t testimony) cells() []string {
	cells := []string{number(slices.Max(t.latencies)), grouped(t.failed)}
	if t.sessions == 0 {
		return append(cells, "–", "–", "–")
	}
	return append(cells, grouped(t.sessions), grouped(t.disconnected), grouped(t.lost))
}

// quickFailover returns whether paddock replaces a silent leader early. Other servers have no such metric.
func quickFailover(leader *server) string {
	if leader.system.kind == etcd {
		return "–"
	}
	return cmp.Or(leader.field("mntr", "zk_paddock_quick_failover\t"), "–")
}
