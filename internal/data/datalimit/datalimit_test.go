// SPDX-License-Identifier: Apache-2.0

package datalimit

import "testing"

const mib = 1 << 20

// hundred has a limit of 100 MiB, so the MiB of the tables are also percentages.
var hundred = Policy{}.Next(100*mib, 1024*mib, Use{})

func use(tree, sessions, watches int64) Use { return Use{tree * mib, sessions * mib, watches * mib} }

func TestWrite(t *testing.T) {
	for _, tc := range []struct {
		name            string
		use             Use
		more            int64
		largest, others Refusal
	}{
		{"a warning refuses nothing", use(85, 0, 0), 100, None, None},
		{"the write that reaches 90 %", use(89, 0, 0), 2 * mib, None, None},
		{"a write that would take the last part", use(89, 0, 0), 7 * mib, LargestZnode, None},
		{"90 %", use(90, 0, 0), 100, LargestZnode, None},
		{"sessions count", use(85, 5, 0), 100, LargestZnode, None},
		{"watches do not count", use(50, 0, 60), 100, None, None},
		{"exactly to the limit", use(99, 0, 0), mib, LargestZnode, None},
		{"beyond the limit", use(99, 0, 0), mib + 1, LargestZnode, AnyZnode},
		{"nothing more, above the limit", use(200, 0, 0), 0, None, None},
		{"less, above the limit", use(200, 0, 0), -1, None, None},
	} {
		if l, o := hundred.Write(tc.use, tc.more, Target{Largest: true}), hundred.Write(tc.use, tc.more, Target{}); l != tc.largest || o != tc.others {
			t.Errorf("%s: %v for the largest and %v for others, want %v and %v", tc.name, l, o, tc.largest, tc.others)
		}
	}
}

func TestWatch(t *testing.T) {
	var (
		automatic = Policy{}.Next(Automatic, 256*mib, Use{}) // 168 MiB, with a ceiling of 208 MiB
		few       = Watcher{Watches: 3, Bytes: 400}
		some      = Watcher{Watches: 5000, Bytes: 700_000}
		many      = Watcher{Watches: 10_001, Bytes: 1_400_000}
		long      = Watcher{Watches: 30, Bytes: 3 * mib}
		returned  = Watcher{Watches: 1e6, Bytes: 140*mib - 200, Restored: 140 * mib}
	)
	for _, tc := range []struct {
		name           string
		policy         Policy
		use            Use
		watcher        Watcher
		watch, restore Refusal
	}{
		{"many below 90 %", hundred, use(10, 0, 79), many, None, None},
		{"many at 90 %", hundred, use(10, 0, 80), many, ManyWatches, None},
		{"long paths at 90 %", hundred, use(10, 0, 80), long, ManyWatches, None},
		{"some at 90 %", hundred, use(10, 0, 80), some, None, None},
		{"some at the limit", hundred, use(10, 0, 90), some, AnyWatch, AnyWatch},
		{"few at the limit", hundred, use(10, 0, 90), few, AnyWatch, AnyWatch},
		{"many beside a full tree", hundred, use(100, 0, 2), many, None, None},
		{"many leave half of the share", hundred, use(100, 0, 7), many, ManyWatches, None},
		{"some in the rest of the share", hundred, use(100, 0, 12), some, None, None},
		{"some beyond the share", hundred, use(100, 0, 13), some, AnyWatch, AnyWatch},
		{"some above the automatic limit", automatic, use(10, 0, 180), some, AnyWatch, None},
		{"few above the automatic limit", automatic, use(10, 0, 180), few, None, None},
		{"a fired watch of a client that has brought many", automatic, use(10, 0, 180), returned, None, None},
		{"at the ceiling", automatic, use(10, 0, 198), few, AnyWatch, AnyWatch},
	} {
		if w, r := tc.policy.Watch(tc.use, 140, tc.watcher), tc.policy.Restore(tc.use, 140); w != tc.watch || r != tc.restore {
			t.Errorf("%s: %v for a new watch and %v for setWatches, want %v and %v", tc.name, w, r, tc.watch, tc.restore)
		}
	}
}

func TestNewSession(t *testing.T) {
	for _, tc := range []struct {
		name   string
		policy Policy
		use    Use
		ofHost int
		want   Refusal
	}{
		{"all else is full", hundred, use(200, 6, 50), 0, None},
		{"the share is full", hundred, use(0, 7, 0), 0, Session},
		{"one host below 80 %", hundred, use(0, 4, 0), 8192, None},
		{"one host at 80 %", hundred, use(0, 5, 0), 10_240, ManySessions},
		{"another host at 80 %", hundred, use(0, 5, 0), 200, None},
		{"that host at 96 %", hundred, use(0, 6, 0), 200, ManySessions},
		{"a tiny limit", Policy{Limit: mib}, Use{Tree: mib, Sessions: 4095 * SessionBytes}, 4095, None},
	} {
		if got := tc.policy.NewSession(tc.use, tc.ofHost); got != tc.want {
			t.Errorf("%s: %v, want %v", tc.name, got, tc.want)
		}
	}
}

func TestExcess(t *testing.T) {
	automatic := Policy{}.Next(Automatic, 256*mib, Use{})
	for _, tc := range []struct {
		name   string
		policy Policy
		use    Use
		want   int64
	}{
		{"at the ceiling", automatic, use(58, 0, 150), 0},
		{"the tree has grown", automatic, use(100, 0, 150), 35*mib + mib/2},
		{"the share stays", automatic, use(230, 0, 22), mib},
		{"a low limit in a large memory", hundred, use(90, 0, 90), 0},
	} {
		if got := tc.policy.Excess(tc.use); got != tc.want {
			t.Errorf("%s: %d bytes, want %d", tc.name, got, tc.want)
		}
	}
}

func TestOff(t *testing.T) {
	u := use(1000, 1000, 1000)
	for name, p := range map[string]Policy{"0": Policy{}.Next(0, 256*mib, u), "unknown memory": Policy{}.Next(Automatic, 0, u)} {
		refusals := [...]Refusal{p.Write(u, 1, Target{Largest: true, Grown: 1e9}), p.Watch(u, 1, Watcher{Watches: 1e6, Bytes: 1e9}), p.Restore(u, 1), p.NewSession(u, 1e6)}
		if refusals != [4]Refusal{} || p.Excess(u) != 0 || p.Short(u) {
			t.Errorf("%s: refusals %v, excess %d", name, refusals, p.Excess(u))
		}
	}
}

func TestAutomaticLimit(t *testing.T) {
	for _, tc := range []struct {
		name   string
		memory int64
		trees  []int64 // one after the other
		want   int64
	}{
		{"a tiny container", 32, []int64{0}, 4},
		{"a small container", 256, []int64{0}, 168},
		{"a machine", 16384, []int64{0}, 12264},
		{"a restart with a full tree gains nothing", 256, []int64{168}, 168},
		{"a larger tree stands at 95 %", 256, []int64{190}, 200},
		{"its growth gains nothing", 256, []int64{190, 195, 199, 199}, 200},
		{"the limit sinks with it", 256, []int64{190, 171}, 180},
		{"and does not rise again", 256, []int64{190, 100, 167}, 168},
		{"a tree from the leader", 256, []int64{0, 190}, 200},
		{"never above the ceiling", 256, []int64{230}, 208},
	} {
		var p Policy
		for _, tree := range tc.trees {
			p = p.Next(Automatic, tc.memory*mib, use(tree, 0, 0))
		}
		if p.Limit != tc.want*mib {
			t.Errorf("%s: %d bytes, want %d MiB", tc.name, p.Limit, tc.want)
		}
	}
	if p := (Policy{}).Next(100*mib, 256*mib, use(190, 0, 0)); p.Limit != 100*mib {
		t.Errorf("a limit that is set has become %d", p.Limit)
	}
}
