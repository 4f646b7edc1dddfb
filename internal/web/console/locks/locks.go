// SPDX-License-Identifier: Apache-2.0

// Package locks finds the locks, elections, semaphores and queues of Curator, kazoo and package
// zk/recipes in a tree, and the elections of Solr and Hadoop. It says who holds them and who waits. It only
// reads, and sees what its session may. It knows a recipe by the names of its znodes, so it does not see one that is idle.
package locks

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"paddock/internal/ops/znodes/subtree"
	"paddock/proto"
	"paddock/zk"
)

// A Lock is the state of one recipe.
type Lock struct {
	Path   string `json:"path"`
	Kind   string `json:"kind"`   // lock, read-write-lock, election, semaphore or queue
	Layout string `json:"layout"` // curator, kazoo, solr or hadoop
	Limit  int    `json:"limit,omitempty"`
	Note   string `json:"note,omitempty"`

	// The lists are in the order of arrival, and have at most Listed entries each. In a queue,
	// consumers hold and items wait.
	Holders []Party `json:"holders"`
	Waiters []Party `json:"waiters"`
	Holding int     `json:"holding"`
	Waiting int     `json:"waiting"`
}

// A Party is one znode of a Lock.
type Party struct {
	Path       string    `json:"path"`
	ID         string    `json:"id,omitempty"` // what the caller calls itself; Curator writes its IP address
	Shared     bool      `json:"shared,omitempty"`
	Since      time.Time `json:"since,omitzero"` // its arrival
	Held       time.Time `json:"held,omitzero"`  // of a holder that cannot have waited; see HeldSince for the others
	Session    string    `json:"session,omitempty"`
	Unreadable bool      `json:"unreadable,omitempty"`

	// The caller may add the session's connection.
	Client string `json:"client,omitempty"`
	Server string `json:"server,omitempty"`

	created proto.Zxid
}

// Listed bounds the holders, and the waiters, that are read of one Lock.
const Listed = 50

// A Search says where to look, and when to pause.
type Search struct {
	Root          string
	After         string // the Next of an earlier Result
	Znodes, Locks int    // the search pauses when it has seen so many
	Old           bool   // the server is before 3.6, and would close the connection at a request to count znodes
}

// A Result is what one part of a search has found.
type Result struct {
	Locks      []*Lock `json:"locks"`
	Visited    int     `json:"visited"`
	Unreadable int     `json:"unreadable"` // znodes that could not be listed
	Next       string  `json:"next,omitempty"`
}

// manyChildren is the number from which it pays to ask whether all children are leaves.
// Apache's server visits its whole tree for the answer.
const manyChildren = 1000

var errPaused = errors.New("paused")

// Find walks a subtree in the order of its names.
func Find(ctx context.Context, c *zk.Client, s Search) (Result, error) {
	r := Result{Locks: []*Lock{}}
	err := subtree.Walk(ctx, c, s.Root, subtree.Reading{}, func(n *subtree.Node) error {
		lock, err := reader{ctx, c}.recognize(n.Path, n.Children)
		if errors.Is(err, zk.ErrNoAuth) {
			n.Denied = err
		} else if err != nil {
			return err
		}
		if lock != nil {
			n.Children = slices.DeleteFunc(n.Children, lock.owns)
		}
		if len(n.Children) >= manyChildren && !s.Old && allLeaves(ctx, c, n) {
			n.Children = nil
		}
		if rest, ok := strings.CutPrefix(subtree.Join(s.After, ""), subtree.Join(n.Path, "")); ok && s.After != "" {
			next, _, _ := strings.Cut(rest, "/") // n was reported before
			i, _ := slices.BinarySearch(n.Children, next)
			n.Children = n.Children[i:]
			return nil
		}
		if r.Visited++; n.Denied != nil {
			r.Unreadable++
		} else if lock != nil {
			r.Locks = append(r.Locks, lock)
		}
		if r.Visited >= s.Znodes || len(r.Locks) >= s.Locks {
			r.Next = n.Path
			return errPaused
		}
		return nil
	})
	if err == errPaused {
		err = nil
	}
	return r, err
}

func allLeaves(ctx context.Context, c *zk.Client, n *subtree.Node) bool {
	all, err := c.AllChildrenNumber(ctx, n.Path)
	return err == nil && all == int(n.Stat.NumChildren)
}

// Read reads again the locks at paths that Find has returned. It leaves out those that are idle or gone.
func Read(ctx context.Context, c *zk.Client, paths []string) (Result, error) {
	r := Result{Locks: []*Lock{}, Visited: len(paths)}
	for _, path := range paths {
		var lock *Lock
		names, err := reader{ctx, c}.list(path)
		if err == nil {
			lock, err = reader{ctx, c}.recognize(path, names)
		}
		switch {
		case errors.Is(err, zk.ErrNoAuth):
			r.Unreadable++
		case err != nil:
			return r, err
		case lock != nil:
			r.Locks = append(r.Locks, lock)
		}
	}
	return r, nil
}
