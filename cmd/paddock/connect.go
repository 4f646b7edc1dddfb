// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"flag"
	"io"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"paddock/internal/ops/probe/words"
	"paddock/internal/ops/znodes/dial"
	"paddock/zk"
)

// A connection is a *dial.Settings, or a *dial.Login for a command that opens a session.
type connection interface {
	Define(*flag.FlagSet)
	Load(stderr io.Writer) error
	Close()
}

// connectFlags adds the flags of c to cmd.
func connectFlags(cmd *cobra.Command, c connection) {
	var flags flag.FlagSet
	c.Define(&flags)
	cmd.Flags().AddGoFlagSet(&flags)
}

// load reads the files that the flags of c name. They stay loaded until the command ends.
func load(c connection) error {
	cobra.OnFinalize(c.Close)
	if err := c.Load(os.Stderr); err != nil {
		return &exitError{2, err}
	}
	return nil
}

// askFlags are those of a command that sends four-letter words.
type askFlags struct {
	dial.Settings
	words.Client
	servers []string
	json    bool
}

func (a *askFlags) define(cmd *cobra.Command, timeout time.Duration) {
	connectFlags(cmd, &a.Settings)
	a.Timeout = timeout
	cmd.Flags().BoolVar(&a.json, "json", false, "print one JSON object per line")
	cmd.Flags().Var((*dial.Timeout)(&a.Timeout), "timeout", "how long to wait for each response: a `TIME` such as 10s, or milliseconds")
	cmd.Flags().StringArrayVar(&a.servers, "server", nil, "the servers to query, as `HOST:PORT,...` (same as an argument); may be repeated")
}

// open completes a.Client, and returns the addresses in --server and args.
func (a *askFlags) open(ctx context.Context, args []string) ([]string, error) {
	if err := load(&a.Settings); err != nil {
		return nil, err
	}
	a.Client.TLS = a.Settings.TLS()
	a.DialAlternate = words.DialAlternate
	return serverAddrs(ctx, append(a.servers, args...))
}

// serverAddrs returns the addresses in a command's arguments, which may be connect strings.
func serverAddrs(ctx context.Context, args []string) ([]string, error) {
	if len(args) == 0 {
		return []string{"127.0.0.1:2181"}, nil
	}
	var all []string
	for _, arg := range args {
		if strings.TrimSpace(strings.ReplaceAll(arg, ",", "")) == "" {
			continue
		}
		addrs, _, err := zk.LookupServers(ctx, arg) // a chroot does not matter here
		if err != nil {
			return nil, err
		}
		all = append(all, addrs...)
	}
	if len(all) == 0 {
		return nil, errors.New("the server list names no host: write host:port,host:port")
	}
	return all, nil
}
