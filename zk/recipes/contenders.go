// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"paddock/internal/data/contender"
	"paddock/zk"
)

// Contenders returns the ids (see [WithID]) of the participants in the election or lock
// at path, in arrival order. The first is the leader or lock holder. For a semaphore it
// returns only the holders, not the waiters.
func Contenders(ctx context.Context, c *zk.Client, path string) ([]string, error) {
	b := newBase(c, path, nil)
	names, err := b.children(ctx, path)
	if err != nil {
		return nil, err
	}
	var nodes []Node
	if line := lineOf(names); len(line) > 0 {
		nodes, err = b.readChildren(ctx, line)
	} else if slices.Contains(names, leasesName) {
		nodes, err = b.curatorLeases(ctx)
	} else {
		nodes, err = b.readChildren(ctx, slices.DeleteFunc(names, func(name string) bool { return !contender.KazooLease.MatchString(name) }))
		slices.SortFunc(nodes, byCreation)
	}
	var ids []string
	for _, n := range nodes {
		ids = append(ids, string(n.Data))
	}
	return ids, err
}

func byCreation(a, b Node) int { return cmp.Compare(a.Stat.Czxid, b.Stat.Czxid) }

// lineOf returns the names of contenders, in the order of their arrival.
func lineOf(names []string) (line []string) {
	for _, one := range contender.Line(names) {
		line = append(line, one.Name)
	}
	return line
}

// curatorLeases returns the granted leases of the semaphore at b.path.
func (b base) curatorLeases(ctx context.Context) ([]Node, error) {
	var read [2][]Node
	for i, dir := range []string{leasesName, guardName} {
		names, err := b.children(ctx, b.child(dir))
		if err == nil {
			read[i], err = b.at(b.child(dir)).readChildren(ctx, names)
		}
		if err != nil {
			return nil, err
		}
		slices.SortFunc(read[i], byCreation)
	}
	// The holder of the guard adds its lease, and keeps the guard until there is room.
	leases, guards := read[0], read[1]
	if n := len(leases); n > 0 && len(guards) > 0 {
		lease, guard := leases[n-1].Stat, guards[0]
		if lease.EphemeralOwner == guard.Stat.EphemeralOwner && lease.Czxid > guard.Stat.Czxid {
			leases = leases[:n-1]
		}
	}
	return leases, nil
}

// readChildren reads the named children, and omits those that are gone.
func (b base) readChildren(ctx context.Context, names []string) (nodes []Node, err error) {
	for window := range slices.Chunk(names, readWindow) {
		var read []Node
		err := Retry(ctx, func() (err error) {
			read, err = b.readTogether(ctx, window)
			return err
		})
		if err != nil {
			return nil, err
		}
		nodes = append(nodes, read...)
	}
	return nodes, nil
}

// readTogether is one attempt of readChildren, in a single round trip.
func (b base) readTogether(ctx context.Context, names []string) (nodes []Node, err error) {
	futures := make([]*zk.Future[zk.OpResult], len(names))
	for i, name := range names {
		futures[i] = b.c.Async(ctx, zk.GetOp(b.child(name)))
	}
	for i, name := range names {
		r, err := futures[i].Wait()
		if err == nil {
			nodes = append(nodes, Node{b.child(name), r.Data, r.Stat})
		} else if !errors.Is(err, zk.ErrNoNode) {
			return nil, err
		}
	}
	return nodes, nil
}
