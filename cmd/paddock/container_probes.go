// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"paddock/internal/cli/output"
	"paddock/internal/config/shellenv"
	"paddock/internal/container/image"
	"paddock/internal/ops/probe/words"
)

// healthTime bounds the wait for an answer. Only tests change it.
var healthTime = 3 * time.Second

func healthCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "health",
		Short: "check that the server of this container answers",
		Long: `Check that the server of this container answers at its client port, whichever that
is. The exit status is 0 if it does, and 1 if not. This is the image's health check.

A member without a leader passes: a restart would not help it, and Docker Swarm hides
a container from the other members until it is healthy. "paddock status" tells whether
a server is ready.`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			plain, secure, err := containerPorts()
			switch {
			case err != nil:
				return err
			case plain != "":
				all := words.Client{Timeout: healthTime}.Status(cmd.Context(), []string{plain})
				if err := output.Status(cmd.OutOrStdout(), all, false); err != nil || all[0].State != words.Down {
					return err
				}
				return errors.New("") // the line says why
			case secure != "": // a handshake would need a client's certificate
				c, err := net.DialTimeout("tcp", secure, healthTime)
				if err != nil {
					return err
				}
				return c.Close()
			}
			return errors.New("the server has no client port")
		},
	}
}

// containerPorts returns the client addresses of the server in this container. An address
// without a host, or with 0.0.0.0, leads to this machine.
func containerPorts() (plain, secure string, err error) {
	setup, err := image.Read(os.Environ())
	if err != nil {
		return "", "", err
	}
	f := &serverFlags{base: setup.Defaults()}
	files, server := []string{image.ConfigFile(setup.Get)}, serverCommand(f)
	// The container's command may have flags, or be paddock server. An init process has it as its arguments.
	line, _ := os.ReadFile("/proc/1/cmdline")
	args := strings.Split(strings.TrimSuffix(string(line), "\x00"), "\x00")
	if i := slices.IndexFunc(args, func(arg string) bool { return filepath.Base(arg) == "paddock" }); i >= 0 && i+1 < len(args) {
		if server.ParseFlags(args[i+2:]) == nil && args[i+1] == "server" {
			files = server.Flags().Args()
		}
	}
	src, err := f.source(files)
	if err != nil {
		return "", "", err
	}
	cfg, err := shellenv.LoadConfig(src)
	return cfg.ClientAddr, cfg.Secure.Addr, err
}

// scriptArgs returns the command line that stands for zkServer.sh or zkCli.sh, or else args. The
// image has no shell. The two are links to the program there, or the container's command.
func scriptArgs(args []string) ([]string, error) {
	isScript := func(arg string) bool { return slices.Contains([]string{"zkServer.sh", "zkCli.sh"}, filepath.Base(arg)) }
	at := slices.IndexFunc(args[:min(2, len(args))], isScript)
	if at < 0 {
		return args, nil
	}
	script, rest := filepath.Base(args[at]), args[at+1:]
	if len(rest) > 1 && rest[0] == "--config" {
		os.Setenv("ZOO_CONF_DIR", rest[1])
		rest = rest[2:]
	}
	setup, err := image.Read(os.Environ())
	if err != nil {
		return nil, err
	}
	if _, err := os.Stat(setup.JAASFile()); err == nil && setup.Get("ZOO_CLIENT_USER") != "" {
		os.Setenv("CLIENT_JVMFLAGS", "-Djava.security.auth.login.config="+setup.JAASFile()+" "+os.Getenv("CLIENT_JVMFLAGS"))
	}
	if script == "zkCli.sh" {
		return append([]string{"paddock", "cli"}, rest...), nil
	}
	action, given := append(rest, "")[0], append(rest, "", "")[1]
	own := image.ConfigFile(setup.Get)
	if given != "" && !strings.Contains(given, "/") {
		given = filepath.Join(filepath.Dir(own), given)
	}
	file := cmp.Or(given, own)
	switch {
	case action == "status" || action == "version":
		fmt.Fprintf(os.Stderr, "ZooKeeper JMX enabled by default\nUsing config: %s\n", file) // as bin/zkServer.sh
		return []string{"paddock", "server", action, file}, nil
	case action != "start-foreground":
		return nil, errors.New("usage: zkServer.sh [--config DIR] {start-foreground|status|version} [FILE]; the container's runtime starts and stops the server")
	case filepath.Base(file) != "zoo.cfg":
		return nil, fmt.Errorf("%s: the file must be named zoo.cfg; paddock server runs any file, without the variables", file)
	}
	os.Setenv("ZOO_CONF_DIR", filepath.Dir(file))
	return []string{"paddock", "container"}, nil
}
