// SPDX-License-Identifier: Apache-2.0

package target

import (
	"context"
	"errors"
	"fmt"

	"paddock/internal/ops/local"
	"paddock/internal/ops/probe/doctor"
	"paddock/internal/ops/znodes/dial"
	"paddock/internal/sys/display"
)

// Doctor points opt at the local server, for a command line that names no server. opt must have the result of Addrs.
// If the default address responds, it skips the file checks, which load a second tree, and may change
// the exit status that a script relies on.
func (r *Resolver) Doctor(ctx context.Context, opt *doctor.Options) error {
	opt.TLS = dial.LocalTLS(opt.TLS, localConfig())
	servers := r.variable("server")
	if servers == "" && !isClosed(ctx, defaultAddr) {
		if s, err := findLocalServer(); err == nil && s.Config != nil {
			fmt.Fprintln(r.Stderr, "paddock: to check the local server's configuration and files, run: paddock doctor",
				display.ShellQuote(s.Source))
		}
		return nil
	}
	s, err := r.useLocalServer(ctx, servers, "its zoo.cfg or HOST:PORT")
	switch {
	case err != nil && servers != "": // opt has the variable's addresses
	case errors.Is(err, local.ErrSeveral):
		return err
	case err != nil: // the report says that the default is down
		fmt.Fprintln(r.Stderr, "paddock:", err)
	case s.Config != nil:
		opt.Files, opt.Addrs, opt.Env = []string{s.Source}, nil, s.Getenv
	case s.ClientAddr(opt.TLS != nil) == "":
		return errors.New(needsTLS)
	default:
		opt.Addrs = []string{s.ClientAddr(opt.TLS != nil)}
	}
	return nil
}
