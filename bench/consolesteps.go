// SPDX-License-Identifier: Apache-2.0

package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"zkbench/internal/load"
	"zkbench/internal/meter"
)

// consoleSteps run in this order on one console, which has no session before the first.
var consoleSteps = []struct {
	name string
	run  func(*console) ([]metric, error)
}{
	{"first screen", (*console).firstScreen},
	{"the parent of a tenth", (*console).scroll},
	{"a change on a screen", (*console).change},
	{"streams on one znode", (*console).fanOut},
	{"in Chromium", (*console).inBrowser},
	{"search", (*console).search},
	{"the console", (*console).peakMemory},
}

const samples = 20

func millis(name string, ms float64) metric { return metric{name: name, unit: "ms", value: ms} }

func spread(name string, ms []float64) []metric {
	return []metric{millis(name+", median", median(ms)), millis(name+", most", slices.Max(ms))}
}

func (c *console) firstScreen() ([]metric, error) {
	_, ms, err := c.get("/", "/api/v1/console", "/api/v1/children?path=/", "/api/v1/znode?path=/")
	return []metric{millis("requests", ms)}, err
}

func (c *console) scroll() ([]metric, error) {
	const page = "/api/v1/children?path=" + wideParent
	text, opening, err := c.get("/api/v1/znode?path="+wideParent, page)
	if err != nil || !strings.HasPrefix(text, fmt.Sprintf(`{"total":%d,`, c.znodes/10)) {
		return nil, errors.Join(err, fmt.Errorf("the first page is %.100q", text))
	}
	pages := make([]float64, samples)
	for i := range pages {
		if _, pages[i], err = c.get(fmt.Sprint(page, "&offset=", rand.IntN(c.znodes/10))); err != nil {
			return nil, err
		}
	}
	return append([]metric{millis("opening", opening)}, spread("any 200 rows", pages)...), nil
}

func sibling(i int) string { return string(load.AppendDigits([]byte(wideParent+"/s"), i, 9)) }

// delays measures from the start of a write until shown has returned.
func (c *console) delays(name string, shown func() error) ([]metric, error) {
	all := make([]float64, samples)
	for i := range all {
		sleep(c.ctx, 150*time.Millisecond) // a screen merges changes that are closer
		start := clock()
		if err := c.writer.call(buffer{}.set(1, []byte(sibling(1)), load.Value(100))); err != nil {
			return nil, err
		}
		if err := shown(); err != nil {
			return nil, err
		}
		all[i] = since(start)
	}
	return spread(name, all), nil
}

func (c *console) change() ([]metric, error) {
	paths := []string{"/", "/zkb", wideParent}
	for i := range 50 {
		paths = append(paths, sibling(i))
	}
	body, _ := json.Marshal(map[string]any{"paths": paths})
	s, err := c.watch("/watch/v1", string(body), "ready")
	if err != nil {
		return nil, err
	}
	defer s.Close()
	return c.delays("until the new value is read", func() error {
		err := s.await("changed")
		if err == nil {
			_, _, err = c.get("/api/v1/znode?path=" + sibling(1))
		}
		return err
	})
}

// inBrowser times the page itself. See internal/test/browser/measure.js.
func (c *console) inBrowser() (metrics []metric, err error) {
	if c.browser == "" {
		return nil, nil
	}
	cmd := child(c.ctx, c.browser, "measure", c.url+"/", wideParent)
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	var figures []struct {
		Name, Unit string
		Values     []float64
	}
	if err == nil {
		err = json.Unmarshal(out, &figures)
	}
	if err != nil {
		return nil, fmt.Errorf("%w (-browser '' leaves this step out)", err)
	}
	for _, f := range figures {
		if f.Unit != "ms" {
			metrics = append(metrics, metric{name: f.Name, unit: f.Unit, value: median(f.Values)})
			continue
		}
		metrics = append(metrics, spread(f.Name, f.Values)...)
		if n := len(f.Values); n >= 100 {
			metrics = append(metrics, millis(f.Name+", p99", slices.Sorted(slices.Values(f.Values))[n*99/100]))
		}
	}
	return metrics, nil
}

// watches returns the server's persistent watches. It counts each for data and for children.
func (c *console) watches() float64 {
	n, _ := strconv.ParseFloat(c.servers[0].field("mntr", "zk_watch_count\t"), 64)
	return n / 2
}

func (c *console) fanOut() ([]metric, error) {
	if err := await(c.ctx, "the end of the screen's watches", func() bool { return c.watches() == 0 }); err != nil {
		return nil, err
	}
	var streams []*eventStream
	for range c.streams {
		s, err := c.watch("/watch/v1"+sibling(1), "", "synced")
		if err != nil {
			return nil, err
		}
		defer s.Close()
		streams = append(streams, s)
	}
	metrics, err := c.delays("until all have a change", func() (err error) {
		for _, s := range streams {
			err = errors.Join(err, s.await("set"))
		}
		return err
	})
	return append(metrics, metric{name: "on the server", unit: "watches", value: c.watches()}), err
}

// search compares writes at a fixed rate with and without a search that finds nothing. They take turns.
func (c *console) search() (metrics []metric, err error) {
	const target = "/api/v1/search?path=/&q=no+such+text"
	spec := load.Spec{Workload: "write", Conns: 10, Keys: c.znodes / 2, Rate: 1000, Warmup: c.duration / 10, Duration: c.duration}
	for range 3 {
		alone, err := c.load(c.addrs(), spec)
		if err != nil {
			return nil, err
		}
		running, err := c.open(target, "")
		if err != nil {
			return nil, err
		}
		beside, err := c.load(c.addrs(), spec)
		if running.Close(); err != nil {
			return nil, err
		}
		metrics = append(metrics, millis("p99 of writes without it", alone.Latency.P99/1000), millis("p99 of writes beside it", beside.Latency.P99/1000),
			metric{name: otherCores, value: alone.Window.Other + alone.Window.Steal})
	}
	sleep(c.ctx, 200*time.Millisecond)
	after := meter.CPU(c.pid)
	sleep(c.ctx, time.Second)
	after = meter.CPU(c.pid) - after
	if metrics = append(metrics, millis("the console's CPU time in a second after a stop", after*1000)); !c.whole {
		return metrics, nil
	}
	text, whole, err := c.get(target)
	if err != nil || !strings.HasSuffix(text, `"end":"done"}`+"\n") {
		return nil, errors.Join(err, fmt.Errorf("the search ends with %q", text[max(0, len(text)-200):]))
	}
	return append(metrics, metric{name: "of the whole tree", unit: "s", value: whole / 1000}), nil
}

func (c *console) peakMemory() ([]metric, error) {
	return []metric{{name: "peak resident memory", unit: "MiB", value: peakOfProcess(c.pid)}}, nil
}
