// SPDX-License-Identifier: Apache-2.0

package api

import (
	"context"
	"errors"
	"sync"
	"time"

	"paddock/internal/ops/probe/words"
	"paddock/internal/ops/znodes/dial"
	"paddock/internal/ops/znodes/subtree"
	"paddock/zk"
)

// releases remembers the results of words.Client.Release for a minute.
type releases struct {
	mu     sync.Mutex
	byAddr map[string]release
	since  time.Time
}

type release struct {
	minor   int
	foreign bool
}

// A prober is a words.Client that remembers each server's release.
type prober struct {
	words.Client
	known *releases
}

func (e *Ensemble) prober() prober { return prober{e.Words(), &e.releases} }

func (p prober) Release(ctx context.Context, addr string) (minor int, foreign bool) {
	r := p.known
	r.mu.Lock()
	defer r.mu.Unlock()
	if time.Since(r.since) > time.Minute {
		r.byAddr, r.since = map[string]release{}, time.Now()
	}
	found, known := r.byAddr[addr]
	if !known {
		found.minor, found.foreign = p.Client.Release(context.WithoutCancel(ctx), addr) // other calls share the result
		r.byAddr[addr] = found
	}
	return found.minor, found.foreign
}

// Before reports whether the server of c says that it is older than ZooKeeper 3.minor. An old server
// answers a request that it does not know by closing the connection, which other calls share.
func (e *Ensemble) Before(c *zk.Client, minor int) bool {
	n, _ := e.prober().Release(context.Background(), c.Server())
	return n < minor
}

// Rights predicts what the server allows the session of c. The digests are its logins.
func (e *Ensemble) Rights(ctx context.Context, c *zk.Client, digests []string) (subtree.Rights, error) {
	site := subtree.NewSite(c, new(dial.Login), e.prober())
	site.Rights.Digests = digests
	err := identify(ctx, site)
	return site.Rights, err
}

// identify accepts a server before 3.7. It names no identities, so only the session's digest logins count.
func identify(ctx context.Context, site *subtree.Site) error {
	if err := site.Identify(ctx); !errors.Is(err, subtree.ErrOldServer) {
		return err
	}
	return nil
}
