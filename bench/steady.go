// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"
)

const (
	steadyZnodes = 47_400 // with their watches, 60 % of the data limit of leakMemory
	steadyValue  = 2000   // bytes
	steadyPause  = 50 * time.Millisecond
	steadyBatch  = 100 // znodes

	refillEvery = 30 * time.Second
	refillAfter = 5 * time.Second // which a leak has to take the deleted memory
)

// A steadyTrial has one application leak beside a larger one that does not grow.
type steadyTrial struct {
	trial
	duration time.Duration
}

var steadyColumns = []string{"steady, % of the limit", "accepted", "refused", "replaced", "refills", "locks",
	"slowest lock, s", "most memory, MiB"}

func steadyMain(args []string) error {
	var t steadyTrial
	fs := t.flags("steady", neighbourNames)
	fs.DurationVar(&t.duration, "d", 10*time.Minute, "time of each leak")
	fs.Parse(args)
	return t.inContainers(fs.Args(), neighbourNames, t.duration, steadyColumns, t.measure)
}

// measure connects the steady application to every member.
func (t *steadyTrial) measure(s *system, name string) ([]string, error) {
	leader, err := s.settle()
	if err != nil {
		return nil, err
	}
	var parts []*steadyPart
	var stops []func() error
	stop := func() (err error) {
		for _, stop := range stops {
			err = errors.Join(err, stop())
		}
		return err
	}
	for i, srv := range s.servers {
		part := &steadyPart{dir: fmt.Sprint("/steady/", i), znodes: steadyZnodes / len(s.servers), leader: leader}
		part.refilled = part.znodes / 2
		if name == "znodes" || name == "large" { // these leaks take what others delete, so a large batch may be refused
			part.refilled = part.znodes / 10
		}
		if err := part.fill(srv); err != nil {
			return nil, errors.Join(fmt.Errorf("filling the steady application: %w", err), stop())
		}
		parts, stops = append(parts, part), append(stops, repeat(s.ctx, steadyPause, part.step))
	}
	locker, err := startLocker(s.ctx, leader.addr(false))
	if err != nil {
		return nil, errors.Join(err, stop())
	}
	percent := percentOfLimit(leader)
	var most peakBytes
	leaked, err := neighbours[name](s, leader, t.duration, &most)
	err = errors.Join(err, stop(), locker.stop(), most.check(s.servers...))
	replaced, refills := 0, 0
	for _, part := range parts {
		replaced += part.replaced
		refills += part.refills
		part.close()
	}
	return []string{percent, grouped(leaked.accepted), grouped(leaked.refused), grouped(replaced), grouped(refills),
		grouped(locker.locks), number(locker.slowest.Seconds()), grouped(int(most >> 20))}, err
}

// percentOfLimit returns how much of its data limit the znodes and watches of a server take.
func percentOfLimit(srv *server) string {
	metric := func(name string) float64 {
		value, _ := strconv.ParseFloat(srv.field("mntr", "zk_"+name+"\t"), 64)
		return value
	}
	limit := metric("paddock_data_limit_bytes")
	if limit == 0 {
		return "–"
	}
	return number(100 * (metric("znodes_paddock_data_bytes") + metric("watches_paddock_data_bytes")) / limit)
}

// hasRefused reports whether a server has refused a leak.
func hasRefused(srv *server) bool {
	return slices.ContainsFunc([]string{"growing_znode", "many_watches", "many_sessions"}, func(why string) bool {
		n, _ := strconv.ParseFloat(srv.field("mntr", "zk_"+why+"_paddock_refused_total\t"), 64)
		return n > 0
	})
}

// A steadyPart is the client of the steady application on one member. It keeps a queue of znodes, and watches each.
type steadyPart struct {
	*client
	dir      string
	znodes   int
	refilled int // znodes in each refill
	oldest   int
	leader   *server

	replaced, refills int
	nextRefill        time.Duration
}

func (p *steadyPart) path(n int) []byte { return fmt.Appendf(nil, "%s/%09d", p.dir, n) }

// add appends the two requests that create a znode and watch it.
func (p *steadyPart) add(b buffer, n int) buffer {
	return b.create(1, p.path(n), make([]byte, steadyValue), persistent).read(1, opExists, p.path(n), true)
}

func (p *steadyPart) fill(srv *server) (err error) {
	if p.client, err = dial(srv.addr(false), session{}, patience); err != nil {
		return err
	}
	if err := p.ensure("/steady", p.dir); err != nil {
		return err
	}
	return p.each(0, p.znodes, p.add, 2)
}

// each sends the requests for some znodes, in batches. add appends so many requests for one znode.
func (p *steadyPart) each(first, znodes int, add func(buffer, int) buffer, requestsEach int) error {
	for from := first; from < first+znodes; from += steadyBatch {
		var requests buffer
		to := min(from+steadyBatch, first+znodes)
		for n := from; n < to; n++ {
			requests = add(requests, n)
		}
		if err := p.callAll(requests, requestsEach*(to-from)); err != nil {
			return err
		}
	}
	return nil
}

// step refills only beside a leak that has been stopped. Memory that is deleted before the shortage is anybody's.
func (p *steadyPart) step() error {
	if clock() < p.nextRefill {
		return p.replace()
	}
	if !hasRefused(p.leader) {
		p.nextRefill = clock() + time.Second
		return nil
	}
	p.nextRefill = clock() + refillEvery
	return p.refill()
}

// refill deletes the oldest znodes, waits, and creates as many.
func (p *steadyPart) refill() error {
	remove := func(b buffer, n int) buffer { return b.delete(1, p.path(n)) }
	if err := p.each(p.oldest, p.refilled, remove, 1); err != nil {
		return fmt.Errorf("the steady application deletes from %s: %w", p.dir, err)
	}
	time.Sleep(refillAfter)
	if err := p.each(p.oldest+p.znodes, p.refilled, p.add, 2); err != nil {
		return fmt.Errorf("the steady application refills %s: %w", p.dir, err)
	}
	p.oldest += p.refilled
	p.refills++
	return nil
}

// replace deletes the oldest znode and adds a new one. It then changes that, and sets the watch again that has fired.
func (p *steadyPart) replace() error {
	newest := p.oldest + p.znodes
	requests := buffer{}.delete(1, p.path(p.oldest))
	requests = p.add(requests, newest)
	requests = requests.set(1, p.path(newest), make([]byte, steadyValue)).read(1, opExists, p.path(newest), true)
	if err := p.callAll(requests, 5); err != nil {
		return fmt.Errorf("the steady application replaces %s: %w", p.path(p.oldest), err)
	}
	p.oldest++
	p.replaced++
	return nil
}

// callAll sends n requests at once, and returns the first error. It passes over events.
func (c *client) callAll(requests buffer, n int) error {
	frame, err := c.exchange(requests)
	for ; err == nil; frame, err = c.receive() {
		if getInt(frame) == xidEvent {
			continue
		}
		n--
		if err := replyError(frame); err != nil || n == 0 {
			return err
		}
	}
	return err
}

// repeat calls step with pauses until it fails. stop ends that, and returns the failure.
func repeat(ctx context.Context, pause time.Duration, step func() error) (stop func() error) {
	ctx, cancel := context.WithCancel(ctx)
	result := make(chan error, 1)
	go func() {
		var err error
		for err == nil && sleep(ctx, pause) {
			err = step()
		}
		result <- err
	}()
	return func() error {
		cancel()
		return <-result
	}
}
