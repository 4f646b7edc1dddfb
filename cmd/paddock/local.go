// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"paddock/internal/config"
	"paddock/internal/ops/history/past"
	"paddock/internal/ops/local"
	"paddock/internal/ops/znodes/dial"
)

// Commands without a target try their defaults first, so that a command that works with them keeps its target.
// Only then do they use the server that package local finds.

const localHelp = `The default is the local server: one started as plain "paddock server", or else a
running package, archive or container installation.`

// etcDir is where the package keeps its configuration. Only tests change it.
var etcDir = "/etc"

const needsTLS = "the server has only a TLS port: give --tls-truststore and --tls-keystore"

func findLocalServer() (*local.Server, error) { return local.Find(etcDir, programPath()) }

// localConfig returns the configuration of the local server, or nil.
func localConfig() *config.Config {
	s, err := findLocalServer()
	if err != nil {
		return nil
	}
	return s.Config
}

func programPath() string {
	program, _ := os.Executable() // without it, only the archive is not found
	program, _ = filepath.EvalSymlinks(program)
	return program
}

// useLocalServer finds the local server and announces it. Its error asks for the given flags.
func useLocalServer(ctx context.Context, flags string) (*local.Server, error) {
	s, err := findLocalServer()
	switch {
	case err != nil || s.ListensOnDefaultAddr():
	case !isClosed(ctx, dial.DefaultServer):
		err = fmt.Errorf("%w:\n  %s\n  another one at %s", local.ErrSeveral, s, dial.DefaultServer)
	case hasPlainServerBeside(s):
		err = fmt.Errorf("%w:\n  %s\n  a stopped one in %s", local.ErrSeveral, s, config.DefaultDataDir(os.Getenv))
	}
	if err != nil {
		return nil, fmt.Errorf("%w\nSpecify the server with %s", err, flags)
	}
	announceLocalServer(s)
	return s, nil
}

// hasPlainServerBeside reports whether the default data directory has the files of another server than s.
// A command that is meant for that server must not move to s while it is down.
func hasPlainServerBeside(s *local.Server) bool {
	dir := config.DefaultDataDir(os.Getenv)
	_, err := past.Open(dir)
	return err == nil && !config.SameFile(dir, s.DataDir)
}

func announceLocalServer(s *local.Server) {
	fmt.Fprintln(os.Stderr, "paddock: using the local server:", s)
}

func announceDefaultDir(dir string) {
	fmt.Fprintln(os.Stderr, "paddock: using the default data directory:", dir)
}

// useDefaultDir announces the default of --from. It fails if no server listens at addr and an installation
// has data too, because dir may then be left over from a trial.
func useDefaultDir(ctx context.Context, dir, addr string) error {
	others := local.OtherSources(etcDir, programPath(), dir)
	if len(others) > 0 && isClosed(ctx, addr) {
		return fmt.Errorf("nothing is listening at %s, and several local servers have data; choose one with --from:\n  %s\n  %s",
			addr, dir, strings.Join(others, "\n  "))
	}
	announceDefaultDir(dir)
	return nil
}

// openDefaultFiles opens the default of --from, unless a server with other files runs at addr.
func openDefaultFiles(ctx context.Context, addr string, settings *dial.Settings) (*past.Files, error) {
	files, err := openFiles(config.DefaultDataDir(os.Getenv))
	if err != nil {
		return nil, err
	}
	return files, checkDefaultSource(ctx, files, addr, settings)
}

// openLocalFiles opens the files for a command without --from and --server. The server is nil if they are the default.
func openLocalFiles(ctx context.Context, settings *dial.Settings) (*past.Files, *local.Server, error) {
	files, defaultErr := openDefaultFiles(ctx, dial.DefaultServer, settings)
	if defaultErr == nil {
		if err := useDefaultDir(ctx, files.DataDir, dial.DefaultServer); err != nil {
			return nil, nil, err
		}
		if s, err := findLocalServer(); err == nil && !config.SameFile(s.DataDir, files.DataDir) {
			printWarning(fmt.Sprintf("reading %s, the default of --from; for the running server, give --from %s", files, s.Source))
		}
		return files, nil, nil
	}
	s, err := useLocalServer(ctx, "--from")
	if err != nil {
		return nil, nil, explainLookup(defaultErr, err, fromAdvice())
	}
	files, err = openFiles(s.Source)
	return files, s, err
}

// logInToLocalServer points a loaded login at s. Its error names everything that the login lacks.
func logInToLocalServer(login *dial.Login, s *local.Server) error {
	missing := []error{login.FallBackToJAAS(s.JAASFile)}
	login.Servers = s.ClientAddr(login.TLS() != nil)
	if login.Servers == "" {
		missing = append(missing, errors.New(needsTLS))
	}
	switch cfg := s.Config; {
	case cfg == nil || login.Privileged():
	case cfg.SessionRequireClientSASLAuth:
		missing = append(missing, errors.New("the server has sessionRequireClientSASLAuth=true: log in with --sasl-user, --jaas or --kerberos"))
	case cfg.EnforceAuth.Enabled && !slices.Contains(cfg.EnforceAuth.Schemes, "ip"):
		missing = append(missing, errors.New("the server has enforce.auth.enabled=true: log in with --auth, --sasl-user, --jaas or --kerberos"))
	}
	return errors.Join(missing...)
}

// isClosed reports whether nothing listens at addr. A server that hangs is still the default target.
func isClosed(ctx context.Context, addr string) bool {
	c, err := (&net.Dialer{Timeout: provenanceTime}).DialContext(ctx, "tcp", addr)
	if err == nil {
		c.Close()
	}
	return err != nil && !os.IsTimeout(err)
}
