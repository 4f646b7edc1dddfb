// SPDX-License-Identifier: Apache-2.0

package undo

import (
	"errors"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"paddock/internal/data/storage"
	"paddock/internal/ops/history/past"
	"paddock/internal/sys/vfs"
	"paddock/internal/test/testnet"
	"paddock/proto"
	"paddock/zk"
)

const largeBuffer = 4 << 20

// An age is what a znode has accumulated.
type age struct{ size, version, aclVersion, counter int }

func (s *site) createAged(a age, at string) {
	s.Helper()
	s.do(create(at, ""))
	ops := slices.Concat(slices.Repeat([]zk.Op{set(at, "")}, a.version-1),
		slices.Repeat([]zk.Op{create(at+"/n", ""), remove(at + "/n")}, a.counter))
	for part := range slices.Chunk(ops, 5000) {
		_, err := s.c.Multi(s.ctx, part...)
		s.must(err)
	}
	s.do(set(at, strings.Repeat("x", a.size)))
	s.do(slices.Repeat([]zk.Op{zk.SetACLOp(at, zk.OpenACL, zk.AnyVersion)}, a.aclVersion)...)
}

// deleteAged creates and deletes a znode of this age at each name, and returns the moment before the deletions.
func (s *site) deleteAged(a age, names ...string) past.Moment {
	s.Helper()
	var deletes []zk.Op
	for _, name := range names {
		at := s.root + name
		s.createAged(a, at)
		deletes = append(deletes, remove(at))
	}
	since := s.now()
	s.do(deletes...)
	return since
}

// logged returns the size of the logs without their preallocated space.
func (s *site) logged() (total int64) {
	logs, err := filepath.Glob(filepath.Join(s.dir, "version-2", "log.*"))
	s.must(err)
	for _, log := range logs {
		var end int64
		_, err := storage.ScanLog(vfs.OS, log, func(e storage.Entry) error { end = e.End(); return nil }, nil)
		s.must(err)
		total += end
	}
	return total
}

func TestCostMatchesTheGrowthOfTheLog(t *testing.T) {
	for name, tt := range map[string]struct {
		age
		opt Options
	}{
		"repeated values":    {age{size: 1_010_000, version: 10}, Options{}},
		"large value":        {age{size: 2_000_000, version: 20}, Options{MaxBuffer: largeBuffer}},
		"high counter":       {age{version: 1, counter: 10_000}, Options{}},
		"high version":       {age{version: 30_000}, Options{}},
		"high ACL version":   {age{version: 1, aclVersion: 100}, Options{}},
		"small transactions": {age{version: 100}, Options{MaxRequest: 1}},
	} {
		t.Run(name, func(t *testing.T) {
			testnet.Bubble(t, func(t *testing.T) {
				s := newPrivateSite(t, map[string]string{"jute.maxbuffer": "4194304"})
				tt.opt.ClientsStopped = true
				p := s.plan(s.deleted(s.root, s.deleteAged(tt.age, "/a", "/b")), tt.opt)
				before := s.logged()
				s.must(p.Apply(s.ctx))
				if grown, cost := s.logged()-before, p.Cost().Total; cost > 2*grown || grown > 2*cost {
					t.Errorf("the estimate is %d bytes, and the log has grown by %d", cost, grown)
				}
			})
		})
	}
}

func TestRequestsFollowTheServersLimit(t *testing.T) {
	for name, tt := range map[string]struct {
		maxBuffer string
		opt       Options
		size      int
		want      int // transactions
	}{
		"raised":           {"4194304", Options{MaxBuffer: largeBuffer}, 3_000_000, 1},
		"default":          {"1048575", Options{MaxBuffer: defaultMaxBuffer}, 1_010_000, 6},
		"raised elsewhere": {"1048575", Options{MaxBuffer: largeBuffer}, 900_000, 2},
		"lowered":          {"50000", Options{MaxBuffer: 50_000}, 1, 5},
		"overridden":       {"4194304", Options{MaxBuffer: largeBuffer, MaxRequest: 50_000}, 1, 5},
	} {
		t.Run(name, func(t *testing.T) {
			testnet.Bubble(t, func(t *testing.T) {
				s := newPrivateSite(t, map[string]string{"jute.maxbuffer": tt.maxBuffer})
				at, value := s.root+"/a", strings.Repeat("x", tt.size)
				s.do(create(at, ""))
				for range 5 {
					_, err := s.c.Multi(s.ctx, slices.Repeat([]zk.Op{set(at, "")}, 1000)...)
					s.must(err)
				}
				s.do(set(at, value))
				since := s.now()
				s.do(remove(at))
				s.c = s.connect("", zk.WithMaxReply(largeBuffer))
				p := s.plan(s.deleted(at, since), tt.opt)
				if p.Transactions() != tt.want {
					t.Fatalf("%d transactions, want %d", p.Transactions(), tt.want)
				}
				s.must(p.Apply(s.ctx))
				s.expect(at, value, 5001)
			})
		})
	}
}

func TestRepeatedValuesAreRefused(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s := newPrivateSite(t, map[string]string{"jute.maxbuffer": "4194304"})
		since := s.deleteAged(age{size: 2_000_000, version: 300}, "/a", "/b") // only their sum exceeds the limit
		target := s.deleted(s.root, since)
		for name, tt := range map[string]struct {
			opt  Options
			want string
		}{
			"unknown limit":     {Options{}, "write 1.2 GB of repeated values"},
			"a guess":           {Options{}, "--max-request 3000000 if the servers' jute.maxbuffer is larger, or else --no-"},
			"wrong limit":       {Options{MaxBuffer: defaultMaxBuffer}, "add --max-request 3000000 if"},
			"low --max-request": {Options{MaxBuffer: largeBuffer, MaxRequest: 1000}, "--max-request 3000000, or --no-versions"},
			"no room":           {Options{MaxBuffer: 2_000_070}, "add --no-versions, or --max-raise 1200001 if"},
			"low --max-raise":   {Options{MaxRaise: 1_100_000}, "exceeds the limit"},
		} {
			_, err := NewPlan(s.ctx, s.session(s.c), target, tt.opt)
			if !errors.As(err, new(*RepeatError)) || !strings.Contains(err.Error(), tt.want) {
				t.Errorf("%s: error %v, want %q", name, err, tt.want)
			}
		}
		for _, opt := range []Options{{NoVersions: true}, {MaxRequest: 3_000_000}, {MaxRaise: 1000, MaxBuffer: largeBuffer}} {
			if notes := s.plan(target, opt).Notes; len(notes) > 0 {
				t.Errorf("%+v: notes %q", opt, notes)
			}
		}
		const warning = "about 1.2 GB to the transaction log of every server, mostly for znode values"
		if notes := s.plan(target, Options{MaxRaise: 1_200_001}).Notes; len(notes) != 1 || !strings.Contains(notes[0], warning) {
			t.Errorf("notes %q, want %q", notes, warning)
		}
	})
}

// mostOperations returns the length of the longest multi after a moment.
func (s *site) mostOperations(since past.Moment) (most int) {
	counts := map[proto.Zxid]int{}
	files := past.Files{DataDir: s.dir}
	s.must(files.Changes(s.ctx, past.Query{Since: since}, func(c past.Change) error {
		counts[c.Zxid]++
		most = max(most, counts[c.Zxid])
		return nil
	}, func(past.Gap) error { return nil }))
	return most
}

func TestOnlyValuesEnlargeARequest(t *testing.T) {
	long := "/" + strings.Repeat("n", 500) // fewer than 2,000 operations on this path fill a usual request
	large, queue := age{size: 3_000_000, version: 1}, age{version: 1, counter: 2500}
	for name, tt := range map[string]struct {
		ages       []age
		maxRequest int
		atomic     bool
	}{
		"a neighbour's counter":     {ages: []age{large, queue}},
		"a neighbour's version":     {ages: []age{large, {version: 5000}}},
		"many neighbours":           {ages: []age{large, {version: 1500}, {version: 1500}}},
		"its own counter":           {ages: []age{{size: 3_000_000, version: 1, counter: 2500}}},
		"its own version":           {ages: []age{{size: 3_000_000, version: 5000}}},
		"a suggested --max-request": {ages: []age{large, queue}, maxRequest: 4_000_000},
		"a --max-request for all":   {ages: []age{large, queue}, maxRequest: 6_000_000, atomic: true},
		"few operations":            {ages: []age{large, {version: 1}, large}, atomic: true},
	} {
		t.Run(name, func(t *testing.T) {
			testnet.Bubble(t, func(t *testing.T) {
				s := newPrivateSite(t, map[string]string{"jute.maxbuffer": "10000000"})
				var deletes []zk.Op
				for i, a := range tt.ages {
					at := s.root + long + strings.Repeat("n", i)
					s.createAged(a, at)
					deletes = append(deletes, remove(at))
				}
				since := s.now()
				s.do(deletes...)
				opt := Options{MaxBuffer: 10_000_000, MaxRequest: tt.maxRequest, ClientsStopped: true}
				p, start := s.plan(s.deleted(s.root, since), opt), s.now()
				s.must(p.Apply(s.ctx))
				if n := p.Transactions(); (n == 1) != tt.atomic || p.Summary().Created != len(tt.ages) {
					t.Errorf("%+v in %d transactions", p.Summary(), n)
				}
				if n := s.mostOperations(start); n > 2000 && !tt.atomic {
					t.Errorf("a multi has %d operations", n)
				}
			})
		})
	}
}
