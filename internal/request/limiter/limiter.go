// SPDX-License-Identifier: Apache-2.0

// Package limiter applies the rules of the keys limit.NAME on one server
// (docs/internals/decisions/0023-limits-make-requests-wait.md). It decides which connections have a
// place, and when a request may pass. A Budget decides the same by memory. The package never blocks, and
// gets the time from its caller.
package limiter

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"paddock/internal/config/limit"
	"paddock/internal/observe/usage"
	"paddock/internal/security/acl"
)

// Limiter has the rules in force, and the connections that they may apply to. The zero value has no rules.
type Limiter struct {
	mu      sync.Mutex // taken before the lock of a bucket
	rules   []*rule
	conns   map[*Conn]struct{}
	arrived uint64 // connections so far
}

// Conn is a connection as the rules see it. The zero value has not joined.
type Conn struct {
	match atomic.Pointer[Match]

	// Guarded by Limiter.mu.
	number  uint64 // in the order of joining
	session int64
	ids     []acl.ID
	evict   func(Refusal)
	left    bool
}

// Match is what the rules mean for one connection. It is immutable.
type Match struct {
	Refusal Refusal // if the connection has no place

	byIdentity []*rule
	byPath     []*rule
	rules      int // in force, whether they match or not
}

// Refusal names a rule that has no place for a connection. The zero value is none.
type Refusal struct {
	Rule string
	Who  acl.ID
}

// Refuses reports whether r names a rule.
func (r Refusal) Refuses() bool { return r.Rule != "" }

// Match returns nil if no rule can apply to the connection.
func (c *Conn) Match() *Match { return c.match.Load() }

// Set puts rules into force. A rule that is unchanged keeps its balances and its queues, and one
// that keeps its name keeps its counts. The newest connections above a rule's number are evicted.
func (l *Limiter) Set(specs []limit.Rule) {
	l.mu.Lock()
	l.replaceRules(specs)
	var evictions []func()
	for _, c := range slices.SortedFunc(maps.Keys(l.conns), byArrival) {
		old := c.Match()
		hadPlace := old == nil || !old.Refusal.Refuses()
		if refusal := l.place(c); refusal.Refuses() && hadPlace {
			evict := c.evict
			evictions = append(evictions, func() { evict(refusal) })
		}
	}
	l.mu.Unlock()
	for _, evict := range evictions {
		evict()
	}
	l.WakeAll() // an evicted connection may be waiting
}

func byArrival(a, b *Conn) int { return cmp.Compare(a.number, b.number) }

// replaceRules leaves all places free. l.mu is held.
func (l *Limiter) replaceRules(specs []limit.Rule) {
	old := map[string]*rule{}
	for _, r := range l.rules {
		old[r.Name] = r
	}
	l.rules = nil
	for _, spec := range specs {
		r := old[spec.Name]
		switch {
		case r == nil:
			r = newRule(spec, new(counts))
		case r.Rule != spec:
			r = newRule(spec, r.counts)
		default:
			delete(old, spec.Name)
			clear(r.places)
		}
		l.rules = append(l.rules, r)
	}
	for _, r := range old {
		r.retire()
	}
}

// Join adds the connection of a session. Set calls evict, without a lock, if it takes the connection's
// place away. If there is no place to begin with, Conn.Match says so.
func (l *Limiter) Join(c *Conn, session int64, ids []acl.ID, evict func(Refusal)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if c.left { // it closed during its handshake
		return
	}
	if l.conns == nil {
		l.conns = map[*Conn]struct{}{}
	}
	l.arrived++
	l.conns[c] = struct{}{}
	c.number, c.session, c.ids, c.evict = l.arrived, session, ids, evict
	l.place(c)
}

// Identify matches a connection again, with the identities that it has now.
func (l *Limiter) Identify(c *Conn, ids []acl.ID) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if _, joined := l.conns[c]; joined {
		l.vacate(c)
		c.ids = ids
		l.place(c)
	}
}

// Leave frees the places of a connection that has closed.
func (l *Limiter) Leave(c *Conn) {
	l.mu.Lock()
	defer l.mu.Unlock()
	c.left = true
	delete(l.conns, c)
	l.vacate(c)
}

// place sets the match of a connection that has no places. It takes a place in all rules of the
// connection's identities, or in none. l.mu is held.
func (l *Limiter) place(c *Conn) Refusal {
	m := Match{rules: len(l.rules)}
	for _, r := range l.rulesFor(c.ids) {
		if r.Who.Scheme == limit.Path {
			m.byPath = append(m.byPath, r)
		} else if r.Identifies(c.ids) {
			m.byIdentity = append(m.byIdentity, r)
		}
	}
	if m.byIdentity == nil && m.byPath == nil {
		c.match.Store(nil)
		return Refusal{}
	}
	full := slices.IndexFunc(m.byIdentity, func(r *rule) bool { return !r.hasPlace(c.session) })
	if full >= 0 {
		m.Refusal = m.byIdentity[full].refusal()
	} else {
		for _, r := range m.byIdentity {
			r.places[c.session] = c
		}
	}
	c.match.Store(new(m))
	return m.Refusal
}

// vacate frees a connection's places, unless a later connection of its session has them. l.mu is held.
func (l *Limiter) vacate(c *Conn) {
	for _, r := range l.rules {
		if r.places[c.session] == c {
			delete(r.places, c.session)
		}
	}
}

// rulesFor returns no rules for a super user. l.mu is held.
func (l *Limiter) rulesFor(ids []acl.ID) []*rule {
	if slices.ContainsFunc(ids, func(id acl.ID) bool { return id.Scheme == acl.Super }) {
		return nil
	}
	return l.rules
}

// Screen judges a handshake, and takes no place. session is 0 for a new one. earlier is the last
// refusal of that session: it stands for an identity that the client proves only after the handshake.
func (l *Limiter) Screen(session int64, ids []acl.ID, earlier Refusal) Refusal {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, r := range l.rulesFor(ids) {
		applies := r.Who == earlier.Who || r.Identifies(ids)
		if applies && !r.hasPlace(session) {
			return r.refusal()
		}
	}
	return Refusal{}
}

// CountRefusal counts a connection that was refused or closed.
func (l *Limiter) CountRefusal(refusal Refusal) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, r := range l.rules {
		if r.Name == refusal.Rule {
			r.counts.refused.Add(1)
		}
	}
}

// WakeAll wakes every ticket that waits.
func (l *Limiter) WakeAll() {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, r := range l.rules {
		for b := range r.eachBucket {
			b.wakeAll()
		}
	}
}

// Usage returns the counts of the rules, in the order of Set.
func (l *Limiter) Usage() (list []usage.RuleCounts) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, r := range l.rules {
		list = append(list, r.usage())
	}
	return list
}
