// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"context"
	"errors"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"time"
)

// ErrNoInstance means that every instance of a service is gone, disabled or marked down.
var ErrNoInstance = errors.New("recipes: no instance is available")

// A Provider balances calls among the instances of a service. It is backed by a [Cache],
// so it keeps the last known instances while the ensemble is unreachable. It is safe for
// concurrent use.
type Provider struct {
	cache *Cache

	notifying sync.Mutex // orders the calls of onChange, and comes before mu
	onChange  func([]Instance)

	mu        sync.Mutex
	strategy  Strategy
	paths     []string // of all, sorted
	all       []Instance
	available []Instance
	down      map[string]time.Time // by id, when the mark ends
}

// A Strategy picks one of the available instances. The slice is not empty, and the
// Strategy must not modify it. A Provider makes one call at a time, so a Strategy
// may keep state. Do not share one among Providers.
type Strategy func([]Instance) Instance

// RoundRobin returns a Strategy that picks the instances in turn.
func RoundRobin() Strategy {
	next := uint(rand.Uint32()) // so that new processes do not all call the same instance
	return func(list []Instance) Instance {
		next++
		return list[next%uint(len(list))]
	}
}

// Random returns a Strategy that picks any instance with equal chance.
func Random() Strategy {
	return func(list []Instance) Instance { return list[rand.N(len(list))] }
}

// Sticky returns a Strategy that picks an instance with s, and keeps returning that
// instance for as long as it is available.
func Sticky(s Strategy) Strategy {
	var id string
	return func(list []Instance) Instance {
		if i := slices.IndexFunc(list, func(in Instance) bool { return in.ID == id }); i >= 0 {
			return list[i]
		}
		in := s(list)
		id = in.ID
		return in
	}
}

// Provider returns a [Provider] that watches the instances of a service until it is
// closed. A nil strategy means [RoundRobin]. The call blocks until the instances are
// loaded. After it returns, ctx has no effect.
func (r *Registry) Provider(ctx context.Context, service string, strategy Strategy) (*Provider, error) {
	if err := checkNames(service); err != nil {
		return nil, err
	}
	if strategy == nil {
		strategy = RoundRobin()
	}
	p := &Provider{strategy: strategy, down: map[string]time.Time{}}
	var err error
	if p.cache, err = startCache(ctx, r.conn, r.root.child(service), childrenOnly, p.apply); err != nil {
		return nil, err
	}
	return p, nil
}

// Pick returns an available instance chosen by the Provider's [Strategy], or
// [ErrNoInstance] if there is none. It does not contact a server.
func (p *Provider) Pick() (Instance, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	marks := len(p.down)
	maps.DeleteFunc(p.down, func(_ string, end time.Time) bool { return time.Until(end) <= 0 })
	if len(p.down) < marks {
		p.filter()
	}
	if len(p.available) == 0 {
		return Instance{}, ErrNoInstance
	}
	return p.strategy(p.available), nil
}

// MarkDown stops this Provider from picking the instance for the duration d. Call it when
// a request to the instance fails, because a crashed instance stays registered until its
// session expires.
func (p *Provider) MarkDown(in Instance, d time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.down[in.ID] = time.Now().Add(d)
	p.filter()
}

// Instances returns all instances, available or not, sorted by the names of their
// znodes. It omits znodes whose data is not an instance.
func (p *Provider) Instances() []Instance {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.all)
}

// OnChange calls f with the result of [Provider.Instances], once before it returns and
// then after each change, one call at a time. Use it to close the connections to instances
// that have left. It replaces any earlier function, and nil removes that.
//
// Updates are blocked while f runs. It may call Pick and MarkDown, but must not call
// OnChange, or close the Provider or the Connector, which would deadlock.
func (p *Provider) OnChange(f func([]Instance)) {
	p.notifying.Lock()
	defer p.notifying.Unlock()
	p.onChange = f
	if f != nil {
		f(p.Instances())
	}
}

// Err is like [Cache.Err].
func (p *Provider) Err() error { return p.cache.Err() }

// Done returns a channel that is closed when the Provider has stopped.
func (p *Provider) Done() <-chan struct{} { return p.cache.Done() }

// Close stops watching the service.
func (p *Provider) Close() { p.cache.Close() }

func (p *Provider) apply(changes []Change) {
	p.notifying.Lock()
	defer p.notifying.Unlock()
	changed := p.store(changes)
	if changed && p.onChange != nil {
		p.onChange(p.Instances())
	}
}

// store applies changes to the lists, and reports whether any of them concerned an instance.
func (p *Provider) store(changes []Change) (changed bool) {
	instances, valid := make([]Instance, len(changes)), make([]bool, len(changes))
	for i, ch := range changes { // outside the lock, which Pick needs
		instances[i], valid[i] = decodeInstance(zeroIfNull(ch.New).Data)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	for i, ch := range changes {
		at, known := slices.BinarySearch(p.paths, ch.Path)
		switch {
		case valid[i] && known:
			p.all[at] = instances[i]
		case valid[i]:
			p.paths, p.all = slices.Insert(p.paths, at, ch.Path), slices.Insert(p.all, at, instances[i])
		case known:
			p.paths, p.all = slices.Delete(p.paths, at, at+1), slices.Delete(p.all, at, at+1)
		}
		changed = changed || valid[i] || known
	}
	p.filter()
	return changed
}

// filter computes p.available. The caller must hold p.mu.
func (p *Provider) filter() {
	p.available = slices.DeleteFunc(slices.Clone(p.all), func(in Instance) bool {
		_, down := p.down[in.ID]
		return down || in.Disabled
	})
}
