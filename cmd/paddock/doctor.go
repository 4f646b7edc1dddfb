// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"paddock/internal/cli/output"
	"paddock/internal/cli/terminal"
	"paddock/internal/ops/probe/doctor"
)

const doctorHelp = `Check a server or an ensemble, and report problems, suggested fixes and skipped
checks. Works with both paddock and Apache ZooKeeper.

With a zoo.cfg, run the command on the server's host, as its user and with its
SERVER_JVMFLAGS. It then also checks the data by loading a copy of the tree (on
Linux, it stops before memory runs out). The default is 127.0.0.1:2181, or else
a running package, archive or container installation.
Given one member, the command discovers the others. It never modifies znodes or
server files, so it can check a running Apache server's zoo.cfg before a migration.

The exit status is 0 if there are no errors or warnings, 1 if there are, 2 for a
usage error, and 130 if interrupted. TLS settings are also read from CLIENT_JVMFLAGS.`

func doctorCommand() *cobra.Command {
	var ask askFlags
	opt := doctor.Options{Env: os.Getenv, Environ: os.Environ()}
	cmd := &cobra.Command{
		Use:     "doctor [zoo.cfg | HOST:PORT]...",
		Short:   "diagnose server problems and suggest fixes",
		Long:    doctorHelp,
		Example: "  paddock doctor /etc/zookeeper/zoo.cfg\n  paddock doctor zk1:2181 zk2:2181 zk3:2181 --skip clock",
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			opt.Files, args, err = filesAndServers(args)
			switch {
			case err != nil:
			case len(opt.Files) > 0 && len(args)+len(ask.servers) == 0: // not the default server
				err = ask.load()
			default:
				opt.Addrs, err = ask.open(cmd.Context(), args)
			}
			if err != nil {
				return &exitError{2, err}
			}
			opt.Client, opt.Progress = ask.Client, terminal.NewProgress(os.Stderr)
			if len(opt.Files)+len(args)+len(ask.servers) == 0 {
				if err := ask.conn.Doctor(cmd.Context(), &opt); err != nil {
					return err
				}
			}
			return runDoctor(cmd, opt, &ask)
		},
	}
	ask.define(cmd, 5*time.Second)
	cmd.Flags().StringSliceVar(&opt.Skip, "skip", nil, "skip these `checks`: "+strings.Join(doctor.Checks, ", "))
	return cmd
}

func runDoctor(cmd *cobra.Command, opt doctor.Options, ask *askFlags) error {
	report, err := doctor.Examine(cmd.Context(), opt)
	switch {
	case errors.Is(err, context.Canceled):
		return &exitError{130, errors.New("interrupted")}
	case err != nil:
		return &exitError{2, err}
	}
	if err = output.Doctor(cmd.OutOrStdout(), report, ask.json); err == nil && !report.Healthy() {
		return ask.failure(slices.ContainsFunc(report.Servers, func(s doctor.Server) bool { return s.State == "down" }))
	}
	return err
}

// filesAndServers divides arguments into configuration files and connect strings.
func filesAndServers(args []string) (files, servers []string, err error) {
	for _, arg := range args {
		info, err := os.Stat(arg)
		isPath := strings.HasSuffix(arg, ".cfg") || strings.Contains(arg, "/") && !strings.ContainsAny(arg, ":,")
		switch {
		case err == nil && info.IsDir():
			return nil, nil, fmt.Errorf("%s is a directory: name a zoo.cfg, or a server as HOST:PORT", arg)
		case err == nil:
			files = append(files, arg)
		case isPath:
			return nil, nil, err
		default:
			servers = append(servers, arg)
		}
	}
	return files, servers, nil
}
