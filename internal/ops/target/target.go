// SPDX-License-Identifier: Apache-2.0

// Package target decides which server a command uses: its client address, admin URL and data files,
// and the TLS settings and login for it. Commands build no clients of their own.
//
// A server or source on the command line always wins. Without one, a command uses:
//
//	command               PADDOCK_SERVER unset        lists a local server  lists none    method
//	cli                   port 2181                   the variable          the variable  LoadShell
//	status, top, handover port 2181                   the variable          the variable  Addrs
//	doctor                port 2181, else local       that server           the variable  Doctor
//	console               port 2181, else local       that server           the variable  Console
//	admin                 port 8080, 2181, else local that server           an error      FindAdmin
//	undo, restore --path  the defaults, else local    that server           an error      OpenForWrite
//	history, diff, get    the defaults, else local    as if unset           as if unset   LocalFiles
//	backup                the defaults, else local    as if unset           as if unset   BackupFiles
//
// The defaults are port 2181 and the data directory of a plain "paddock server", unless they belong to different
// servers. "Local" is the only running server that package local finds; several candidates are an error.
// A console for other people, server, container and Apache's scripts read no variables.
package target

import (
	"cmp"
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

	Given func(flag string) bool // whether a flag is on the command line
	Kind  Kind

	flags     *flag.FlagSet
	adminAuth *string  // --auth of an Operator, which need not have a colon
	variables []string // the names of those in use
}

// A Kind says which connection flags and variables a command uses.
type Kind int

const (
	Script    Kind = iota // the TLS flags, and no variables
	Anonymous             // the TLS flags and their variables
	Operator              // also --auth and --auth-file, for an admin server
	Session               // also --server, --timeout and SASL
)

// Define adds the connection flags to fs.
func (r *Resolver) Define(fs *flag.FlagSet, kind Kind) {
	r.Kind, r.flags = kind, fs
	if kind == Session {
		r.Login.Define(fs)
	} else {
		r.Settings.Define(fs)
	}
	if kind == Operator {
		r.adminAuth = fs.String("auth", "ip:", "the identity as `SCHEME:DATA`: digest:USER:PASSWORD, x509: or ip:")
		r.DefineAuthFile(fs)
	}
	if kind != Script {
		fs.VisitAll(func(f *flag.Flag) { f.Usage += VariableHelp(f.Name) })
	}
}

// Load reads the variables, and the files that they and the flags name. The caller must call Close.
func (r *Resolver) Load() error {
	if err := r.ReadVariables(); err != nil {
		return err
	}
	if r.Kind == Session {
		return r.Login.Load(r.Stderr)
	}
	if err := r.Settings.Load(r.Stderr); err != nil {
		return err
	}
	return r.LoadAuthFile()
}

// LoadShell is Load for the shell, which never searches for a server: while its own is down, it would write to another.
func (r *Resolver) LoadShell() error {
	r.Servers = cmp.Or(r.variable("server"), r.Servers)
	return r.Load()
}

// Words returns a client for four-letter words.
func (r *Resolver) Words(timeout time.Duration) words.Client {
	return words.Client{TLS: r.ServerTLS(), Timeout: timeout}
}

// Addrs returns the addresses in a command's arguments, which may be connect strings, or else the default.
func (r *Resolver) Addrs(ctx context.Context, args []string) ([]string, error) {
	if len(args) == 0 {
		args = []string{cmp.Or(r.variable("server"), defaultAddr)}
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
