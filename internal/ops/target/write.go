// SPDX-License-Identifier: Apache-2.0

package target

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"paddock/internal/ops/history/past"
	"paddock/internal/ops/local"
	"paddock/internal/ops/znodes/dial"
	"paddock/zk"
)

// CheckWriteFlags requires both --from and --server or neither, because a default could mix the data of two servers.
func (r *Resolver) CheckWriteFlags(hasFrom, hasServer bool) error {
	if hasFrom == hasServer {
		return nil
	}
	missing := []string{"--from", "zoo.cfg"}
	if hasFrom {
		missing = []string{"--server", "HOST:PORT"}
	}
	const advice = "give both --from (the files to read) and --server (the server to write to)"
	return fmt.Errorf("%s, for example:\n  %s", advice, exampleCommand(r.Args, missing...))
}

const writeFlags = "--from (its zoo.cfg) and --server (its address)"

// OpenForWrite opens the files to read path from, and a session to write it to. named means that --from is given.
// PADDOCK_SERVER only selects a local server: as an address, it would send one cluster's files to another.
func (r *Resolver) OpenForWrite(ctx context.Context, from string, named bool, path string) (*past.Files, *zk.Client, error) {
	if named {
		return r.open(ctx, from, true, path)
	}
	servers := r.variable("server")
	if _, chroot, _ := zk.ParseServers(servers); chroot != "" {
		return nil, nil, errors.New("this command cannot use the chroot of PADDOCK_SERVER: pass " + writeFlags)
	}
	var defaultErr error
	if servers == "" {
		files, c, err := r.open(ctx, from, false, path)
		if err == nil {
			r.announceDefaultDir(from)
		}
		if err == nil || ctx.Err() != nil {
			return files, c, err
		}
		defaultErr = err
	}
	s, err := r.useLocalServer(ctx, servers, writeFlags)
	if err != nil {
		return nil, nil, explainLookup(defaultErr, err, r.fromAndServerAdvice(dial.DefaultServer))
	}
	if err := logInToLocalServer(&r.Login, s); err != nil {
		return nil, nil, err
	}
	return r.open(ctx, s.Source, false, path)
}

// open opens the files and a session, and checks that they belong together.
func (r *Resolver) open(ctx context.Context, from string, named bool, path string) (*past.Files, *zk.Client, error) {
	files, err := r.Open(from)
	if err != nil {
		return nil, nil, err
	}
	if !named { // so the user has not given --server either
		r.ExpectLocalServer(files.Config)
	}
	c, err := r.Dial(ctx)
	if err != nil {
		return nil, nil, err
	}
	if err := r.checkSource(ctx, files, named, c, path); err != nil {
		c.Close()
		return nil, nil, err
	}
	return files, c, nil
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
		missing = append(missing, errors.New("the server has enforce.auth.enabled=true: "+
			"log in with --auth-file, --sasl-user, --jaas or --kerberos"))
	}
	return errors.Join(missing...)
}
