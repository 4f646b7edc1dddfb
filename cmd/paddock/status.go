// SPDX-License-Identifier: Apache-2.0

package main

import (
	"errors"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"paddock/internal/cli/output"
	"paddock/internal/ops/probe/words"
)

func readinessCommand() *cobra.Command {
	var ask askFlags
	cmd := &cobra.Command{
		Use:   "status [HOST:PORT...]",
		Short: "print whether servers are ready",
		Long: `Print a line for each server (127.0.0.1:2181 if none is named): its address,
its state (ready, not-ready or down), its mode, its zxid, and the reason if it is
not ready. The command opens no session and needs no whitelist. Two leaders of one
ensemble, or of an ensemble and its successor after a recovery, are both not ready.

The exit status is 0 if all servers are ready, 1 if any is not, and 2 if the
command line is wrong. For TLS the command also reads CLIENT_JVMFLAGS.`,
		Example: `  paddock status zk1:2181 zk2:2181 zk3:2181`,
		RunE: func(cmd *cobra.Command, args []string) error {
			addrs, err := ask.open(cmd.Context(), args)
			if err != nil {
				return &exitError{2, err}
			}
			all := ask.Status(cmd.Context(), addrs)
			err = output.Status(cmd.OutOrStdout(), all, ask.json)
			if err == nil && slices.ContainsFunc(all, func(s words.Status) bool { return s.State != words.Ready }) {
				return errors.New("") // the lines say why
			}
			return err
		},
	}
	ask.define(cmd, 3*time.Second)
	return cmd
}
