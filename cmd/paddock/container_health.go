// SPDX-License-Identifier: Apache-2.0

package main

import (
	"errors"
	"fmt"
	"io"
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
	"paddock/internal/data/datadir"
	"paddock/internal/ops/probe/words"
)

// healthTime bounds the wait for an answer. Only tests change it.
var healthTime = 3 * time.Second

func healthCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "health",
		Short: "check that this container's server responds",
		Long: `Check that this container's server responds on its client port. The exit status is
0 if it does and 1 otherwise. This is the image's health check.

A server without a leader passes, because a restart would not help and Docker Swarm
hides a container from its peers until it is healthy. Use "paddock status" to check
readiness.`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			plain, secure, err := containerPorts()
			switch {
			case err != nil:
				return err
			case plain != "":
				all := newResolver().Words(healthTime).Status(cmd.Context(), []string{plain})
				if err := output.Status(cmd.OutOrStdout(), all, false); err != nil || all[0].State != words.Down {
					return err
				}
				return errors.New("") // the line says why
			case secure != "": // a handshake would need a client's certificate
				return awaitHangUp(secure)
			}
			return errors.New("the server has no client port")
		},
	}
}

// awaitHangUp ends a new connection, and waits until the server ends it too. The kernel also accepts connections
// for a frozen process, but does not close them.
func awaitHangUp(addr string) error {
	c, err := net.DialTimeout("tcp", addr, healthTime)
	if err != nil {
		return err
	}
	defer c.Close()
	if err := c.SetDeadline(time.Now().Add(healthTime)); err != nil {
		return err
	}
	_ = c.(*net.TCPConn).CloseWrite() // it fails only if the server has already closed the connection
	if _, err := io.Copy(io.Discard, c); errors.Is(err, os.ErrDeadlineExceeded) {
		return fmt.Errorf("%s accepts connections, but did not respond within %v", addr, healthTime)
	}
	return nil
}

// containerPorts returns the client addresses of the server in this container. An address
// without a host, or with 0.0.0.0, leads to this machine.
func containerPorts() (plain, secure string, err error) {
	setup, err := image.Read(os.Environ())
	if err != nil {
		return "", "", err
	}
	f := new(serverFlags)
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
	src.Base = setup.Defaults()
	cfg, err := shellenv.LoadConfig(src)
	if note, _ := datadir.ReadServerNote(cfg.DataDir); note.Addr+note.SecureAddr != "" {
		return note.Addr, note.SecureAddr, err // after a reconfig, they may differ from the configured ones
	}
	return cfg.ClientAddr, cfg.Secure.Addr, err
}
