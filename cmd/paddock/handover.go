// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"strings"
	"time"

	"paddock/internal/ops/dial"

	"github.com/spf13/cobra"
)

func handOverCommand() *cobra.Command {
	var flags flag.FlagSet
	var settings dial.Settings
	settings.Define(&flags)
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
		RunE: func(cmd *cobra.Command, servers []string) error {
			addrs, err := serverAddrs(cmd.Context(), servers)
			if err != nil {
				return err
			}
			defer settings.Close()
			if err := settings.Load(cmd.ErrOrStderr()); err != nil {
				return &exitError{2, err}
			}
			answer, err := handOver(cmd.Context(), addrs, settings.TLS())
			if err != nil {
				return err
			}
			fmt.Fprintln(cmd.OutOrStdout(), answer)
			return nil
		},
	}
	cmd.Flags().AddGoFlagSet(&flags)
	return cmd
}

// handOver asks the servers in turn until one has handed over. It returns that server's
// answer, or the errors of all that it asked.
func handOver(ctx context.Context, servers []string, secure tlsFunc) (answer string, err error) {
	var errs []error
	for _, addr := range servers {
		answer, err := askWord(ctx, addr, "hand", secure, answerTime)
		answer = strings.TrimSpace(answer)
		switch first, _, _ := strings.Cut(answer, " "); {
		case err != nil:
		case first == "handed":
			return answer, nil
		case answer == "":
			err = fmt.Errorf("%s: no answer: this is not paddock, or a version without the word hand, or the port requires TLS", addr)
		case strings.HasSuffix(answer, "not in the whitelist."):
			err = fmt.Errorf("%s: %s Its zoo.cfg has to name it, as in 4lw.commands.whitelist=*,hand", addr, answer)
		default:
			err = fmt.Errorf("%s: %s", addr, answer)
		}
		errs = append(errs, err)
		if strings.HasPrefix(answer, "failed:") {
			break // asking another server might hand over twice
		}
	}
	return "", errors.Join(errs...)
}

// answerTime bounds the wait for a server's answer to hand.
const answerTime = 15 * time.Second
