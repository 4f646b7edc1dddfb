// SPDX-License-Identifier: Apache-2.0

package main

import (
	"crypto/rand"
	"fmt"
	"log/slog"
	"net"

	"github.com/spf13/cobra"

	"paddock/internal/ops/dial"
	"paddock/internal/ops/past"
	"paddock/internal/server"
	"paddock/internal/web/console"
	"paddock/internal/web/console/api"
)

func consoleCommand() *cobra.Command {
	var login dial.Login
	var from string
	opt := console.Options{Version: server.Version}
	cmd := &cobra.Command{
		Use:   "console",
		Short: "serve a page for browsers, and znodes over HTTP",
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := load(&login); err != nil {
				return err
			}
			if from != "" {
				if _, err := past.Open(from); err != nil {
					return err
				}
			}
			opt.Log = slog.New(slog.NewTextHandler(cmd.ErrOrStderr(), nil))
			opt.Ensembles = []*api.Ensemble{{Name: "default", Login: &login, From: from}}
			addr, err := net.ResolveTCPAddr("tcp", opt.Listen)
			if err != nil {
				return err
			}
			query := ""
			if login.Privileged() || from != "" || !addr.IP.IsLoopback() {
				opt.Token = rand.Text()
				query = "?token=" + opt.Token
			}
			c := console.New(opt)
			defer c.Close()
			port, err := c.Listen(c)
			if err != nil {
				return err
			}
			defer port.Close()
			fmt.Fprintf(cmd.OutOrStdout(), "http://%s/%s\n", port.Addr(), query)
			<-cmd.Context().Done()
			return nil
		},
	}
	connectFlags(cmd, &login)
	f := cmd.Flags()
	f.StringVar(&opt.Listen, "listen", "127.0.0.1:9998", "serve HTTP on `HOST:PORT`")
	f.StringVar(&from, "from", "", "read history from this `SOURCE`: a zoo.cfg, a data directory or DATADIR,DATALOGDIR")
	f.BoolVar(&opt.ReadOnly, "read-only", false, "refuse every change")
	return cmd
}
