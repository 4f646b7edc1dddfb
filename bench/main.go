// SPDX-License-Identifier: Apache-2.0

// Command zkbench measures servers that speak ZooKeeper's client protocol, side by side
// on one Linux machine. It shares no code with paddock. See README.md.
package main

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"zkbench/internal/load"
	"zkbench/internal/meter"
)

func main() {
	commands := map[string]func([]string) error{
		"table": tableMain, "compare": compareMain, "regress": regressMain, "failover": failoverMain, "calm": calmMain,
		"console": consoleMain, "streams": streamsMain, "tools": toolsMain, "flood": floodMain, "leaks": leaksMain, "steady": steadyMain, "load": loadMain, "echo": echoMain,
		"delays": delaysMain, "history": historyMain,
	}
	if len(os.Args) < 2 || commands[os.Args[1]] == nil {
		fmt.Fprintf(os.Stderr, "usage: bench/run COMMAND [-h]; the commands are %s\n", names(commands))
		os.Exit(2)
	}
	if err := commands[os.Args[1]](os.Args[2:]); err != nil {
		fmt.Fprintln(os.Stderr, "zkbench:", err)
		os.Exit(1)
	}
}

// names lists the keys of a table, for messages.
func names[V any](table map[string]V) string {
	return strings.Join(slices.Sorted(maps.Keys(table)), ", ")
}

// loadMain runs one load on servers that are running, and prints the result as JSON.
func loadMain(args []string) error {
	spec := load.Spec{}.WithDefaults()
	var pids []int
	fs := flag.NewFlagSet("load", flag.ExitOnError)
	addr := fs.String("addr", "", "the servers, `host:port,...`; the load leaves znodes below /zkb")
	fs.StringVar(&spec.Workload, "workload", "read", names(workloads))
	fs.IntVar(&spec.Conns, "conns", spec.Conns, "connections")
	fs.IntVar(&spec.InFlight, "inflight", spec.InFlight, "requests in flight on each connection")
	fs.IntVar(&spec.Size, "size", spec.Size, "bytes of a value")
	fs.IntVar(&spec.Keys, "keys", spec.Keys, "number of znodes")
	fs.IntVar(&spec.ReadPercent, "reads", spec.ReadPercent, "percent of reads in the workload mixed")
	fs.Float64Var(&spec.Rate, "rate", 0, "requests a second, instead of -inflight")
	fs.DurationVar(&spec.Warmup, "warmup", 500*time.Millisecond, "time before the measurement")
	fs.DurationVar(&spec.Duration, "d", 3*time.Second, "measured time")
	fs.Func("pid", "the servers' processes, `pid,...`, for their CPU time", func(list string) error {
		for item := range strings.SplitSeq(list, ",") {
			pid, err := strconv.Atoi(item)
			if err != nil {
				return err
			}
			pids = append(pids, pid)
		}
		return nil
	})
	fs.Parse(args)
	switch {
	case *addr == "" || fs.NArg() > 0:
		return errors.New("load: name the servers with -addr")
	case workloads[spec.Workload].send == nil:
		return fmt.Errorf("unknown workload %q; there are %s", spec.Workload, names(workloads))
	case min(spec.Conns, spec.InFlight, spec.Keys) < 1 || spec.Size < 0 || spec.Rate < 0:
		return errors.New("-conns, -inflight and -keys must be positive, -size and -rate not negative")
	}
	addrs := strings.Split(*addr, ",")
	if err := prepare(addrs[0], spec); err != nil {
		return err
	}
	result, err := runLoad(addrs, meter.Tree(pids...), spec)
	if err != nil {
		return err
	}
	out := json.NewEncoder(os.Stdout)
	out.SetIndent("", "  ")
	return out.Encode(result)
}
