// SPDX-License-Identifier: Apache-2.0

package main

import (
	"errors"
	"flag"
	"time"

	"github.com/spf13/cobra"

	"paddock/internal/ops/dial"
	"paddock/internal/ops/words"
)

func readinessCommand() *cobra.Command {
	var flags flag.FlagSet
	var settings dial.Settings
	settings.Define(&flags)
	timeout := flags.Duration("timeout", 3*time.Second, "how long to wait for each answer")
	cmd := &cobra.Command{
		Use:   "status [HOST:PORT...]",
		Short: "print whether servers are ready",
		Long: `Print a line for each server (127.0.0.1:2181 if none is named): its address,
its state (ready, not-ready or down), its mode, its zxid, and the reason if it is
not ready. The command opens no session and needs no whitelist.

The exit status is 0 if all servers are ready, 1 if any is not, and 2 if the
command line is wrong. For TLS the command also reads CLIENT_JVMFLAGS.`,
		Example: `  paddock status zk1:2181 zk2:2181 zk3:2181`,
		RunE: func(cmd *cobra.Command, servers []string) error {
			if *timeout <= 0 {
				return &exitError{2, errors.New("--timeout must be positive")}
			}
			addrs, err := serverAddrs(cmd.Context(), servers)
			defer settings.Close()
			if err := errors.Join(err, settings.Load(cmd.ErrOrStderr())); err != nil {
				return &exitError{2, err}
			}
			secure := settings.TLS()
			ready, err := words.Report(cmd.OutOrStdout(), addrs, func(addr, word string) (string, error) {
				return askWord(cmd.Context(), addr, word, secure, *timeout)
			})
			if err == nil && !ready {
				return errors.New("") // the lines say why
			}
			return err
		},
	}
	cmd.Flags().AddGoFlagSet(&flags)
	return cmd
}
