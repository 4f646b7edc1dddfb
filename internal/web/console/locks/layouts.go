// SPDX-License-Identifier: Apache-2.0

package locks

import (
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"paddock/internal/data/contender"
	"paddock/internal/ops/znodes/subtree"
)

const (
	curator = "curator"
	kazoo   = "kazoo"
	solr    = "solr"
	hadoop  = "hadoop"

	guardSuffix  = "-__lock__" // of the lock beside kazoo's semaphore
	claimsSuffix = "-locks"    // of the claims beside a queue of zk/recipes
)

var queueItem = regexp.MustCompile(`^(queue-.*|qn-|entry-\d{3}-)\d{10}$`)

// recognize returns the recipe at dir, whose children are the sorted names, or nil. It returns nil
// too for a directory that is a part of the recipe beside it.
func (r reader) recognize(dir string, names []string) (*Lock, error) {
	switch line := contender.Line(names); {
	case len(names) == 0:
		return nil, nil
	case len(line) > 0:
		if isPart, err := r.isBeside(dir, guardSuffix, contender.KazooLease); isPart || err != nil {
			return nil, err
		}
		return r.lock(dir, line)
	case slices.Equal(names, []string{"leases"}), slices.Equal(names, []string{"leases", "locks"}):
		return r.curatorSemaphore(dir)
	case slices.Equal(names, []string{"entries", "taken"}):
		items, err := r.list(subtree.Join(dir, "entries"))
		if err != nil || len(items) > 0 && !queueItem.MatchString(items[0]) {
			return nil, err
		}
		return r.queue(&Lock{Path: dir, Layout: kazoo}, subtree.Join(dir, "entries"), itemsAmong(items), subtree.Join(dir, "taken"))
	case slices.Contains(names, hadoopLock):
		return r.hadoopElection(dir)
	case path.Base(dir) == "election" && slices.ContainsFunc(names, solrCandidate.MatchString):
		return r.solrElection(dir, names)
	case contender.KazooLease.MatchString(names[0]):
		return r.kazooSemaphore(dir, names)
	}
	if items := itemsAmong(names); len(items) > 0 {
		return r.plainQueue(dir, items)
	}
	return nil, nil
}

// owns reports whether a child of l.Path is a part of l. Others may have locks of their own.
func (l *Lock) owns(name string) bool {
	_, contends := contender.Parse(name)
	contends = contends || name == hadoopLock || l.Layout == solr && solrCandidate.MatchString(name)
	return contends || l.Kind == "semaphore" || l.Kind == "queue" && (name == "entries" || name == "taken" || queueItem.MatchString(name))
}

// isBeside reports whether dir without its suffix is a directory with children of a form.
func (r reader) isBeside(dir, suffix string, form *regexp.Regexp) (bool, error) {
	main, ok := strings.CutSuffix(dir, suffix)
	if !ok || strings.HasSuffix(main, "/") {
		return false, nil
	}
	names, err := r.list(main)
	return slices.ContainsFunc(names, form.MatchString), err
}

func (r reader) lock(dir string, line []contender.Contender) (*Lock, error) {
	l := &Lock{Path: dir, Kind: "lock", Layout: curator}
	if line[0].ByKazoo {
		l.Layout = kazoo
	}
	var holders, waiters []string
	for i, c := range line {
		switch c.Marker {
		case contender.Latch:
			l.Kind = "election"
		case contender.Read, contender.Write:
			l.Kind = "read-write-lock"
		}
		if c.ByKazoo != line[0].ByKazoo {
			l.Note = "Callers use the layouts of both Curator and kazoo here. These libraries do not respect each other's locks."
		}
		if i == 0 || waiters == nil && c.Blocker(holders[:1]) == "" {
			holders = append(holders, c.Name)
		} else {
			waiters = append(waiters, c.Name)
		}
	}
	if err := r.fill(l, group{dir, holders, idInData}, group{dir, waiters, idInData}); err != nil {
		return nil, err
	}
	return l, r.markUnwaited(l, dir)
}

// waiters returns the callers at a semaphore's guard. Only the first may add a lease.
func (r reader) waiters(guard string) (group, error) {
	names, err := r.list(guard)
	g := group{dir: guard, id: idInData}
	for _, c := range contender.Line(names) {
		g.names = append(g.names, c.Name)
	}
	return g, err
}

func (r reader) curatorSemaphore(dir string) (*Lock, error) {
	leases := subtree.Join(dir, "leases")
	names, err := r.list(leases)
	if err != nil || len(names) == 0 || !contender.CuratorLease.MatchString(names[0]) {
		return nil, err
	}
	waiters, err := r.waiters(subtree.Join(dir, "locks"))
	if err != nil {
		return nil, err
	}
	l := &Lock{Path: dir, Kind: "semaphore", Layout: curator}
	err = r.fill(l, group{leases, byArrival(names), idInData}, waiters)
	// The first waiter adds its lease before there is room for it.
	if last := len(l.Holders) - 1; last > 0 && len(l.Waiters) > 0 && len(l.Holders) == l.Holding &&
		l.Holders[last].Session == l.Waiters[0].Session && l.Holders[last].created > l.Waiters[0].created {
		l.Holders, l.Holding = l.Holders[:last], last
	}
	if err != nil {
		return l, err
	}
	return l, r.markUnwaited(l, leases)
}

func (r reader) kazooSemaphore(dir string, names []string) (*Lock, error) {
	if _, exists, err := r.c.Exists(r.ctx, dir+guardSuffix); !exists || err != nil {
		return nil, err
	}
	waiters, err := r.waiters(dir + guardSuffix)
	if err != nil {
		return nil, err
	}
	l := &Lock{Path: dir, Kind: "semaphore", Layout: kazoo}
	if limit, _, err := r.c.Get(r.ctx, dir); err == nil {
		l.Limit, _ = strconv.Atoi(string(limit))
	}
	err = r.fill(l, group{dir, names, idInData}, waiters)
	l.heldFromCreation()
	return l, err
}

// plainQueue reads a directory whose children have the names of items. Claims have those names
// too, but are ephemeral.
func (r reader) plainQueue(dir string, names []string) (*Lock, error) {
	l := &Lock{Path: dir, Layout: curator}
	if strings.HasPrefix(names[0], "entry-") {
		l.Layout = kazoo
	}
	stat, exists, err := r.c.Exists(r.ctx, subtree.Join(dir, names[0]))
	if err != nil && !isDenied(err) {
		return nil, err
	}
	if exists && stat.EphemeralOwner == 0 || !exists && !strings.HasSuffix(dir, claimsSuffix) {
		return r.queue(l, dir, names, dir+claimsSuffix)
	}
	if isPart, err := r.isBeside(dir, claimsSuffix, queueItem); isPart || err != nil {
		return nil, err
	}
	l.Note = "These are the claims of a queue's consumers. Its items are at another path."
	return r.queue(l, dir, nil, dir)
}

func (r reader) queue(l *Lock, dir string, items []string, claimsDir string) (*Lock, error) {
	claims, err := r.list(claimsDir)
	if err != nil {
		return nil, err
	}
	claims = itemsAmong(claims) // without receipts
	items = slices.DeleteFunc(items, func(name string) bool {
		_, claimed := slices.BinarySearch(claims, name)
		return claimed
	})
	l.Kind = "queue"
	err = r.fill(l, group{dir: claimsDir, names: byArrival(claims)}, group{dir: dir, names: byArrival(items)})
	l.heldFromCreation()
	return l, err
}

func itemsAmong(names []string) (items []string) {
	for _, name := range names {
		if queueItem.MatchString(name) {
			items = append(items, name)
		}
	}
	return items
}

// byArrival sorts names by the sequence numbers at their ends.
func byArrival(names []string) []string {
	number := func(name string) string { return name[max(len(name)-10, 0):] }
	slices.SortStableFunc(names, func(a, b string) int { return strings.Compare(number(a), number(b)) })
	return names
}
