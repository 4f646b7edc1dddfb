// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"testing"
	"time"

	"paddock/zk"
)

func contents(nodes []Node) (all []string) {
	for _, n := range nodes {
		all = append(all, n.Path+"="+string(n.Data))
	}
	return all
}

// A mirror judges the changes of a cache: each follows the last, and none goes back.
type mirror struct {
	t      *testing.T
	nodes  map[string]Node
	newest map[string]zk.Stat // also of deleted znodes
}

func (m *mirror) apply(ch Change) {
	if zeroIfNull(ch.Old).Stat.Mzxid != m.nodes[ch.Path].Stat.Mzxid || ch.Old == nil && ch.New == nil {
		m.t.Errorf("%s changes from %v, but was %v", ch.Path, ch.Old, m.nodes[ch.Path])
	}
	if delete(m.nodes, ch.Path); ch.New == nil {
		return
	}
	if ch.New.Stat.Mzxid <= m.newest[ch.Path].Mzxid {
		m.t.Errorf("%s returns to %v", ch.Path, ch.New)
	}
	m.nodes[ch.Path], m.newest[ch.Path] = *ch.New, ch.New.Stat
}

func TestCacheUnderFaults(t *testing.T) {
	for _, tc := range []struct {
		name  string
		watch func(context.Context, *Connector, string, func(Change)) (*Cache, error)
		want  string
	}{
		{"node", WatchNode, "[/t=2]"},
		{"children", WatchChildren, "[/t/b=2 /t/c=]"},
		{"tree", WatchTree, "[/t=2 /t/b=2 /t/c= /t/c/y=2]"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			explore(t, func(w *world) {
				w.store("/t/a/x", "1")
				w.store("/t/b", "1")
				w.processes.Go(func() { editTree(w) })
				m := &mirror{w.t, map[string]Node{}, map[string]zk.Stat{}}
				cache, err := tc.watch(w.ctx, w.connector(), "/t", m.apply)
				w.must(err)
				w.wait()
				w.converges(func() any { return contents(cache.Nodes()) }, tc.want)
				w.heal()
				cache.Close()
				w.shows(contents(slices.SortedFunc(maps.Values(m.nodes), byPath)), tc.want)
			})
		})
	}
}

// editTree begins while the cache loads, and ends after it.
func editTree(w *world) {
	for _, edit := range []func(){
		func() { w.store("/t", "1") },
		func() { w.store("/t/c/y", "2") },
		func() { w.erase("/t/b"); w.store("/t/b", "2") },
		func() { w.erase("/t/a/x"); w.erase("/t/a") },
		func() { w.store("/t", "2") },
	} {
		time.Sleep(4 * time.Millisecond)
		edit()
	}
}

func TestCacheKeepsItsContentsThroughAnOutage(t *testing.T) {
	calm(t, func(w *world) {
		conn := w.connector()
		cache, err := WatchTree(w.ctx, conn, "/t", nil)
		w.must(err)
		for i := range 300 {
			w.store(fmt.Sprint("/t/", i), "")
		}
		count := func() any { return len(cache.Children("/t")) }
		w.converges(count, "300")
		w.stop(w.current(conn), time.Minute)
		w.erase("/t/7")
		time.Sleep(sessionTimeout)
		w.failsWith(cache.Err(), zk.ErrConnectionLoss)
		w.shows(count(), "300")
		w.converges(func() any { return results(count(), cache.Err()) }, "[299 <nil>]")

		w.must(conn.Close())
		w.failsWith(cache.Err(), zk.ErrClosed)
		_, err = WatchTree(w.ctx, conn, "/t", nil)
		w.failsWith(err, zk.ErrClosed)
	})
}

func TestCacheOfTheRootOmitsWhatItMayNotRead(t *testing.T) {
	calm(t, func(w *world) {
		_, err := w.admin.Create(w.ctx, "/secret", nil, []zk.ACL{{Perms: zk.PermWrite, Scheme: "world", ID: "anyone"}}, 0)
		w.must(err)
		conn := w.connector()
		cache, err := WatchTree(w.ctx, conn, "/", nil)
		w.must(err)
		w.shows(contents(cache.Children("/")), "[/zookeeper=]")
		_, err = WatchNode(w.ctx, conn, "/secret", nil)
		w.failsWith(err, zk.ErrNoAuth)
	})
}

func parseNumber(data []byte) (int, error) { return strconv.Atoi(string(data)) }

func TestConfigUnderFaults(t *testing.T) {
	explore(t, func(w *world) {
		w.store("/c", "1")
		var history []any
		cfg, err := WatchConfig(w.ctx, w.connector(), "/c", parseNumber, func(n int, err error) {
			history = append(history, n, err == nil)
		})
		w.must(err)
		state := func() any { return results(cfg.Get(), cfg.Err()) }
		w.store("/c", "x")
		w.converges(state, `[1 recipes: configuration /c: strconv.Atoi: parsing "x": invalid syntax]`)
		w.erase("/c")
		w.converges(state, fmt.Sprintf("[1 recipes: configuration /c: %v]", zk.ErrNoNode))
		w.store("/c", "2")
		w.converges(state, "[2 <nil>]")
		cfg.Close()
		w.shows(history, "[1 true 1 false 1 false 2 true]")
	})
}

func TestConfigNeedsAGoodFirstValue(t *testing.T) {
	calm(t, func(w *world) {
		w.store("/bad", "x")
		for path, want := range map[string]error{"/bad": strconv.ErrSyntax, "/none": zk.ErrNoNode, "bad": zk.ErrBadArguments} {
			_, err := WatchConfig(w.ctx, w.connector(), path, parseNumber, nil)
			w.failsWith(err, want)
		}
	})
}
