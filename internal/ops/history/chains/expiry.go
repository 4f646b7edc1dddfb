// SPDX-License-Identifier: Apache-2.0

package chains

import (
	"context"
	"slices"

	"paddock/internal/ops/history/store"
)

// A bucket may expire objects by their age. It then takes the oldest chain apart in the course of a day: first the
// notes, then the first snapshot. What is left of that chain is no damage, and no history of its own.

// partlyExpired reports whether c is in a bucket, and has lost its notes and another part.
func (c *chain) partlyExpired(ctx context.Context) (bool, error) {
	if _, isDir := c.store.(store.Dir); isDir || c.isNoted() {
		return false, nil
	}
	if ok, err := c.readable(ctx); !ok {
		return !c.hasManifest(), err
	}
	for _, f := range c.Files {
		if slices.ContainsFunc(objectsOf(f), func(name string) bool { return !c.has(name) }) {
			return true, nil
		}
	}
	return false, nil
}

func (c *chain) isNoted() bool { return len(c.notes(historyNote)) > 0 }

// skipExpired splits the chains of a history into the first ones, which have partly expired, and the rest.
// The newest is never skipped: a reader must learn that it has lost a part.
func skipExpired(ctx context.Context, all []*chain) (expired, rest []*chain, err error) {
	n := 0
	for ; n < len(all)-1; n++ {
		isExpired, err := all[n].partlyExpired(ctx)
		if err != nil {
			return nil, nil, err
		}
		if !isExpired {
			break
		}
	}
	return all[:n], all[n:], nil
}

// joinExpired adds each set of chains whose notes have all expired to a line that had begun before them.
// Otherwise a restore would meet a second history, and ask which one is meant.
func joinExpired(ctx context.Context, chains []*chain, sets nameSets) error {
	for i, c := range chains {
		isNotedPeer := func(other *chain) bool {
			return other.isNoted() && sets.first(other.name) == sets.first(c.name)
		}
		if c.isNoted() || slices.ContainsFunc(chains, isNotedPeer) {
			continue
		}
		for _, later := range chains[i+1:] {
			if !later.isNoted() || sets.first(later.name) > c.name {
				continue
			}
			joins, err := mayJoin(ctx, c, later, chains, sets)
			if err != nil {
				return err
			}
			if joins {
				sets.join(c.name, later.name)
				break
			}
		}
	}
	return nil
}

// mayJoin allows a guess only if no chain of the set of c is whole: a whole one may be another ensemble's last backup.
// An archived chain may join, because no run removes it and no reader gets data from it.
func mayJoin(ctx context.Context, c, later *chain, chains []*chain, sets nameSets) (bool, error) {
	for _, peer := range chains {
		if sets.first(peer.name) != sets.first(c.name) {
			continue
		}
		isExpired, err := peer.partlyExpired(ctx)
		if err != nil {
			return false, err
		}
		if !isExpired && !peer.archived {
			return sameByManifests(ctx, peer, later)
		}
	}
	return true, nil
}
