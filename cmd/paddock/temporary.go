// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"net"
	"net/url"
	"os"
	"strings"
	"sync"

	"github.com/spf13/cobra"

	"paddock/internal/server"
	"paddock/internal/sys/userdir"
)

// temporaryDefaults suit tests, and are like those of package zktest. They count as flags, so that
// a port in the JVMFLAGS of a developer's shell does not make two servers collide.
var temporaryDefaults = map[string]string{
	"clientPort":           "0",
	"admin.serverPort":     "0",
	"log.level":            "warn",
	"tickTime":             "500",
	"maxSessionTimeout":    "60000",
	"maxClientCnxns":       "0",
	"preAllocSize":         "0",
	"extendedTypesEnabled": "true",
}

// serverCommandWithTemporary adds --temporary to paddock server. paddock container shares only the other flags.
func serverCommandWithTemporary() *cobra.Command {
	var f serverFlags
	cmd := serverCommand(&f)
	cmd.Long += `

--temporary runs a test server on free ports in a temporary directory, and prints
one line with its address and admin server URL. When standard input closes or
receives the line "quit", the server stops and deletes the directory. On "restart",
it restarts with the same data and ports, and prints the line again.`
	temporary := cmd.Flags().Bool("temporary", false, "run a test server until standard input closes")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if *temporary {
			return runTemporary(cmd, args, f)
		}
		return runServer(cmd, args, f, host{})
	}
	return cmd
}

func runTemporary(cmd *cobra.Command, args []string, f serverFlags) (err error) {
	if len(args) > 0 {
		return &exitError{2, errors.New("--temporary takes no configuration file and no other argument: give settings with --set key=value")}
	}
	for _, key := range []string{"dataDir", "dataLogDir"} {
		if _, given := f.keys[key]; given {
			return &exitError{2, fmt.Errorf("--temporary keeps no data, so it takes no %s: set TMPDIR to choose the place of its directory", key)}
		}
	}
	dir, err := os.MkdirTemp("", "paddock-temporary-")
	if err != nil {
		return &exitError{3, fmt.Errorf("--temporary cannot create its directory: %w", err)}
	}
	defer func() { err = errors.Join(err, userdir.RemoveAll(dir)) }()
	keys := maps.Clone(temporaryDefaults)
	maps.Copy(keys, f.keys)
	keys["dataDir"] = dir
	f.keys = keys

	ctx, stop := context.WithCancel(cmd.Context())
	defer stop()
	env := &temporaryHost{restarts: make(chan struct{})}
	readInput := sync.OnceFunc(func() {
		// The pipe also closes when the test's process is killed, so no server outlives its test.
		go func() {
			env.readRequests(ctx, cmd.ErrOrStderr())
			stop()
		}()
	})
	f.ready = func(client net.Addr, adminURL string) error {
		admin, err := url.Parse(adminURL)
		if client == nil || adminURL == "" || err != nil {
			return &exitError{2, errors.New("--temporary needs a client port without TLS and the admin server, " +
				"but one of them is not listening: check clientPort and admin.enableServer")}
		}
		// After a restart, the clients must find the server where it was.
		_, keys["clientPort"], _ = net.SplitHostPort(client.String())
		keys["admin.serverPort"] = admin.Port()
		if _, err := fmt.Fprintln(cmd.OutOrStdout(), reachable(client), adminURL); err != nil {
			return err
		}
		readInput()
		return nil
	}
	for {
		life, end := context.WithCancel(ctx)
		cmd.SetContext(life)
		env.restarting = false
		err := runServer(cmd, nil, f, env)
		end()
		if err != nil || !env.restarting {
			return err
		}
	}
}

// A temporaryHost is the environment of a server for a test, which controls it through standard input.
type temporaryHost struct {
	host
	restarts   chan struct{}
	restarting bool // owned by the goroutine of runServer
}

func (h *temporaryHost) Follow(context.Context, *server.Server, *slog.Logger) <-chan struct{} {
	return h.restarts
}

// BeforeRestart makes runServer return, and not run the program again: this process must delete the directory.
func (h *temporaryHost) BeforeRestart() error {
	h.restarting = true
	return errStopped
}

// readRequests returns when the server must stop. A test needs "quit" if it has forked: its children then
// hold the pipe open.
func (h *temporaryHost) readRequests(ctx context.Context, stderr io.Writer) {
	for in := bufio.NewReader(os.Stdin); ; {
		line, err := in.ReadString('\n')
		switch strings.TrimSpace(line) {
		case "":
		case "quit":
			return
		case "restart":
			select {
			case h.restarts <- struct{}{}:
			case <-ctx.Done():
				return
			}
		default:
			fmt.Fprintln(stderr, `paddock: the temporary server ignores this line: it takes "restart" and "quit"`)
		}
		if err != nil {
			break
		}
	}
	if inputIsNullDevice() {
		fmt.Fprintf(stderr, "paddock: the temporary server stops at once, because its standard input is %s: give it a pipe\n", os.DevNull)
	}
}

// inputIsNullDevice reports whether standard input is /dev/null, as after & in a script.
func inputIsNullDevice() bool {
	input, err := os.Stdin.Stat()
	if err != nil || input.Mode()&os.ModeCharDevice == 0 {
		return false
	}
	null, err := os.Stat(os.DevNull)
	return err == nil && os.SameFile(input, null)
}
