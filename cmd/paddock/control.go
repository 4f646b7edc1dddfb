// SPDX-License-Identifier: Apache-2.0

package main

import (
	"errors"
	"fmt"
	"net"
	"os"
	"time"

	"github.com/spf13/cobra"

	"paddock/internal/cli/output"
	"paddock/internal/cli/zkserver"
	"paddock/internal/observe/logging"
	"paddock/internal/ops/probe/words"
	"paddock/internal/ops/target"
	"paddock/internal/ops/znodes/dial"
	"paddock/internal/server/admin"
	"paddock/internal/sys/buildinfo"
)

// controlCommands returns the subcommands of paddock server, which the scripts in bin run.
func controlCommands() []*cobra.Command {
	return []*cobra.Command{
		instanceCommand("start", "start a server in the background", startInstance),
		instanceCommand("stop", "stop a background server and wait for it to exit", stopInstance),
		instanceCommand("restart", "restart a background server", stopInstance, startInstance),
		instanceCommand("print-cmd", "print the command line that start runs", printInstance),
		foregroundCommand(), modeCommand(), initializeCommand(), cleanupCommand(),
		{
			Use:   "version [zoo.cfg]",
			Short: "print the version in the format of zkServer.sh",
			Args:  cobra.MaximumNArgs(1), // zkServer.sh passes the file: see preferConfigFile
			Run: func(cmd *cobra.Command, _ []string) {
				version, built := admin.Release(buildinfo.Version)
				fmt.Fprintln(cmd.OutOrStdout(), "Apache ZooKeeper, version", version, built)
			},
		},
	}
}

// instanceCommand returns a command that runs steps on the server of a configuration file.
func instanceCommand(name, short string, steps ...func(*cobra.Command, *zkserver.Instance) error) *cobra.Command {
	return &cobra.Command{
		Use:   name + " zoo.cfg",
		Short: short,
		Args:  configFileAnd(0),
		RunE: func(cmd *cobra.Command, args []string) error {
			in, err := zkserver.Open(args[0], cmd.OutOrStdout())
			for _, step := range steps {
				if err == nil {
					err = step(cmd, in)
				}
			}
			return err
		},
	}
}

// configFileAnd accepts a configuration file and at most n more arguments.
func configFileAnd(n int) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) == 0 || args[0] == "" || len(args) > 1+n {
			return fmt.Errorf("usage: %s", cmd.UseLine())
		}
		return nil
	}
}

func startInstance(cmd *cobra.Command, in *zkserver.Instance) error {
	program, err := os.Executable()
	if err != nil {
		return err
	}
	return in.Start(cmd.Context(), program)
}

func stopInstance(cmd *cobra.Command, in *zkserver.Instance) error { return in.Stop(cmd.Context()) }

func printInstance(_ *cobra.Command, in *zkserver.Instance) error {
	program, err := os.Executable()
	if err == nil {
		in.PrintCommand(program)
	}
	return err
}

// lastWords are what Apache's server prints on standard error, by exit status.
var lastWords = map[int]string{2: "Invalid config, exiting abnormally", 3: "Unable to access datadir, exiting abnormally"}

func foregroundCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "start-foreground zoo.cfg",
		Short: "run a server with its log on standard output",
		Args:  configFileAnd(0),
		RunE: func(cmd *cobra.Command, args []string) error {
			// If Open fails, so does the server, with the right exit status.
			if in, err := zkserver.Open(args[0], cmd.OutOrStdout()); err == nil {
				if err := in.CheckDirs(); err != nil {
					return err
				}
			}
			stderr, stdout := cmd.ErrOrStderr(), logging.NewWriter(os.Stdout)
			defer stdout.Flush(flushTime)
			cmd.SetErr(stdout)
			err := cmd.Parent().RunE(cmd, args)
			if e, ok := errors.AsType[*exitError](err); ok && lastWords[e.code] != "" {
				if err.Error() != "" {
					fmt.Fprintln(stdout, "paddock:", err)
				}
				fmt.Fprintln(stderr, lastWords[e.code])
				return &exitError{e.code, zkserver.ErrReported}
			}
			return err
		},
	}
}

// modeTime bounds the wait for an answer, as in Apache's script. Only tests change it.
var modeTime = 5 * time.Second

func modeCommand() *cobra.Command {
	var conn target.Resolver
	cmd := instanceCommand("status", "print a server's client port and mode", func(cmd *cobra.Command, in *zkserver.Instance) error {
		return in.Status(func(addr string, secure bool) (srvr words.Srvr) {
			var err error
			if secure {
				// Few certificates name localhost, and Apache's script does not require it.
				conn.SkipHostnameByDefault = isLoopbackOrWildcard(addr)
				err = errors.Join(cmd.Flags().Set("tls", "true"), load(&conn))
			}
			client := conn.Words(modeTime)
			if err == nil {
				srvr, err = client.Srvr(cmd.Context(), addr)
			}
			if errors.Is(err, words.ErrNotServing) {
				if reason, _ := client.Redy(cmd.Context(), addr); reason != "" { // Apache's server gives none
					err = fmt.Errorf("%w: %s", err, output.Printable(reason))
				}
			}
			// Status covers a closed port. Another cause, such as a certificate, needs a line.
			if op, ok := errors.AsType[*net.OpError](err); err != nil && (!ok || op.Op != "dial") {
				cmd.PrintErrln("paddock:", zkserver.WithoutModes(err.Error()))
			}
			return srvr
		})
	})
	connectFlags(cmd, &conn, target.Script)
	return cmd
}

func isLoopbackOrWildcard(addr string) bool {
	host, _, _ := net.SplitHostPort(addr)
	return dial.IsLoopback(host) || net.ParseIP(host).IsUnspecified()
}

func initializeCommand() *cobra.Command {
	var id string
	var force, dryRun bool
	cmd := instanceCommand("initialize", "create the directories of a new server", func(_ *cobra.Command, in *zkserver.Instance) error {
		return in.Initialize(id, force, dryRun)
	})
	cmd.Flags().StringVar(&id, "myid", "", "write this `id` to the myid file")
	cmd.Flags().BoolVar(&force, "force", false, "first delete all snapshots and logs")
	cmd.Flags().BoolVarP(&dryRun, "dry-run", "n", false, "only print what would be deleted")
	return cmd
}

func cleanupCommand() *cobra.Command {
	var keep int
	var dryRun bool
	cmd := instanceCommand("cleanup", "remove old snapshots and logs", func(cmd *cobra.Command, in *zkserver.Instance) error {
		logDir, dataDir := "", cmd.Flags().Arg(1)
		if cmd.Flags().NArg() == 3 {
			logDir, dataDir = dataDir, cmd.Flags().Arg(2)
		}
		if err := in.CheckOwnDirs(logDir, dataDir); err != nil {
			return err
		}
		return in.Cleanup(keep, dryRun)
	})
	cmd.Use, cmd.Args = cmd.Use+" [[dataLogDir] dataDir] -n COUNT", configFileAnd(2)
	cmd.Flags().IntVarP(&keep, "keep", "n", 0, "the `number` of snapshots to keep, at least 3")
	cmd.Flags().BoolVar(&dryRun, "dry-run", false, "only print what would be removed and where history would begin")
	return cmd
}
