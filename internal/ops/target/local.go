// SPDX-License-Identifier: Apache-2.0

package target

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"

	"paddock/internal/config"
	"paddock/internal/ops/history/past"
	"paddock/internal/ops/local"
	"paddock/internal/ops/znodes/dial"
)

// Commands without a target try their defaults first, so that a command that works with them keeps its target.
// Only then do they use the server that package local finds.

const defaultAddr = "127.0.0.1:2181"

// EtcDir is where the package keeps its configuration. Only tests change it.
var EtcDir = "/etc"

const (
	tlsAdvice = "give --tls-truststore, and --tls-keystore if it requires a client certificate"
	needsTLS  = "the server has only a TLS port: " + tlsAdvice
)

func findLocalServer() (*local.Server, error) {
	return local.Find(EtcDir, programPath(), func(*local.Server) bool { return true })
}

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
// servers is the value of PADDOCK_SERVER, or "".
func (r *Resolver) useLocalServer(ctx context.Context, servers, flags string) (*local.Server, error) {
	s, err := findLocalServer()
	switch {
	case servers != "":
		s, err = listedServer(ctx, servers)
	case err != nil || s.ListensOnDefaultAddr():
	case !isClosed(ctx, dial.DefaultServer):
		err = fmt.Errorf("%w:\n  %s\n  another one at %s", local.ErrSeveral, s, dial.DefaultServer)
	case hasPlainServerBeside(s):
		err = fmt.Errorf("%w:\n  %s\n  a stopped one in %s", local.ErrSeveral, s, config.DefaultDataDir(os.Getenv))
	}
	if err != nil {
		return nil, fmt.Errorf("%w\nSpecify the server with %s", err, flags)
	}
	r.announceLocalServer(s)
	return s, nil
}

// hasPlainServerBeside reports whether the default data directory has the files of another server than s.
// A command that is meant for that server must not move to s while it is down.
func hasPlainServerBeside(s *local.Server) bool {
	dir := config.DefaultDataDir(os.Getenv)
	_, err := past.Open(dir)
	return err == nil && !config.SameFile(dir, s.DataDir)
}

func (r *Resolver) announceLocalServer(s *local.Server) {
	fmt.Fprintln(r.Stderr, "paddock: using the local server:", s)
}

// isClosed reports whether nothing listens at addr. A server that hangs is still the default target.
func isClosed(ctx context.Context, addr string) bool {
	c, err := (&net.Dialer{Timeout: ProbeTime}).DialContext(ctx, "tcp", addr)
	if err == nil {
		c.Close()
	}
	return err != nil && !os.IsTimeout(err)
}
