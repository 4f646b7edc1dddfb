// SPDX-License-Identifier: Apache-2.0

package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"paddock/internal/cli/terminal"
	"paddock/internal/observe/usage"
	"paddock/internal/ops/dial"
	"paddock/internal/ops/top"
	"paddock/internal/ops/words"
)

const topHelp = `Show who uses servers (127.0.0.1:2181 if none is named), by operation, path and
client: requests, latencies, bytes, watch events, watches and ephemeral znodes.
Name all members of an ensemble, because each knows only its own clients.

On a terminal the view is live: r, l, b, w and e change the order, and q quits.
Otherwise, and with --count or --json, the command prints reports.

4lw.commands.whitelist must allow tops. Apache's server gives fewer figures, from
mntr, cons, wchc and dump. "-" is unknown, and "~" marks a rate that may be off by
more than 5 %.

The exit status is 1 if a server is missing from the last printed report, and 2 if
the command line is wrong. For TLS the command also reads CLIENT_JVMFLAGS.`

const topOrders = "requests, latency, bytes, watches or ephemerals"

func topCommand() *cobra.Command {
	var flags flag.FlagSet
	var o top.Options
	var settings dial.Settings
	settings.Define(&flags)
	timeout := flags.Duration("timeout", 3*time.Second, "how long to wait for each answer")
	order := flags.String("sort", usage.Orders[0].Name, "the order of rows: "+topOrders)
	flags.DurationVar(&o.Interval, "interval", 2*time.Second, "the time before each report")
	flags.IntVar(&o.Rows, "rows", 10, "the most rows in each table")
	flags.IntVar(&o.Count, "count", 1, "print so many reports; 0 prints until an interrupt")
	flags.BoolVar(&o.JSON, "json", false, "print each report as one line of JSON")
	cmd := &cobra.Command{
		Use:     "top [HOST:PORT...]",
		Short:   "show the busiest operations, paths and clients",
		Long:    topHelp,
		Example: "  paddock top zk1:2181 zk2:2181 zk3:2181\n  paddock top --sort watches --json",
		RunE: func(cmd *cobra.Command, servers []string) (err error) {
			o.Servers, err = serverAddrs(cmd.Context(), servers)
			defer settings.Close()
			if err := errors.Join(err, completeTop(&o, *order, *timeout), settings.Load(cmd.ErrOrStderr())); err != nil {
				return &exitError{2, err}
			}
			o.Ask = words.Asker{TLS: settings.TLS(), Timeout: *timeout, Limit: 64 << 20}.Ask
			if !o.JSON && !cmd.Flags().Changed("count") {
				if screen := terminal.OpenScreen(os.Stdin, os.Stdout); screen != nil {
					defer screen.Close()
					return top.Show(cmd.Context(), screen, o)
				}
			}
			return top.Print(cmd.Context(), cmd.OutOrStdout(), o)
		},
	}
	cmd.Flags().AddGoFlagSet(&flags)
	return cmd
}

// completeTop checks the flags and sets the order.
func completeTop(o *top.Options, order string, timeout time.Duration) error {
	const shortest, longest = 100 * time.Millisecond, usage.Linger / 2 // a server must not stop recording in between
	i := slices.IndexFunc(usage.Orders, func(o usage.Order) bool { return o.Name == order })
	switch {
	case i < 0:
		return errors.New("--sort must be " + topOrders)
	case o.Interval < shortest || o.Interval > longest:
		return fmt.Errorf("--interval must be between %v and %v", shortest, longest)
	case o.Rows < 1 || o.Rows > usage.Listed:
		return fmt.Errorf("--rows must be between 1 and %d", usage.Listed)
	case o.Count < 0:
		return errors.New("--count must not be negative")
	case timeout <= 0:
		return errors.New("--timeout must be positive")
	}
	o.Order = usage.Orders[i]
	return nil
}
