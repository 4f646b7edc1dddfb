// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"paddock/internal/cli/output"
	"paddock/internal/ops/probe/words"
	"paddock/internal/sys/duration"
)

func readinessCommand() *cobra.Command {
	var ask askFlags
	var wait time.Duration
	notReady := func(s words.Status) bool { return s.State != words.Ready }
	cmd := &cobra.Command{
		Use:   "status [HOST:PORT...]",
		Short: "print whether servers are ready",
		Long: `Print one line per server (default 127.0.0.1:2181): its address, state (ready,
not-ready or down), mode, zxid, and any reason or warning. The command needs
no session or whitelist entry. In a split brain, including one between an ensemble
and its recovered successor, both leaders are reported as not ready.
On a terminal, long reasons wrap, and details and advice follow the table.

The exit status is 0 if all servers are ready, 1 if any is not, and 2 for a
usage error. TLS settings are also read from CLIENT_JVMFLAGS.`,
		Example: `  paddock status zk1:2181 zk2:2181 zk3:2181`,
		RunE: func(cmd *cobra.Command, args []string) error {
			addrs, err := ask.open(cmd.Context(), args)
			if err != nil {
				return &exitError{2, err}
			}
			deadline := time.Now().Add(wait)
			all := ask.Status(cmd.Context(), addrs)
			for slices.ContainsFunc(all, notReady) && time.Now().Before(deadline) && duration.Sleep(cmd.Context(), 100*time.Millisecond) {
				all = ask.Status(context.WithoutCancel(cmd.Context()), addrs) // Ctrl-C must not make servers look down
			}
			err = output.Status(cmd.OutOrStdout(), all, ask.json)
			output.WarnOfStandalones(cmd.ErrOrStderr(), all)
			if err == nil && slices.ContainsFunc(all, notReady) {
				return errors.New("") // the lines say why
			}
			return err
		},
	}
	ask.define(cmd, 3*time.Second)
	cmd.Flags().DurationVar(&wait, "wait", 0, "retry until all servers are ready, for up to this `TIME`, such as 1m")
	return cmd
}
