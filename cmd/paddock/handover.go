// SPDX-License-Identifier: Apache-2.0

package main

import (
	"time"

	"paddock/internal/cli/output"

	"github.com/spf13/cobra"
)

func handOverCommand() *cobra.Command {
	var ask askFlags
	cmd := &cobra.Command{
		Use:   "handover [HOST:PORT...]",
		Short: "transfer leadership to another server of the ensemble",
		Long: `Have the leader of an ensemble make its most advanced follower the leader, as
it does by itself when it is stopped by SIGTERM. No request is lost and no client
is disconnected; writes wait for some tens of milliseconds.

The servers named (127.0.0.1:2181 if there is none), by their client addresses or
by the connect string of a client, are asked one after the other until one of
them leads. A server does this only if its zoo.cfg allows the word by name:
4lw.commands.whitelist=hand

For TLS the command also reads CLIENT_JVMFLAGS, as paddock cli does.`,
		Example: `  paddock handover zk1:2181 zk2:2181 zk3:2181`,
		RunE: func(cmd *cobra.Command, args []string) error {
			addrs, err := ask.open(cmd.Context(), args)
			if err != nil {
				return err
			}
			done, err := ask.HandOver(cmd.Context(), addrs)
			if err != nil {
				return err
			}
			return output.HandOver(cmd.OutOrStdout(), done, ask.json)
		},
	}
	ask.define(cmd, 15*time.Second)
	return cmd
}
