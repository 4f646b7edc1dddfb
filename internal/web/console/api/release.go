// SPDX-License-Identifier: Apache-2.0

package api

import (
	"context"
	"errors"
	"fmt"
	"math"
	"sync"
	"time"

	"paddock/internal/ops/znodes/subtree"
	"paddock/zk"
)

// releases remembers the N of each server's version 3.N for a minute.
type releases struct {
	mu     sync.Mutex
	minors map[string]int // by address
	since  time.Time
}

// Before reports whether the server of c says that it is older than ZooKeeper 3.minor. An old server
// answers a request that it does not know by closing the connection, which other calls share.
func (e *Ensemble) Before(c *zk.Client, minor int) bool {
	r, addr := &e.releases, c.Server()
	r.mu.Lock()
	defer r.mu.Unlock()
	if time.Since(r.since) > time.Minute {
		r.minors, r.since = map[string]int{}, time.Now()
	}
	n, known := r.minors[addr]
	if !known {
		n = math.MaxInt
		srvr, _ := e.Words().Srvr(context.Background(), addr) // without an answer it counts as new
		fmt.Sscanf(srvr.Version, "3.%d", &n)
		r.minors[addr] = n
	}
	return n < minor
}

// Rights predicts what the server allows the session of c. The digests are its logins. Before 3.7 a
// server does not name a session's other identities, so those do not count.
func (e *Ensemble) Rights(ctx context.Context, c *zk.Client, digests []string) (subtree.Rights, error) {
	if !e.Before(c, 7) {
		p := subtree.Plan{Client: c, Rights: subtree.Rights{Digests: digests}}
		if err := p.Identify(ctx); err == nil || errors.As(err, new(*zk.Error)) {
			return p.Rights, err
		}
	}
	rights := subtree.KnownRights(digests)
	rights.Old = true
	return rights, nil
}
