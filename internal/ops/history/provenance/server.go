// SPDX-License-Identifier: Apache-2.0

package provenance

import (
	"context"
	"errors"
	"net"
	"net/url"
	"path"
	"slices"

	"paddock/internal/data/storage"
	"paddock/internal/ops/evidence"
	"paddock/internal/ops/history/past"
	"paddock/internal/ops/probe/control"
	"paddock/internal/ops/probe/words"
	"paddock/zk"
)

// maxListed is the most children of the root that a sample is chosen from.
const maxListed = 10_000

// OfSession asks the server of a session. The sample has children of the session's root, and the znodes on the way to at.
func OfSession(c *zk.Client, w words.Client, at string) Server {
	return Server{
		Addr:    c.Server(),
		Session: c.SessionID(),
		Sample:  func(ctx context.Context) (Sample, error) { return sampleOf(ctx, c, at) },
		Lineage: func(ctx context.Context) evidence.Lineage { return lineageAt(ctx, w, c.Server()) },
	}
}

// RelateAt is like Relate, for a command that has no session at addr. A server that gives none proves nothing.
func RelateAt(ctx context.Context, files *past.Files, addr string, w words.Client) evidence.Finding {
	if runsAt(ctx, files, addr) { // a session would add transactions to an idle server
		return evidence.Compare(evidence.Evidence{Continued: true})
	}
	wait, cancel := context.WithTimeout(ctx, w.Timeout)
	defer cancel()
	c, err := zk.Connect(wait, addr, zk.WithTLSFunc(w.TLS), zk.WithConnectRounds(1))
	if err != nil {
		return evidence.Finding{}
	}
	defer c.Close()
	found, _ := Relate(ctx, files, OfSession(c, w, "/")) // after an error it is Unproven
	return found
}

func sampleOf(ctx context.Context, c *zk.Client, at string) (s Sample, err error) {
	synced := c.Sync(ctx, "/") == nil
	paths, err := childrenOfRoot(ctx, c)
	if err != nil {
		return s, err
	}
	for ; len(at) > 1; at = path.Dir(at) {
		paths = append(paths, at)
	}
	for _, p := range append(paths, "/") {
		stat, exists, err := c.Exists(ctx, p)
		if err != nil && !errors.Is(err, zk.ErrNoAuth) {
			return s, err
		}
		if exists {
			s.Add(stat)
		}
	}
	s.Zxid = c.LastZxid()
	if !synced { // a read-only server may be far behind its ensemble
		s.Zxid = storage.Latest
	}
	return s, nil
}

// childrenOfRoot returns the paths of a few, or none if the session may not list them.
func childrenOfRoot(ctx context.Context, c *zk.Client) (paths []string, err error) {
	root, exists, err := c.Exists(ctx, "/")
	if exists && root.NumChildren <= maxListed {
		paths, err = c.Children(ctx, "/")
	}
	if errors.Is(err, zk.ErrNoAuth) || errors.Is(err, zk.ErrNoNode) {
		return nil, nil
	}
	slices.Sort(paths)
	paths = paths[:min(len(paths), maxSampled)]
	for i, name := range paths {
		paths[i] = "/" + name
	}
	return paths, err
}

// OfAdmin asks an admin server. Relate then returns control.ErrNotPaddock for a version that lacks the command.
func OfAdmin(a control.Admin, u *url.URL) Server {
	var last control.Provenance
	return Server{
		Sample: func(ctx context.Context) (s Sample, err error) {
			last, err = a.Provenance(ctx, u)
			return last.Znodes, err
		},
		Lineage: func(context.Context) evidence.Lineage { return lineageOf(&last.Lineage) },
	}
}

// runsAt reports whether a paddock server runs on the files and listens at addr. It needs no session,
// since the server keeps its note locked. false proves nothing: the port may be forwarded.
func runsAt(ctx context.Context, files *past.Files, addr string) bool {
	host, port, err := net.SplitHostPort(addr)
	if err != nil {
		return false
	}
	note, _ := files.Note()
	return slices.ContainsFunc([]string{note.Addr, note.SecureAddr}, func(noted string) bool {
		bound, notedPort, _ := net.SplitHostPort(noted)
		return noted != "" && notedPort == port && (bound == host || reaches(ctx, host, net.ParseIP(bound)))
	})
}

// reaches reports whether host leads to a socket of this machine that is bound to an address. nil is every address.
func reaches(ctx context.Context, host string, bound net.IP) bool {
	ips, _ := net.DefaultResolver.LookupIP(ctx, "ip", host)
	if bound != nil && !bound.IsUnspecified() {
		return slices.ContainsFunc(ips, bound.Equal)
	}
	own, _ := net.InterfaceAddrs()
	return slices.ContainsFunc(own, func(a net.Addr) bool {
		network, ok := a.(*net.IPNet)
		return ok && slices.ContainsFunc(ips, network.IP.Equal)
	})
}
