// SPDX-License-Identifier: Apache-2.0

package main

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"paddock/internal/cli/output"
	"paddock/internal/cli/terminal"
	"paddock/internal/observe/usage"
	"paddock/internal/ops/probe/top"
	"paddock/internal/sys/duration"
)

const topHelp = `Show server load (default 127.0.0.1:2181) by operation, path and client: requests,
latency, bytes, watch events, watches and ephemeral znodes. If limit.NAME keys are
set, an extra table shows what each limit is throttling.
List all servers in the ensemble, because each knows only its own clients.
A load balancer's address is replaced with the members' own addresses.

On a terminal the view is live: r, l, b, w and e change the sort order, and q quits.
Otherwise, or with --count or --json, the command prints reports.

Root and the server's user see all statistics for a local server. For other servers,
4lw.commands.whitelist must include tops. Apache ZooKeeper provides a subset, through
mntr, cons, wchc and dump. "-" means unknown, and "~" marks a rate that may be off by
more than 5 %.

The exit status is 1 if a server is missing from the last report, and 2 for a
usage error. TLS settings are also read from CLIENT_JVMFLAGS.`

const topOrders = "requests, latency, bytes, watches or ephemerals"

func topCommand() *cobra.Command {
	var ask askFlags
	var o output.Top
	var order string
	cmd := &cobra.Command{
		Use:     "top [HOST:PORT...]",
		Short:   "show the busiest operations, paths and clients",
		Long:    topHelp,
		Example: "  paddock top zk1:2181 zk2:2181 zk3:2181\n  paddock top --sort watches --json",
		RunE: func(cmd *cobra.Command, args []string) error {
			addrs, err := ask.open(cmd.Context(), args)
			if err := errors.Join(err, completeTop(&o, order)); err != nil {
				return &exitError{2, err}
			}
			addrs, err = ownAddrs(cmd.Context(), ask.Client, addrs)
			if err != nil {
				return err
			}
			poller := top.New(ask.Client, addrs)
			poller.AsOwner()
			if o.JSON = ask.json; !o.JSON && !cmd.Flags().Changed("count") {
				if screen := terminal.OpenScreen(os.Stdin, os.Stdout); screen != nil {
					defer screen.Close()
					return o.Show(cmd.Context(), screen, poller)
				}
			}
			return o.Print(cmd.Context(), cmd.OutOrStdout(), poller)
		},
	}
	ask.define(cmd, 3*time.Second)
	f := cmd.Flags()
	f.StringVar(&order, "sort", usage.Orders[0].Name, "sort `ORDER`: "+topOrders)
	o.Interval = 2 * time.Second
	f.Var((*duration.Value)(&o.Interval), "interval", "the `TIME` between reports")
	f.IntVar(&o.Rows, "rows", 10, "show at most `N` rows in each table")
	f.IntVar(&o.Count, "count", 1, "print `N` reports; 0 prints until interrupted")
	return cmd
}

// completeTop checks the flags and sets the order.
func completeTop(o *output.Top, order string) error {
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
	}
	o.Order = usage.Orders[i]
	return nil
}
