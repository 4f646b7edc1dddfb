// SPDX-License-Identifier: Apache-2.0

package target

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strings"

	"paddock/internal/config"
	"paddock/internal/data/datadir"
	"paddock/internal/ops/local"
	"paddock/internal/ops/probe/control"
	"paddock/internal/ops/probe/words"
	"paddock/internal/sys/sock"
	"paddock/zk"
)

// listedServer returns the local server that a connect string lists.
func listedServer(ctx context.Context, servers string) (*local.Server, error) {
	if _, _, err := zk.ParseServers(servers); err != nil {
		return nil, fmt.Errorf("PADDOCK_SERVER is invalid: %w", err)
	}
	addrs := ownAddrs(ctx, servers)
	s, err := local.Find(EtcDir, programPath(), func(s *local.Server) bool {
		return slices.ContainsFunc(addrs, s.ListensOn)
	})
	if notFound, ok := errors.AsType[*local.NotFoundError](err); ok {
		lines := append([]string{"PADDOCK_SERVER lists no local server"}, notFound.Details...)
		return nil, errors.New(strings.Join(lines, "\n  "))
	}
	return s, err
}

// listsPlainServer reports whether a connect string lists the server that runs in the default data directory.
func listsPlainServer(ctx context.Context, servers string) bool {
	note, _ := datadir.ReadServerNote(config.DefaultDataDir(os.Getenv)) // an empty note listens nowhere
	plain := local.Server{ServerNote: note}
	return slices.ContainsFunc(ownAddrs(ctx, servers), plain.ListensOn)
}

// ownAddrs resolves a connect string, and returns the IP:PORT of each entry that is on this host.
func ownAddrs(ctx context.Context, servers string) []string {
	entries, _, _ := zk.LookupServers(ctx, servers) // an invalid string lists nothing
	ctx, cancel := context.WithTimeout(ctx, sock.LookupTime)
	defer cancel()
	own := make([][]string, len(entries))
	words.InParallel(len(entries), func(i int) {
		host, port, _ := net.SplitHostPort(entries[i])
		ips, _ := net.DefaultResolver.LookupHost(ctx, host) // a failed lookup matches nothing
		for _, ip := range ips {
			if control.IsOwnAddress(ip) {
				own[i] = append(own[i], net.JoinHostPort(ip, port))
			}
		}
	})
	return slices.Concat(own...)
}
