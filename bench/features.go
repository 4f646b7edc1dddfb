// SPDX-License-Identifier: Apache-2.0

package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"zkbench/internal/meter"
)

// featureScenarios returns each feature at a usual size and at ten times that.
func featureScenarios() (all []scenario) {
	for _, feature := range []struct {
		at    func(n int) scenario
		usual int
	}{
		{listWatchers, 1000}, {recursiveWatchers, 100}, {restoredWatches, 1000},
		{multiRead, 100}, {ephemeralList, 1000}, {watchSummary, 100},
	} {
		all = append(all, feature.at(feature.usual), feature.at(10*feature.usual))
	}
	return rehearsed(all...)
}

// A featureRun has the sessions of one scenario. Its failures are those of its loop.
type featureRun struct {
	*loop
	system   *system
	duration time.Duration
	expected int // replies and events
}

// feature returns a scenario with so many sessions. Any error in a reply fails it.
func feature(name string, sessions int, run func(*featureRun) []metric) scenario {
	return scenario{name, zooKeeper, func(s *system, d time.Duration) ([]metric, error) {
		f := &featureRun{loop: newLoop(), system: s, duration: d}
		defer f.close()
		if err := f.connect(s.addrs(), sessions); err != nil {
			return nil, err
		}
		f.onEvent = func(*conn) { f.expected-- }
		f.onReply = func(c *conn, _ request, err code, _ []byte) {
			if f.expected--; err != 0 && err != errNodeExists {
				c.fail(err)
			}
		}
		metrics := run(f)
		return metrics, f.err
	}}
}

// send sends a request with the given record.
func (f *featureRun) send(c *conn, op int32, record buffer) {
	c.out = append(c.out.request(c.track(op, f.now), op), record...).end(len(c.out))
	c.flush()
	f.expected++
}

// settle waits for all replies, and for so many events.
func (f *featureRun) settle(events int) {
	f.expected += events
	f.await(func() bool { return f.expected == 0 })
}

// children creates dir and n children with names of 40 bytes, unless they exist. It returns their paths.
func (f *featureRun) children(dir []byte, n int, flags int32) (paths [][]byte) {
	f.send(f.conns[0], opCreate, buffer{}.znode([]byte("/zkb"), nil, persistent))
	f.send(f.conns[0], opCreate, buffer{}.znode(dir, nil, persistent))
	for i := range n {
		paths = append(paths, fmt.Appendf(nil, "%s/instance-%031d", dir, i))
		f.send(f.conns[0], opCreate, buffer{}.znode(paths[i], make([]byte, 100), flags))
		if i%500 == 0 {
			f.settle(0)
		}
	}
	f.settle(0)
	return paths
}

// measure repeats step, and returns the server's CPU time for each of its units of work. It leaves out a JVM's
// compilers, which a server that has run for hours no longer needs.
func (f *featureRun) measure(unit string, perStep int, step func()) []metric {
	step() // warms up
	pids, steps := f.system.pids(), 0
	compiled, began := meter.CompilerCPU(pids...), meter.CPU(pids...)
	for end := clock() + f.duration; f.err == nil && (steps == 0 || clock() < end); steps++ {
		step()
	}
	cpu := meter.CPU(pids...) - began
	cpu -= max(0, meter.CompilerCPU(pids...)-compiled) // negative if a compiler's thread has ended
	return []metric{{serverCPU, "µs/" + unit, cpu * 1e6 / float64(steps*perStep), true}}
}

// listWatchers has each watcher list the children again after a change, as the consumers of a service registry do.
func listWatchers(n int) scenario {
	const watchers = 100
	return feature("100 watchers list "+grouped(n)+" children", watchers, func(f *featureRun) []metric {
		dir := fmt.Append(nil, "/zkb/list", n)
		f.children(dir, n, persistent)
		extra := slices.Concat(dir, []byte("/extra"))
		changeBy := func(op int32, record buffer) {
			for _, c := range f.conns {
				f.send(c, opGetChildren2, buffer{}.bytes(dir).bool(true))
			}
			f.settle(0)
			f.send(f.conns[0], op, record)
			f.settle(watchers)
		}
		return f.measure("list", 2*watchers, func() {
			changeBy(opCreate, buffer{}.znode(extra, nil, persistent))
			changeBy(opDelete, buffer{}.bytes(extra).int(anyVersion))
		})
	})
}

// recursiveWatchers writes below a znode that n sessions watch recursively, as Curator's caches do.
func recursiveWatchers(n int) scenario {
	return feature(grouped(n)+" recursive watchers", n, func(f *featureRun) []metric {
		const persistentRecursive = 1
		dir := []byte("/zkb/recursive")
		path := f.children(dir, 1, persistent)[0]
		for _, c := range f.conns {
			f.send(c, opAddWatch, buffer{}.bytes(dir).int(persistentRecursive))
		}
		f.settle(0)
		return f.measure("event", n, func() {
			f.send(f.conns[0], opSetData, buffer{}.bytes(path).bytes(nil).int(anyVersion))
			f.settle(n)
		})
	})
}

// setWatches returns the record that restores data watches on paths, of which none has fired.
func setWatches(paths [][]byte) buffer {
	record := buffer{}.long(1 << 62).int(int32(len(paths)))
	for _, path := range paths {
		record = record.bytes(path)
	}
	return record.int(0).int(0)
}

// restoredWatches has a session restore n watches, as after a reconnect, and then end.
func restoredWatches(n int) scenario {
	return feature("restore and drop "+grouped(n)+" watches", 1, func(f *featureRun) []metric {
		record := setWatches(f.children(fmt.Append(nil, "/zkb/watched", n), n, persistent))
		c := f.conns[0]
		return f.measure("session", 1, func() {
			f.send(c, opSetWatches, record)
			f.send(c, opClose, nil)
			f.settle(0)
			c.dial()
			f.await(func() bool { return c.ready })
		})
	})
}

func multiRead(n int) scenario {
	return feature("multiRead of "+grouped(n)+" znodes", 1, func(f *featureRun) []metric {
		var record buffer
		for _, path := range f.children(fmt.Append(nil, "/zkb/multiread", n), n, persistent) {
			record = record.multiPart(opGetData).bytes(path).bool(false)
		}
		return f.measureRequest(opMultiRead, record.multiEnd())
	})
}

func ephemeralList(n int) scenario {
	return feature("getEphemerals of "+grouped(n)+" znodes", 1, func(f *featureRun) []metric {
		dir := fmt.Append(nil, "/zkb/ephemeral", n)
		f.children(dir, n, ephemeral)
		return f.measureRequest(opGetEphemerals, buffer{}.bytes(dir))
	})
}

func (f *featureRun) measureRequest(op int32, record buffer) []metric {
	return f.measure("request", 1, func() {
		f.send(f.conns[0], op, record)
		f.settle(0)
	})
}

// watchSummary sends wchs, as monitoring scripts do, while each of n sessions watches the same 100 znodes.
func watchSummary(n int) scenario {
	return feature("`wchs` with "+grouped(n)+" sessions", n, func(f *featureRun) []metric {
		record := setWatches(f.children([]byte("/zkb/summary"), 100, persistent))
		for _, c := range f.conns {
			f.send(c, opSetWatches, record)
		}
		f.settle(0)
		return f.measure("command", 1, func() {
			if !strings.Contains(ask(f.system.addrs()[0], "wchs"), "Total watches") {
				f.fail(errors.New("wchs has no total"))
			}
			f.step(0) // for the pings
		})
	})
}
