// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"runtime"
	"slices"
	"time"

	"zkbench/internal/load"
)

// A condition is hard on an ensemble, but no reason to replace its leader.
type condition struct {
	impose        func(ctx context.Context, s *system) error // until ctx ends
	delay, jitter time.Duration                              // between the servers, one way
	tools         []string
}

var conditionNames = []string{"load", "distance", "pauses", "slow-disks"}

var conditions = map[string]condition{
	"load": {impose: fullLoad},
	"distance": {delay: 40 * time.Millisecond, jitter: 10 * time.Millisecond, impose: func(ctx context.Context, _ *system) error {
		<-ctx.Done()
		return nil
	}},
	"pauses": {impose: func(ctx context.Context, s *system) error {
		for ctx.Err() == nil {
			thaw := freeze(s.servers...)
			sleep(s.ctx, 3*time.Second)
			thaw()
			sleep(ctx, 2*time.Second+rand.N(3*time.Second))
		}
		return nil
	}},
	"slow-disks": {tools: []string{"strace"}, impose: func(ctx context.Context, s *system) error {
		undo, err := delayFlushes(s.ctx, 2*time.Second, s.servers...)
		if err == nil {
			sleep(s.ctx, 3*time.Second) // a whole flush, however short the trial
			<-ctx.Done()
			undo()
		}
		return err
	}},
}

// fullLoad writes as fast as the servers answer, beside a busy process for each core.
// It goes on after a load has failed, and returns the first failure.
func fullLoad(ctx context.Context, s *system) (failure error) {
	for range runtime.NumCPU() {
		busy := child(s.ctx, "sh", "-c", "while :; do :; done")
		if err := busy.Start(); err != nil {
			return err
		}
		defer busy.Wait()
		defer busy.Process.Kill()
	}
	for ctx.Err() == nil {
		end, _ := ctx.Deadline()
		_, err := s.load(s.addrs(), load.Spec{Workload: "write", InFlight: 16, Duration: min(10*time.Second, time.Until(end)+time.Second)})
		if err != nil {
			failure = cmp.Or(failure, fmt.Errorf("the load: %w", err))
			sleep(ctx, time.Second)
		}
	}
	return failure
}

// A calmTrial counts the elections under a condition.
type calmTrial struct {
	trial
	duration time.Duration
}

var calmColumns = slices.Concat([]string{"quick failover", "elections", "transactions", "median write, s", "longest pause, s"}, testimonyColumns)

func calmMain(args []string) error {
	var t calmTrial
	fs := t.flags("calm", conditionNames)
	fs.DurationVar(&t.duration, "d", 10*time.Minute, "time under each condition")
	fs.Parse(args)
	chosen, err := t.chosen(conditionNames)
	if err != nil {
		return err
	}
	if t.duration <= 0 {
		return errors.New("-d must be positive")
	}
	return withSystems(fs.Args(), func(_ context.Context, systems []*system) error {
		for _, name := range chosen {
			if err := need(conditions[name].tools...); err != nil {
				return err
			}
			if err := canTry(systems, zooKeeper); err != nil {
				return err
			}
		}
		for _, name := range chosen {
			for _, s := range systems {
				t.endure(s, name, conditions[name])
			}
		}
		return t.report(os.Stdout, calmColumns...)
	})
}

func (t *calmTrial) endure(s *system, name string, c condition) {
	ctx, cancel := context.WithCancel(s.ctx)
	defer cancel()
	if s.relay = nil; c.delay > 0 {
		s.relay = func(addr string) (string, error) { return startRelay(ctx, addr, c.delay, c.jitter) }
	}
	t.try(s, name, func() ([]string, error) {
		fmt.Fprintf(os.Stderr, "%4.0f s  %-10s %s for %v\n", clock().Seconds(), s.name, name, t.duration)
		return t.measure(s, c)
	})
}

func (t *calmTrial) measure(s *system, c condition) ([]string, error) {
	leader, first, err := lastZxid(s)
	if err != nil {
		return nil, err
	}
	witnesses, err := summon(s, s.servers)
	if err != nil {
		return nil, err
	}
	quick, began := quickFailover(leader), clock()
	ctx, cancel := context.WithTimeout(s.ctx, t.duration)
	defer cancel()
	failure := errors.Join(c.impose(ctx, s), witnesses.awaitService())
	pause, seen := witnesses.pause(began), witnesses.dismiss()
	_, last, err := lastZxid(s) // an election that has begun ends first
	if err != nil {
		return nil, errors.Join(failure, err)
	}
	elections, transactions := int(last>>32-first>>32), "–"
	if elections == 0 {
		transactions = grouped(int(last - first))
	} else {
		failure = errors.Join(fmt.Errorf("needless elections: the epoch went from %d to %d", first>>32, last>>32), failure)
	}
	return append([]string{quick, grouped(elections), transactions, number(median(seen.latencies)), number(pause.Seconds())}, seen.cells()...), failure
}

// lastZxid returns a zxid of the current epoch: settle opens sessions, which are transactions.
func lastZxid(s *system) (leader *server, zxid uint64, err error) {
	if leader, err = s.settle(); err != nil {
		return nil, 0, err
	}
	zxid, err = leader.zxid()
	return leader, zxid, err
}
