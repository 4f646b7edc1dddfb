// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"zkbench/internal/load"
	"zkbench/internal/meter"
)

// streamsMain measures the streams of a console with --from, each on a znode of its own.
func streamsMain(args []string) error {
	var size consoleSize
	fs := flag.NewFlagSet("streams", flag.ExitOnError)
	fs.IntVar(&size.znodes, "znodes", 1_000_000, "znodes in the tree")
	fs.IntVar(&size.streams, "streams", 1000, "streams, each on another znode; at most a tenth of -znodes")
	fs.DurationVar(&size.duration, "d", 10*time.Second, "how long the streams are idle")
	fs.Parse(args)
	if size.streams < 2 || size.streams > size.znodes/10 || size.duration <= 0 {
		return errors.New("-streams must be from 2 to a tenth of -znodes, and -d positive")
	}
	return onEachServer(fs.Args(), func(s *system, all *results) error {
		defer s.stop()
		if err := startWithTree(s, size.znodes); err != nil {
			return err
		}
		ids, metrics, err := measureNewStreams(s, size)
		if err != nil {
			return err
		}
		all.add(1, "new streams", s.name, metrics)
		if metrics, err = measureReturns(s, size, ids); err != nil {
			return err
		}
		all.add(1, "after a restart of the console", s.name, metrics)
		return nil
	})
}

// startWithFiles starts a console with --from, and returns its memory in MiB once it has a session.
func startWithFiles(s *system, size consoleSize) (c *console, memory float64, err error) {
	if c, err = startConsole(s, size, "--from", s.servers[0].file("zoo.cfg")); err != nil {
		return nil, 0, err
	}
	if _, _, err := c.get("/znodes/v1/"); err != nil {
		c.kill()
		return nil, 0, err
	}
	return c, peakOfProcess(c.pid), nil
}

func (c *console) addedMemory(before float64) metric {
	return metric{name: "added to the peak resident memory", unit: "MiB", value: peakOfProcess(c.pid) - before}
}

func (c *console) cpuSoFar() metric {
	return millis("the console's CPU time until then", meter.CPU(c.pid)*1000)
}

// measureNewStreams also returns the id from which each stream can go on.
func measureNewStreams(s *system, size consoleSize) (ids []string, metrics []metric, err error) {
	c, memory, err := startWithFiles(s, size)
	if err != nil {
		return nil, nil, err
	}
	defer c.kill()
	streams, opening, err := c.openAll("synced", make([]string, c.streams))
	defer closeAll(streams)
	if err != nil {
		return nil, nil, err
	}
	metrics = []metric{millis("until all are open", opening), c.cpuSoFar()}
	for _, stream := range streams {
		stream.Scan()
		ids = append(ids, strings.TrimPrefix(stream.Text(), "id: "))
	}
	idle, err := c.idleCost()
	if err != nil {
		return nil, nil, err
	}
	if c.writer, err = dial(s.addrs()[0], session{}, patience); err != nil {
		return nil, nil, err
	}
	defer c.writer.close()
	delays, err := c.delays("until a stream has its change", func() error { return streams[1].await("set") })
	if err != nil {
		return nil, nil, err
	}
	return ids, slices.Concat(metrics, idle, delays, []metric{c.addedMemory(memory)}), nil
}

// measureReturns changes every watched znode while there is no console, and then lets all streams return at once.
func measureReturns(s *system, size consoleSize, ids []string) ([]metric, error) {
	writer, err := dial(s.addrs()[0], session{}, patience)
	if err != nil {
		return nil, err
	}
	defer writer.close()
	for i := range ids {
		if err := writer.call(buffer{}.set(1, []byte(sibling(i)), load.Value(100))); err != nil {
			return nil, err
		}
	}
	c, memory, err := startWithFiles(s, size)
	if err != nil {
		return nil, err
	}
	defer c.kill()
	streams, ms, err := c.openAll("set", ids)
	defer closeAll(streams)
	return []metric{millis("until all have the change that they missed", ms), c.cpuSoFar(), c.addedMemory(memory)}, err
}

// openAll opens a stream for each id, all at once, and reads each up to an event. An empty id begins anew.
// The streams are strict, or one that does without the files would pass for a cheap one.
func (c *console) openAll(event string, ids []string) (streams []*eventStream, ms float64, err error) {
	streams = make([]*eventStream, len(ids))
	errs := make([]error, len(ids))
	var all sync.WaitGroup
	start := clock()
	for i, id := range ids {
		all.Go(func() {
			streams[i], errs[i] = c.watch("/watch/v1"+sibling(i)+"?strict=true", "", event, [2]string{"Last-Event-ID", id})
		})
	}
	all.Wait()
	return streams, since(start), cmp.Or(errs...)
}

func closeAll(streams []*eventStream) {
	for _, s := range streams {
		if s != nil {
			s.Close()
		}
	}
}

func (c *console) idleCost() ([]metric, error) {
	before, err1 := c.received()
	cpu, start := meter.CPU(c.pid), clock()
	sleep(c.ctx, c.duration)
	after, err2 := c.received()
	seconds := since(start) / 1000
	const own = 1 // the second srvr
	return []metric{
		{name: "requests to the server while idle", unit: "per s", value: (after - before - own) / seconds},
		{name: "the console's CPU time while idle", unit: "ms per s", value: (meter.CPU(c.pid) - cpu) * 1000 / seconds},
	}, cmp.Or(err1, err2)
}

func (c *console) received() (float64, error) {
	n, err := strconv.ParseFloat(c.servers[0].field("srvr", "Received: "), 64)
	if err != nil {
		return 0, fmt.Errorf("the server's count of requests: %w", err)
	}
	return n, nil
}
