// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"zkbench/internal/meter"
)

const (
	writesPerDay = 8_600_000 // at 100 a second
	snapCount    = 100_000   // the server's default
	busyZnodes   = 1000
	quietParent  = "/config"
	quietZnode   = "/config/db"
)

// A logShape is the kind of transaction that fills the logs, beside a few changes of quietZnode.
type logShape struct {
	name    string
	steps   int // of one request
	request func(b buffer, path []byte) buffer
}

var logShapes = []logShape{
	{"sets", 1, func(b buffer, path []byte) buffer { return b.set(1, path, make([]byte, 100)) }},
	{"multis", 4, func(b buffer, path []byte) buffer {
		child, value, start := slices.Concat(path, []byte("/part")), make([]byte, 100), len(b)
		b = b.request(1, opMulti)
		b = b.multiPart(opCheck).bytes(busyPath).int(anyVersion)
		b = b.multiPart(opSetData).bytes(path).bytes(value).int(anyVersion)
		b = b.multiPart(opCreate).znode(child, value, persistent)
		b = b.multiPart(opDelete).bytes(child).int(anyVersion)
		return b.multiEnd().end(start)
	}},
}

// historyMain runs the history tools of several builds on the same logs, and compares their output.
func historyMain(args []string) error {
	fs := flag.NewFlagSet("history", flag.ExitOnError)
	writes := fs.Int("writes", writesPerDay, "sets, or steps of multis, in the logs")
	perLog := fs.Int("snapcount", snapCount, "the server's snapCount for a day of writes")
	rounds := fs.Int("rounds", 3, "rounds of each command")
	keep := fs.String("keep", "", "keep the logs in this `directory`, and use those of an earlier run")
	fs.Parse(args)
	if *writes < 1 || *perLog < 1 || *rounds < 1 {
		return errors.New("-writes, -snapcount and -rounds must be positive")
	}
	return withSystems(fs.Args(), func(_ context.Context, builds []*system) error {
		var all results
		for _, s := range builds {
			if s.tool() == nil {
				return fmt.Errorf("this command cannot measure %s", s.name)
			}
			all.systems = append(all.systems, s.name)
		}
		defer all.writeComparison(os.Stdout)
		for _, shape := range logShapes {
			if err := shape.compare(builds, *writes, *perLog, *rounds, *keep, &all); err != nil {
				return fmt.Errorf("%s: %w", shape.name, err)
			}
		}
		return nil
	})
}

// compare lets the first build write the logs and serve the data.
func (shape logShape) compare(builds []*system, writes, perLog, rounds int, keep string, all *results) error {
	s := *builds[0]
	defer s.stop()
	if keep != "" {
		dir, err := filepath.Abs(filepath.Join(keep, fmt.Sprint(shape.name, "-", writes, "-", perLog)))
		if err != nil {
			return err
		}
		s.dir = dir
		defer func() { s.dir = "" }() // or stop would remove it
	}
	if err := shape.start(&s, writes, perLog); err != nil {
		return err
	}
	builds = slices.Clone(builds)
	var first []string
	for range rounds {
		for _, build := range builds {
			metrics, outputs, err := readHistory(build.tool(), &s)
			if err != nil {
				return fmt.Errorf("%s: %w", build.name, err)
			}
			all.add(1, shape.title(writes), build.name, metrics)
			if first == nil {
				first = outputs
			}
			if !slices.Equal(outputs, first) {
				return fmt.Errorf("%s prints\n%s\ninstead of\n%s", build.name, outputs, first)
			}
		}
		slices.Reverse(builds)
	}
	return nil
}

func (shape logShape) title(writes int) string {
	return "logs of " + grouped(writes/shape.steps) + " " + shape.name
}

// historyScenarios measure each build on logs of its own.
func historyScenarios(writes int) (all []scenario) {
	for _, shape := range logShapes {
		all = append(all, scenario{shape.title(writes), zooKeeper | needsTools, func(s *system, _ time.Duration) ([]metric, error) {
			own := *s // the settings must not reach later scenarios
			defer own.stop()
			if err := shape.start(&own, writes, snapCount); err != nil {
				return nil, err
			}
			metrics, _, err := readHistory(s.tool(), &own)
			return metrics, err
		}})
	}
	return all
}

// tool returns the words that run paddock's other commands, or nil for another server.
func (s *system) tool() []string {
	if len(s.command) < 2 || s.command[len(s.command)-1] != "server" {
		return nil
	}
	return slices.Clip(s.command[:len(s.command)-1])
}

// start starts a server and fills its logs, unless an earlier run has. A day's logs get perLog as snapCount,
// and fewer writes get as many logs, but smaller ones.
func (shape logShape) start(s *system, writes, perLog int) error {
	share := float64(writes) / writesPerDay
	s.settings = fmt.Sprintf("forceSync=no\nautopurge.purgeInterval=0\nsnapCount=%.0f\npreAllocSize=%.0f\n",
		max(1000, float64(perLog)*share), max(64, 65536*share))
	if err := s.start(1); err != nil {
		return err
	}
	srv := s.servers[0]
	if _, filled := srv.probe("/filled"); filled {
		return nil
	}
	fmt.Fprintln(os.Stderr, "writing", shape.title(writes))
	if err := shape.fill(srv.addr(false), writes); err != nil {
		return err
	}
	for range 2 { // each restart leaves a log with only the session of its probe
		syscall.Kill(srv.pid, syscall.SIGTERM)
		<-srv.exited
		if err := srv.restart("/"); err != nil {
			return err
		}
	}
	return nil
}

// fill creates quietZnode at the beginning of the logs, sets it in their middle and deletes it at their end.
func (shape logShape) fill(addr string, writes int) error {
	c, err := dial(addr, session{}, patience)
	if err != nil {
		return err
	}
	defer c.close()
	paths := []string{string(busyPath)}
	var batch buffer
	for i := range busyZnodes {
		path := fmt.Sprintf("%s/partition-%04d", busyPath, i)
		paths, batch = append(paths, path), shape.request(batch, []byte(path))
	}
	if err := c.ensure(append(paths, quietParent, quietZnode)...); err != nil {
		return err
	}
	quiet := []byte(quietZnode)
	for _, change := range []buffer{buffer{}.set(1, quiet, []byte("changed")), buffer{}.delete(1, quiet)} {
		for n := 0; n < writes/2; n += busyZnodes * shape.steps {
			if err := c.callAll(batch, busyZnodes); err != nil {
				return err
			}
		}
		if err := c.call(change); err != nil {
			return err
		}
	}
	return c.ensure("/filled")
}

// readHistory returns the CPU time of each tool on the logs of s, and what the commands have printed.
func readHistory(tool []string, s *system) (metrics []metric, outputs []string, err error) {
	from := []string{"--from", s.servers[0].file("zoo.cfg")}
	for _, words := range [][]string{
		{"history", quietZnode},
		{"undo", quietParent, "--since", "0x1", "--dry-run", "--server", s.addrs()[0]},
	} {
		var stderr bytes.Buffer
		cmd := child(s.ctx, slices.Concat(tool, words, from)...)
		cmd.Stderr = &stderr
		out, err := cmd.Output()
		if err != nil || !bytes.Contains(out, []byte(quietZnode)) {
			return nil, nil, fmt.Errorf("%s does not report %s: %v: %s%s", words[0], quietZnode, err, out, &stderr)
		}
		cpu := cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
		metrics = append(metrics, millis(toolCPU+"`"+words[0]+"`", milliseconds(cpu)))
		outputs = append(outputs, string(out))
	}
	for _, page := range []struct{ name, path string }{
		{"the first History page", "/"}, {"a quiet znode's page", quietZnode},
	} {
		ms, err := firstPageCPU(tool, s, page.path, from)
		if err != nil {
			return nil, nil, err
		}
		metrics = append(metrics, millis(toolCPU+page.name, ms))
	}
	return metrics, outputs, nil
}

// firstPageCPU starts a new console, so that no earlier page has filled its caches.
func firstPageCPU(tool []string, s *system, path string, flags []string) (ms float64, err error) {
	c, err := startConsoleOf(tool, s, consoleSize{}, flags...)
	if err != nil {
		return 0, err
	}
	defer c.kill()
	began := meter.CPU(c.pid)
	text, _, err := c.get("/api/v1/history?transactions=100&limit=1000&path=" + path)
	if err == nil && !strings.Contains(text, quietZnode) {
		err = fmt.Errorf("the History page of %s lacks %s: %.200s", path, quietZnode, text)
	}
	return 1000 * (meter.CPU(c.pid) - began), err
}
