// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"paddock/internal/cli/output"
	"paddock/internal/cli/terminal"
	"paddock/internal/ops/probe/members"
	"paddock/internal/ops/probe/words"
	"paddock/internal/sys/duration"
)

func readinessCommand() *cobra.Command {
	var ask askFlags
	var wait time.Duration
	var ensemble bool
	cmd := &cobra.Command{
		Use:   "status [HOST:PORT...]",
		Short: "print whether servers are ready",
		Long: `Print one line per server (default 127.0.0.1:2181): its address, state (ready,
not-ready or down), mode, zxid, and any reason or warning. The command needs
no session or whitelist entry. In a split brain, including one between an ensemble
and its recovered successor, both leaders are reported as not ready.
On a terminal, details and advice follow the table. There and in JSON, it adds
the ID, product and version, if the server reveals them.

With --ensemble, it finds all members, and checks that any one can be restarted.
They must be ready, be of one ensemble, and agree on the voters, groups and weights.
None may have a full or hung disk, a failed repair or a refused quorum certificate.
Each paddock voter must reach the election and quorum ports of the other voters.
That tests addresses and TLS, but not SASL, nor connections from members that run
Apache or 0.13.0. Their quorum ports fail only if they time out, and a leader's
is not tested. Apache members cannot confirm their identity, and log a warning.
It asks conf, or else opens a session to read /zookeeper/config. If it
cannot infer a member's client address, as behind NAT, pass that address too.
A leader with leaderServes=no counts as ready. It cannot list the members, so
pass a follower's address. A standalone server fails the check. One or two voters
pass, with the warning "can lose 0". More voters fail if their weights make one
essential. On a terminal, the last line says how many voters can fail.

The exit status is 0 if the check passes, 1 if it fails, and 2 for a usage
error. TLS settings are also read from CLIENT_JVMFLAGS.`,
		Example: `  paddock status zk1:2181 zk2:2181 zk3:2181
  paddock status --ensemble --wait 1m zk1:2181`,
		RunE: func(cmd *cobra.Command, args []string) error {
			addrs, err := ask.open(cmd.Context(), args)
			if err != nil {
				return &exitError{2, err}
			}
			check, pause := plainStatus, 100*time.Millisecond
			if ensemble {
				check, pause = members.Check, 500*time.Millisecond // each attempt may open sessions
			}
			deadline := time.Now().Add(wait)
			v := check(cmd.Context(), ask.Client, addrs)
			for !v.Safe && time.Now().Before(deadline) && duration.Sleep(cmd.Context(), pause) {
				// Ctrl-C must not make servers look down.
				v = check(context.WithoutCancel(cmd.Context()), ask.Client, addrs)
			}
			all := v.Rows
			onTerminal := terminal.Width(cmd.OutOrStdout()) > 0
			if onTerminal || ask.json {
				ask.Identify(cmd.Context(), all)
			}
			err = output.Status(cmd.OutOrStdout(), all, ask.json)
			if err == nil && v.Summary != "" && !ask.json && onTerminal {
				_, err = fmt.Fprintf(cmd.OutOrStdout(), "\n%s\n", v.Summary)
			}
			output.WarnOfStandalones(cmd.ErrOrStderr(), all)
			if err == nil && slices.ContainsFunc(all, func(s words.Status) bool { return s.Unsafe }) {
				return errors.New(members.UnsafeAdvice)
			}
			if err == nil && !v.Safe {
				return ask.failure(slices.ContainsFunc(all, func(s words.Status) bool { return s.State == words.Down }))
			}
			return err
		},
	}
	ask.define(cmd, 3*time.Second)
	cmd.Flags().DurationVar(&wait, "wait", 0, "retry until the check passes, for up to this `TIME`, such as 1m")
	cmd.Flags().BoolVar(&ensemble, "ensemble", false, "find and check all members of the servers' ensemble")
	return cmd
}

// ownAddrs is members.OwnAddrs with a single error. The addresses are usable even if that is not nil.
func ownAddrs(ctx context.Context, c words.Client, addrs []string) (own []string, err error) {
	own, unresolved := members.OwnAddrs(ctx, c, addrs)
	for _, balancer := range unresolved {
		err = errors.Join(err, balancer)
	}
	return own, err
}

// plainStatus is like members.Check, but asks only whether the servers at addrs are ready.
func plainStatus(ctx context.Context, c words.Client, addrs []string) members.Verdict {
	rows := c.Status(ctx, addrs)
	notReady := func(s words.Status) bool { return s.State != words.Ready }
	return members.Verdict{Rows: rows, Safe: !slices.ContainsFunc(rows, notReady)}
}
