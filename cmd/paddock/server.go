// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"paddock/internal/config"
)

type serverFlags struct {
	keys    map[string]string // zoo.cfg keys; the last value given wins
	noValue bool              // --set without a =
	verbose bool

	// ready is called when the ports are open, unless it is nil. adminURL is "" without an admin server.
	ready func(client net.Addr, adminURL string) error
}

func serverCommand(f *serverFlags) *cobra.Command {
	f.keys = map[string]string{}
	cmd := &cobra.Command{
		Use:   "server [zoo.cfg]",
		Short: "run a server",
		Long: `Run a server in the foreground, from an ordinary zoo.cfg.

Without a file, it listens on 127.0.0.1:2181, stores data under your home directory
and prints the path. Flags override the file. As with Apache's scripts, -D properties
are read from SERVER_JVMFLAGS, JVMFLAGS and java.env.

With the arguments PORT DIR [tickTime [maxClientCnxns]] instead of a file, it
listens on all interfaces, like Apache ZooKeeper.`,
		Example: `  paddock server
  paddock server /etc/zookeeper/zoo.cfg
  paddock server zoo.cfg --set maxClientCnxns=0 --set snapCount=50000`,
		Args: cobra.MaximumNArgs(4),
		RunE: func(cmd *cobra.Command, args []string) error { return runServer(cmd, args, *f, host{}) },
	}
	cmd.AddCommand(controlCommands()...)
	cmd.AddCommand(serverRecoverCommand())
	fl := cmd.Flags()
	for _, one := range [][3]string{
		{"data-dir", "dataDir", "data `directory` (dataDir)"},
		{"address", "clientPortAddress", "`address` to listen on, 0.0.0.0 for all (clientPortAddress)"},
		{"port", "clientPort", "`port` to listen on, 0 for a free one (clientPort)"},
		{"log-level", "log.level", "log `level`: error, warn, info or debug (log.level)"},
		{"log-format", "log.format", "log `format`: text or json (log.format)"},
		{"log-file", "log.file", "log to this `file`, with rotation (log.file, log.toFile)"},
	} {
		fl.Func(one[0], one[2], func(value string) error {
			if value == "" { // probably an unset shell variable
				return errors.New("it is empty")
			}
			f.keys[one[1]] = value
			if one[0] == "log-file" {
				f.keys["log.toFile"] = "true"
			}
			return nil
		})
	}
	fl.Func("set", "set a zoo.cfg `key=value`: --set tickTime=2000 (repeatable)", func(kv string) error {
		key, value, ok := strings.Cut(kv, "=")
		if !ok {
			f.noValue = true // an error here would print the argument, which may contain a password
			return nil
		}
		f.keys[key] = value
		return nil
	})
	fl.BoolVarP(&f.verbose, "verbose", "v", false, "log when clients connect and disconnect")
	return cmd
}

// preferConfigFile removes a subcommand of paddock server if its name is the only argument and
// a file has that name. So paddock server FILE runs every file, also one named start.
func preferConfigFile(root *cobra.Command, args []string) {
	sub, rest, err := root.Find(args)
	if err != nil || !sub.HasParent() || sub.Parent().Name() != "server" {
		return
	}
	if info, err := os.Stat(sub.Name()); err != nil || info.IsDir() {
		return
	}
	if trial := serverCommandWithTemporary(); trial.ParseFlags(rest) == nil && trial.Flags().NArg() == 0 {
		sub.Parent().RemoveCommand(sub)
	}
}

// source returns the configuration source that the flags and args select.
func (f serverFlags) source(args []string) (config.Source, error) {
	var src config.Source
	if f.noValue {
		return src, errors.New("--set: want key=value")
	}
	if slices.Contains(args, "") { // probably an unset shell variable
		return src, errors.New(`"" is not a configuration file: the argument is empty, ` +
			"so check for an unset shell variable")
	}
	switch len(args) {
	case 0:
		defaultDir := config.DefaultDataDir(os.Getenv)
		src = config.Embedded(cmp.Or(f.keys["dataDir"], defaultDir))
	case 1:
		src.File = args[0]
		src.BaseName = "environment" // a container sets Base
	default: // port datadir [ticktime] [maxcnxns], as Apache's server takes it
		if !strings.ContainsAny(args[0], "0123456789") && f.keys["clientPort"] == "" {
			return src, fmt.Errorf("%q is neither a subcommand nor a port: see paddock server --help", args[0])
		}
		var err error
		if src, err = config.FromPositional(args); err != nil {
			return src, err
		}
	}
	src.Env = os.Getenv
	if f.verbose {
		f.keys["log.level"] = "debug"
	}
	src.Flags = f.keys
	return src, nil
}
