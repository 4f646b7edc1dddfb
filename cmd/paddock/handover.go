// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"crypto/tls"
	"errors"
	"flag"
	"fmt"
	"io"
	"net"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"paddock/internal/cli"
	"paddock/zk"
)

func handOverCommand() *cobra.Command {
	var flags flag.FlagSet
	settings := cli.NewSettings(&flags)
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
			if len(servers) == 0 {
				servers = []string{"127.0.0.1:2181"}
			}
			// The chroot of a connect string does not matter here.
			addrs, _, err := zk.ParseServers(strings.Join(servers, ","))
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

// tlsFunc returns the TLS configuration for a host. A nil tlsFunc means plain text.
type tlsFunc func(host string) *tls.Config

// handOver asks the servers in turn until one has handed over. It returns that server's
// answer, or the errors of all that it asked.
func handOver(ctx context.Context, servers []string, secure tlsFunc) (answer string, err error) {
	var errs []error
	for _, addr := range servers {
		answer, err := askWord(ctx, addr, "hand", secure)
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

// answerTime bounds the wait for a server's answer to a four-letter word.
const answerTime = 15 * time.Second

// askWord sends a four-letter word to a server and returns the answer.
func askWord(ctx context.Context, addr, word string, secure tlsFunc) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, answerTime)
	defer cancel()
	dial := new(net.Dialer).DialContext
	if secure != nil {
		host, _, _ := net.SplitHostPort(addr)
		dial = (&tls.Dialer{Config: secure(host)}).DialContext
	}
	c, err := dial(ctx, "tcp", addr)
	if err != nil && secure != nil {
		return "", fmt.Errorf("%s: TLS: %w", addr, err)
	}
	if err != nil {
		return "", err
	}
	defer c.Close()
	defer context.AfterFunc(ctx, func() { c.Close() })()
	if _, err := io.WriteString(c, word); err != nil {
		return "", fmt.Errorf("%s: %w", addr, err)
	}
	b, err := io.ReadAll(c)
	if err != nil && len(b) == 0 {
		return "", fmt.Errorf("%s: %w", addr, err)
	}
	return string(b), nil
}
