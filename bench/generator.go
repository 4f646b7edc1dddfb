// SPDX-License-Identifier: Apache-2.0

package main

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"zkbench/internal/load"
	"zkbench/internal/meter"
)

// A generator runs one load. It allocates nothing for a request.
type generator struct {
	*loop
	workload workload
	spec     load.Spec
	harmless code // an error code that does not fail the load
	rand     *rand.Rand
	value    []byte
	path     [256]byte // scratch space
	id       int       // tells the znodes of this load from those of earlier ones; not 0

	began             time.Duration
	sent, answered    int
	scheduled         int // requests sent at the fixed rate
	recording, ending bool
	latency, lateness meter.Histogram
}

func newGenerator(w workload, spec load.Spec) *generator {
	g := &generator{
		loop: newLoop(), id: 1 + rand.IntN(999_999), workload: w, spec: spec, rand: rand.New(rand.NewPCG(1, 2)), value: load.Value(spec.Size),
		latency: meter.NewHistogram(), lateness: meter.NewHistogram(),
	}
	g.onReply = g.reply
	return g
}

// runLoad runs a load on addrs, and measures the processes pids.
func runLoad(addrs []string, pids []int, spec load.Spec) (meter.Result, error) {
	g := newGenerator(workloads[spec.Workload], spec)
	defer g.close()
	return g.run(addrs, pids)
}

// run fails if any request fails or is not answered. The sessions stay open until close.
func (g *generator) run(addrs []string, pids []int) (meter.Result, error) {
	if err := g.connect(addrs, g.spec.Conns); err != nil {
		return meter.Result{}, err
	}
	g.began = g.now
	for _, c := range g.conns {
		for range g.spec.InFlight {
			g.refill(c)
		}
		c.flush()
	}
	g.runFor(g.spec.Warmup)

	sample, before := meter.Start(pids), g.answered
	g.recording = true
	g.runFor(g.spec.Duration)
	for g.err == nil && (g.answered < g.spec.Ops || g.answered == before && g.sent > before) { // a stall may outlast a short window
		seen := g.answered
		g.await(func() bool { return g.answered > seen })
	}
	window, ops := sample.Stop(), g.answered-before

	g.recording, g.ending = g.spec.Rate > 0, true // at a fixed rate, late replies count
	if err := g.await(func() bool { return g.answered == g.sent }); err != nil {
		return meter.Result{}, err
	}
	result, err := window.Result(ops, g.latency)
	if g.spec.Rate > 0 {
		result.Lateness = g.lateness.Quantiles().P99
	}
	return result, err
}

// runFor runs the loop for d. At a fixed rate it sends each request when it is due,
// whether or not the earlier ones are answered.
func (g *generator) runFor(d time.Duration) {
	const maxInFlight = 300_000
	end := g.now + d
	for g.spec.Rate > 0 {
		due := g.began + time.Duration(float64(g.scheduled)*1e9/g.spec.Rate)
		if due >= end || g.runUntil(due) != nil {
			break
		}
		if g.recording {
			g.lateness.Add(clock() - due)
		}
		c := g.conns[g.scheduled%len(g.conns)]
		g.workload.send(g, c, due)
		g.sent++
		g.scheduled++
		c.flush()
		if g.sent-g.answered > maxInFlight {
			g.fail(errors.New("the server does not keep up with the rate"))
		}
	}
	g.runUntil(end)
}

// refill queues the next request of a load without a fixed rate.
func (g *generator) refill(c *conn) {
	if g.spec.Rate == 0 && !g.ending && (g.spec.Ops == 0 || g.sent < g.spec.Ops) {
		g.workload.send(g, c, g.now)
		g.sent++
	}
}

func (g *generator) reply(c *conn, r request, err code, body []byte) {
	g.answered++
	if g.recording {
		g.latency.Add(g.now - r.due)
	}
	if r.op == opMulti && err == 0 {
		err = multiError(body)
	}
	switch {
	case err != 0 && err != g.harmless:
		g.fail(fmt.Errorf("operation %d: %w", r.op, err))
	case r.op == opCreate && g.workload.deletes: // also at the end, to leave nothing behind
		c.out = c.out.delete(c.track(opDelete, g.now), getBytes(body))
		g.sent++
	default:
		g.refill(c)
	}
}
