// SPDX-License-Identifier: Apache-2.0

// Package target decides which server a command uses: its client address, admin URL and data files,
// and the TLS settings and login for it. Commands build no clients of their own.
package target

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"strings"
	"time"

	"paddock/internal/ops/history/past"
	"paddock/internal/ops/probe/words"
	"paddock/internal/ops/znodes/dial"
	"paddock/zk"
)

// A Resolver chooses the server of one command. Call Define, parse the flags, and call Load before the other methods.
type Resolver struct {
	dial.Login

	Stderr io.Writer                                // for warnings, and to announce the choice
	Args   []string                                 // the command line, for examples in errors
	Open   func(source string) (*past.Files, error) // opens a value of --from

	kind Kind
}

// A Kind says which connection flags a command uses.
type Kind int

const (
	Anonymous Kind = iota // only the TLS flags
	Session               // also --server, --timeout and all login flags
)

// Define adds the connection flags to fs.
func (r *Resolver) Define(fs *flag.FlagSet, kind Kind) {
	r.kind = kind
	if kind == Session {
		r.Login.Define(fs)
		return
	}
	r.Settings.Define(fs)
}

// Load reads the files that the flags name. The caller must call Close.
func (r *Resolver) Load() error {
	if r.kind == Session {
		return r.Login.Load(r.Stderr)
	}
	return r.Settings.Load(r.Stderr)
}

// Words returns a client for four-letter words.
func (r *Resolver) Words(timeout time.Duration) words.Client {
	return words.Client{TLS: r.ServerTLS(), Timeout: timeout}
}

// Addrs returns the addresses in a command's arguments, which may be connect strings.
func (r *Resolver) Addrs(ctx context.Context, args []string) ([]string, error) {
	if len(args) == 0 {
		return []string{defaultAddr}, nil
	}
	var all []string
	for _, arg := range args {
		if strings.TrimSpace(strings.ReplaceAll(arg, ",", "")) == "" {
			continue
		}
		addrs, _, err := zk.LookupServers(ctx, arg) // a chroot does not matter here
		if err != nil {
			return nil, err
		}
		all = append(all, addrs...)
	}
	if len(all) == 0 {
		return nil, errors.New("the server list names no host: write host:port,host:port")
	}
	return all, nil
}

func (r *Resolver) warn(text string) { fmt.Fprintln(r.Stderr, "paddock: warning:", text) }
