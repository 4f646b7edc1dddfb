// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"paddock/internal/cli/output"
	"paddock/internal/ops/target"

	"github.com/spf13/cobra"
)

// handOverFlags configure two ways to reach the leader: ask sends the four-letter word hand, and admin calls the admin
// server, which --to requires.
type handOverFlags struct {
	ask   askFlags
	admin controlFlags
	to    string // not an Int64Var, which would read the ID 010 as octal
}

func handOverCommand() *cobra.Command {
	h := handOverFlags{ask: askFlags{hasIdentity: true}}
	cmd := &cobra.Command{
		Use:   "handover [HOST:PORT... | --to ID]",
		Short: "transfer leadership to another server",
		Long: `Transfer leadership to the most up-to-date follower, as a leader does automatically
on SIGTERM. No requests are lost and no clients are disconnected; writes pause for
tens of milliseconds. The leader refuses if it cannot open the connections that the
election needs, as with expired certificates.

Without --to, pass client addresses or a connect string (default 127.0.0.1:2181). The
servers are tried in turn until the leader is found. Its zoo.cfg must explicitly allow
the four-letter word: append hand to 4lw.commands.whitelist, even if that has *.

With --to, you choose the next leader. If that member cannot lead, the command fails
with the reason, and the leader stays. If it fails during the transfer, another member
wins, and the command fails too. --to calls the current leader's admin server, so run
it on that host or pass --admin.` + rightsHelp + `

TLS settings are also read from CLIENT_JVMFLAGS.`,
		Example: `  paddock handover zk1:2181 zk2:2181 zk3:2181
  paddock handover --to 2`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if cmd.Flags().Changed("to") {
				return h.toMember(cmd, args)
			}
			return h.toAnyFollower(cmd, args)
		},
	}
	h.ask.define(cmd, 15*time.Second)
	h.admin.conn = &h.ask.conn
	h.admin.defineAdmin(cmd)
	cmd.Flags().StringVar(&h.to, "to", "", "the server `ID` of the next leader")
	return cmd
}

func (h *handOverFlags) toAnyFollower(cmd *cobra.Command, args []string) error {
	for _, flag := range []string{"admin", "auth", "auth-file"} {
		if cmd.Flags().Changed(flag) {
			return &exitError{2, fmt.Errorf("--%s requires --to", flag)}
		}
	}
	h.ask.conn.Kind = target.Anonymous // so that PADDOCK_AUTH_FILE is not read
	addrs, err := h.ask.open(cmd.Context(), args)
	if err != nil {
		return err
	}
	addrs, balancerErr := ownAddrs(cmd.Context(), h.ask.Client, addrs)
	if len(addrs) == 0 {
		return balancerErr
	}
	done, err := h.ask.HandOver(cmd.Context(), addrs)
	if err != nil {
		return errors.Join(err, balancerErr) // the leader may be a member that was not reached
	}
	return output.HandOver(cmd.OutOrStdout(), done, h.ask.json)
}

func (h *handOverFlags) toMember(cmd *cobra.Command, args []string) error {
	if len(args) > 0 || len(h.ask.servers) > 0 {
		return &exitError{2, errors.New("--to takes no client addresses: " +
			"run the command on the leader's host, or list the admin servers in --admin")}
	}
	if cmd.Flags().Changed("timeout") {
		return &exitError{2, errors.New("--timeout does not apply with --to: the leader tries for at most 10s")}
	}
	to, err := strconv.ParseInt(h.to, 10, 64)
	if err != nil {
		return &exitError{2, fmt.Errorf("--to: %q is not a server ID", h.to)}
	}
	h.admin.out.JSON = h.ask.json
	return h.admin.call(cmd, func(ctx context.Context) error {
		handed, err := h.admin.HandOver(ctx, to)
		if err != nil {
			return err
		}
		return h.admin.out.Handed(handed)
	})
}
