// SPDX-License-Identifier: Apache-2.0

// Package hostnames keeps the last answers of the name servers about a few hosts, and refreshes them in the
// background. A lookup of such a host ends within 50 ms even while no name server answers.
package hostnames

import (
	"context"
	"errors"
	"maps"
	"net"
	"slices"
	"sync"
	"time"
)

const (
	refreshEvery = 10 * time.Second
	// freshWithin is how long a lookup waits for a newer answer than the last one. That is enough for the hosts
	// file or a name server nearby, so a changed address is usually used at once.
	freshWithin = 50 * time.Millisecond
)

// Resolver is a part of net.Resolver.
type Resolver interface {
	LookupHost(ctx context.Context, host string) ([]string, error)
	LookupAddr(ctx context.Context, addr string) ([]string, error)
}

// A Cache is a Resolver that remembers the hosts of Keep. It passes other lookups on, so strangers cannot
// make it grow. The zero value is ready for use.
type Cache struct {
	Reverse bool // also keep the names of the hosts' addresses, and the addresses of those names

	refreshes sync.WaitGroup

	mu      sync.Mutex
	source  Resolver // nil: net.DefaultResolver
	entries map[query]*entry
	keeping context.Context // of Keep
	changed chan struct{}   // capacity 1: an answer has changed
}

type query struct {
	name    string
	reverse bool // name is an address
}

// An Answer is what is known of a name.
type Answer struct {
	Values []string        // from the last lookup that has succeeded
	Err    error           // of the last lookup; not nil if there are no Values
	Moved  <-chan struct{} // closed when there are other Values; nil for a host that is not kept

	denied bool
}

type entry struct {
	values  []string
	err     error
	denied  bool // the last answer was that the name does not exist
	moved   chan struct{}
	pending chan struct{} // closed by the refresh that runs; nil: there is none
	began   time.Time     // of that refresh
}

// SetSource replaces the system's resolver, unless source is nil. Lookups may already run.
func (c *Cache) SetSource(source Resolver) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.source = source
}

// Keep keeps the answers about hosts until ctx ends. Only one call may run at a time.
func (c *Cache) Keep(ctx context.Context, hosts func() []string) {
	c.mu.Lock()
	c.keeping = ctx
	c.changed = make(chan struct{}, 1)
	c.mu.Unlock()
	tick := time.NewTicker(refreshEvery)
	defer tick.Stop()
	for due := false; ctx.Err() == nil; {
		c.track(hosts(), due)
		select {
		case <-tick.C:
			due = true
		case <-c.changed:
			due = false
		case <-ctx.Done():
		}
	}
	c.track(nil, false)
	c.refreshes.Wait()
}

// track makes the entries those of hosts. It looks up the new ones, or all if that is due.
func (c *Cache) track(hosts []string, due bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	wanted := map[query]bool{}
	want := func(names []string, reverse bool) (values []string) {
		for _, name := range names {
			q := query{name, reverse}
			wanted[q] = true
			e, known := c.entries[q]
			if !known {
				e = c.add(q)
			}
			if due || !known {
				c.refresh(q, e)
			}
			values = append(values, e.values...)
		}
		return values
	}
	addresses := want(hosts, false)
	if c.Reverse {
		names := want(addresses, true)
		want(names, false)
	}
	maps.DeleteFunc(c.entries, func(q query, _ *entry) bool { return !wanted[q] })
}

// add makes an entry. mu is held.
func (c *Cache) add(q query) *entry {
	if c.entries == nil {
		c.entries = map[query]*entry{}
	}
	c.entries[q] = &entry{moved: make(chan struct{})}
	return c.entries[q]
}

// refresh begins a lookup, unless one runs. mu is held.
func (c *Cache) refresh(q query, e *entry) {
	if e.pending != nil {
		return
	}
	e.pending = make(chan struct{})
	e.began = time.Now()
	ctx := c.keeping
	c.refreshes.Go(func() {
		values, err := c.ask(ctx, q)
		c.store(e, values, err)
	})
}

func (c *Cache) store(e *entry, values []string, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	close(e.pending)
	e.pending = nil
	e.err = err
	if err == nil || isNotFound(err) {
		e.denied = err != nil
	}
	if err != nil || sameSet(values, e.values) {
		return
	}
	e.values = values
	close(e.moved)
	e.moved = make(chan struct{})
	select {
	case c.changed <- struct{}{}:
	default:
	}
}

func sameSet(a, b []string) bool {
	return slices.Equal(slices.Sorted(slices.Values(a)), slices.Sorted(slices.Values(b)))
}

// ask returns as soon as ctx ends. Go's resolver would first wait for a silent name server.
func (c *Cache) ask(ctx context.Context, q query) ([]string, error) {
	c.mu.Lock()
	source := c.source
	c.mu.Unlock()
	if source == nil {
		source = net.DefaultResolver
	}
	lookUp := source.LookupHost
	if q.reverse {
		lookUp = source.LookupAddr
	}
	answered := make(chan Answer, 1)
	go func() {
		values, err := lookUp(ctx, q.name)
		answered <- Answer{Values: values, Err: err}
	}()
	var a Answer
	select {
	case a = <-answered:
	case <-ctx.Done():
		return nil, givenUp(ctx, q)
	}
	switch {
	case len(a.Values) > 0: // valid names may come with an error about the others
		return a.Values, nil
	case a.Err == nil:
		return nil, &net.DNSError{Err: "no such host", Name: q.name, IsNotFound: true}
	}
	return nil, a.Err
}

func givenUp(ctx context.Context, q query) error {
	return &net.DNSError{Err: ctx.Err().Error(), UnwrapErr: ctx.Err(), Name: q.name, IsTimeout: true}
}

// Addresses returns the last addresses of a host, even if the name servers now deny that it exists. They do
// that in some outages, and an attempt at the last address costs little.
func (c *Cache) Addresses(ctx context.Context, host string) Answer {
	return c.lookUp(ctx, query{name: host})
}

func (c *Cache) lookUp(ctx context.Context, q query) Answer {
	c.mu.Lock()
	e := c.entries[q]
	if e == nil {
		c.mu.Unlock()
		values, err := c.ask(ctx, q)
		return Answer{Values: values, Err: err}
	}
	c.refresh(q, e)
	refreshed := e.pending
	var tooSlow <-chan time.Time
	hasNoName := q.reverse && e.denied // that is usual, while a missing host is about to appear
	if e.values != nil || hasNoName {
		tooSlow = time.After(time.Until(e.began.Add(freshWithin)))
	}
	c.mu.Unlock()
	select {
	case <-refreshed:
	case <-tooSlow:
	case <-ctx.Done():
		return Answer{Err: givenUp(ctx, q)}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return Answer{e.values, e.err, e.moved, e.denied}
}

// LookupHost is for checks of names. Unlike Addresses, it accepts the answer that a name does not exist.
func (c *Cache) LookupHost(ctx context.Context, host string) ([]string, error) {
	return c.lookUp(ctx, query{name: host}).undenied()
}

// LookupAddr is like LookupHost, for the names of an address.
func (c *Cache) LookupAddr(ctx context.Context, addr string) ([]string, error) {
	return c.lookUp(ctx, query{name: addr, reverse: true}).undenied()
}

func (a Answer) undenied() ([]string, error) {
	if a.Values == nil || a.denied {
		return nil, a.Err
	}
	return a.Values, nil
}

func isNotFound(err error) bool {
	dns, ok := errors.AsType[*net.DNSError](err)
	return ok && dns.IsNotFound
}
