// SPDX-License-Identifier: Apache-2.0

package main

import (
	"errors"
	"time"

	"paddock/internal/cli/output"

	"github.com/spf13/cobra"
)

func handOverCommand() *cobra.Command {
	var ask askFlags
	cmd := &cobra.Command{
		Use:   "handover [HOST:PORT...]",
		Short: "transfer leadership to another server",
		Long: `Transfer leadership to the most up-to-date follower, as a leader does automatically
on SIGTERM. No requests are lost and no clients are disconnected; writes pause for
tens of milliseconds.

Pass client addresses or a connect string (default 127.0.0.1:2181). The servers are
tried in turn until the leader is found. Its zoo.cfg must explicitly allow the
four-letter word: append hand to 4lw.commands.whitelist, even if that has *.

TLS settings are also read from CLIENT_JVMFLAGS.`,
		Example: `  paddock handover zk1:2181 zk2:2181 zk3:2181`,
		RunE: func(cmd *cobra.Command, args []string) error {
			addrs, err := ask.open(cmd.Context(), args)
			if err != nil {
				return err
			}
			addrs, balancerErr := ownAddrs(cmd.Context(), ask.Client, addrs)
			if len(addrs) == 0 {
				return balancerErr
			}
			done, err := ask.HandOver(cmd.Context(), addrs)
			if err != nil {
				return errors.Join(err, balancerErr) // the leader may be a member that was not reached
			}
			return output.HandOver(cmd.OutOrStdout(), done, ask.json)
		},
	}
	ask.define(cmd, 15*time.Second)
	return cmd
}
