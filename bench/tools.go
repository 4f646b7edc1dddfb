// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"syscall"

	"zkbench/internal/load"
)

// A peak is the most resident memory that a process has had.
type peak struct {
	name string
	mib  float64
}

// toolsMain measures the memory of paddock's data tools, beside a server with znodes of 100 bytes,
// and the costs of History and undo on aged data.
func toolsMain(args []string) error {
	fs := flag.NewFlagSet("tools", flag.ExitOnError)
	list := fs.String("znodes", "100000,1000000", "the sizes of the tree, `N,...`")
	logs := fs.Int("logs", 10, "the aged data set has `N` logs, and then ten times as many")
	fs.Parse(args)
	var sizes []int
	for item := range strings.SplitSeq(*list, ",") {
		n, err := strconv.Atoi(item)
		if err != nil || n < 1 || *logs < 1 || fs.NArg() > 0 {
			return errors.New("tools takes only -znodes and -logs, with positive numbers")
		}
		sizes = append(sizes, n)
	}
	return withSystems([]string{"paddock"}, func(_ context.Context, systems []*system) error {
		var columns [][]peak
		for _, n := range sizes {
			peaks, err := measureTools(systems[0], n)
			if err != nil {
				return err
			}
			columns = append(columns, peaks)
		}
		writePeaks(os.Stdout, sizes, columns)
		return writeAged(os.Stdout, systems[0], *logs)
	})
}

func measureTools(s *system, znodes int) (peaks []peak, err error) {
	defer s.stop()
	spec := load.Spec{Workload: "read", Keys: znodes}.WithDefaults()
	s.hasAdmin = true
	if err := s.start(1); err != nil {
		return nil, err
	}
	if err := s.prepare(spec); err != nil {
		return nil, err
	}
	srv, key := s.servers[0], spec.Key(znodes/2)
	srv.kill() // the load has left garbage
	if err := srv.restart(key); err != nil {
		return nil, err
	}
	filled, err := srv.zxid()
	note := func(name string, mib float64) {
		if name != "" && err == nil {
			peaks = append(peaks, peak{name, mib})
			fmt.Fprintf(os.Stderr, "%s znodes, %s: %.0f MiB\n", grouped(znodes), name, mib)
		}
	}
	// run takes the status that means success.
	run := func(name string, status int, words ...string) {
		if err == nil {
			var mib float64
			mib, err = peakOfCommand(s.ctx, status, append([]string{s.command[0]}, words...))
			note(name, mib)
		}
	}
	cfg, backup, export, addr := srv.file("zoo.cfg"), srv.file("backup"), srv.file("export.json"), srv.addr(false)
	note("the server", peakOfProcess(srv.pid))
	run("", 0, "backup", "--fast", "--from", cfg, backup)
	run("", 0, "cli", "-server", addr, "set", key, "changed")
	run("`get` of one znode", 0, "get", key, "--from", cfg)
	run("`diff`", 1, "diff", fmt.Sprintf("%#x", filled), "now", "--from", cfg)
	run("`snapshot compare`", 1, "snapshot", "compare", backup, cfg)
	run("`restore --admin`", 0, "restore", "--from", backup, "--admin", srv.at(srv.adminPort()))
	note("the server during `restore --admin`", peakOfProcess(srv.pid))
	run("`cli export`", 0, "cli", "-server", addr, "export", spec.Dir, export)
	run("`cli cp`", 0, "cli", "-server", addr, "cp", spec.Dir, "/copy")
	run("`cli deleteall`", 0, "cli", "-server", addr, "deleteall", "/copy")
	run("`cli import`", 0, "cli", "-server", addr, "import", export, "/copy")
	return peaks, err
}

func peakOfCommand(ctx context.Context, status int, words []string) (mib float64, err error) {
	var stderr bytes.Buffer
	cmd := child(ctx, words...)
	cmd.Stderr = &stderr
	if err := cmd.Run(); cmd.ProcessState.ExitCode() != status {
		return 0, fmt.Errorf("%s: %v, want status %d: %s", strings.Join(words, " "), err, status, stderr.Bytes())
	}
	// Linux carries Maxrss across exec, so a small command reports the size of this process.
	return float64(cmd.ProcessState.SysUsage().(*syscall.Rusage).Maxrss) / 1024, nil
}

func peakOfProcess(pid int) (mib float64) {
	status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	_, kib, _ := strings.Cut(string(status), "VmHWM:")
	fmt.Sscan(kib, &mib)
	return mib / 1024
}

func writePeaks(w io.Writer, sizes []int, columns [][]peak) {
	fmt.Fprint(w, "| most resident memory, MiB |")
	for _, n := range sizes {
		fmt.Fprintf(w, " %s znodes |", grouped(n))
	}
	fmt.Fprintf(w, "\n|---|%s\n", strings.Repeat("--:|", len(sizes)))
	for row, p := range columns[0] {
		fmt.Fprintf(w, "| %s |", p.name)
		for _, peaks := range columns {
			fmt.Fprintf(w, " %.0f |", peaks[row].mib)
		}
		fmt.Fprintln(w)
	}
}
