// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"fmt"
	"math"
	"net/http"
	"time"

	"github.com/google/pprof/profile"

	"zkbench/internal/load"
)

// A stage is a part of a write's way through paddock that only one processor can work on at a time.
type stage string

const (
	preparing stage = "preparing"
	logging   stage = "logging"
	applying  stage = "applying"
	answering stage = "answering"
	consensus stage = "consensus"

	// The leader's applier also decodes and prepares the writes that followers forward.
	decodingForwarded  stage = "decoding for followers"
	preparingForwarded stage = "preparing for followers"

	parallel stage = "parallel"
)

// stageFunctions has the functions with which the stages begin. A sample counts for the innermost
// one in its stack.
var stageFunctions = map[string]stage{
	"paddock/internal/request/pipeline.(*Pipeline).submit":             preparing,
	"paddock/internal/request/pipeline.(*Pipeline).ProposeForwarded":   decodingForwarded,
	"paddock/internal/request/pipeline.(*leader).proposeWithoutClient": preparingForwarded,
	"paddock/internal/server/replica.(*Single).write":                  logging,
	"paddock/internal/server/ensemble.(*disk).work":                    logging,
	"paddock/internal/request/pipeline.(*Pipeline).Commit":             applying,
	"paddock/internal/request/pipeline.(*notifier).flush":              answering,
	"paddock/internal/server/ensemble.runLoop":                         consensus,
}

// stageTimes has an amount of CPU time for each stage.
type stageTimes map[stage]float64

// addSamples counts the samples of a CPU profile.
func (t stageTimes) addSamples(p *profile.Profile) {
	for _, s := range p.Sample {
		t[stageOf(s)] += float64(s.Value[0])
	}
}

func stageOf(s *profile.Sample) stage {
	for _, at := range s.Location {
		for _, line := range at.Line {
			if found, ok := stageFunctions[line.Function.Name]; ok {
				return found
			}
		}
	}
	return parallel
}

func (t stageTimes) sum() (all float64) {
	for _, v := range t {
		all += v
	}
	return all
}

// longestSequence returns the most time of stages that cannot overlap, however many processors there are.
func (t stageTimes) longestSequence(servers int) float64 {
	treeLock := t[preparing] + t[preparingForwarded] + t[applying] // the first two read what the third changes
	applier := t[decodingForwarded] + t[preparingForwarded] + t[applying] + t[answering]
	if servers == 1 {
		applier += t[logging] // one goroutine does both
	}
	return max(treeLock, applier, t[logging], t[consensus])
}

// metrics returns the figures for samples of a server that used cpu µs for each write.
func (t stageTimes) metrics(servers int, cpu float64) []metric {
	perWrite := func(name string, samples float64) metric {
		return metric{name, "µs/write", cpu * samples / t.sum(), false}
	}
	longest := perWrite("longest sequence", t.longestSequence(servers))
	all := []metric{
		perWrite("all CPU", t.sum()),
		perWrite(string(preparing), t[preparing]+t[preparingForwarded]),
		perWrite(string(logging), t[logging]),
		perWrite(string(applying), t[applying]),
		perWrite(string(answering), t[answering]),
	}
	if servers > 1 {
		all = append(all, perWrite(string(decodingForwarded), t[decodingForwarded]), perWrite(string(consensus), t[consensus]))
	}
	return append(all, longest, metric{"ceiling (computed)", "writes/s", 1e6 / longest.value, false})
}

// serialStages profiles the server that prepares the writes, under ClickHouse's load.
func serialStages(znodes int) scenario {
	const fewestSamples = 100 // a busy machine gives the server less time
	return scenario{"ClickHouse's shape", zooKeeper | needsProfile, func(s *system, d time.Duration) ([]metric, error) {
		spec := clickHouseSpec(znodes)
		spec.Duration = time.Second * time.Duration(math.Ceil(4*d.Seconds())) // a profile lasts whole seconds
		if err := s.prepare(spec); err != nil {
			return nil, err
		}
		leader := s.servers[0]
		if len(s.servers) > 1 {
			i, err := s.leader()
			if err != nil {
				return nil, err
			}
			leader = s.servers[i]
		}
		samples, cpu, writes := stageTimes{}, 0.0, 0.0
		for samples.sum() < fewestSamples {
			loadCPU, requests, err := profileLoad(s, leader, spec, samples)
			if err != nil {
				return nil, err
			}
			cpu += loadCPU
			writes += float64(requests) * (listEvery - 1) / listEvery
		}
		if samples[applying] == 0 {
			return nil, errors.New("the profile has no sample of applying: this server has other functions")
		}
		return samples.metrics(len(s.servers), cpu*1e6/writes), nil
	}}
}

// profileLoad runs a load, and adds the profile of srv to samples. It returns that server's CPU time in seconds.
func profileLoad(s *system, srv *server, spec load.Spec, samples stageTimes) (cpu float64, requests int, err error) {
	profiled := make(chan error)
	go func() { profiled <- srv.profile(spec.Duration, samples) }()
	r, err := runLoad(s.addrs(), []int{srv.pid}, spec)
	return r.Window.Server, r.Ops, errors.Join(err, <-profiled)
}

// profile adds the samples of the next d to samples.
func (s *server) profile(d time.Duration, samples stageTimes) error {
	ctx, cancel := context.WithTimeout(s.system.ctx, d+patience)
	defer cancel()
	url := fmt.Sprintf("http://%s/debug/pprof/profile?seconds=%.0f", s.at(s.adminPort()), d.Seconds())
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("%s: %s; only paddock has this profile", url, response.Status)
	}
	p, err := profile.Parse(response.Body)
	if err != nil {
		return err
	}
	samples.addSamples(p)
	return nil
}
