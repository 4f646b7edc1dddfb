// SPDX-License-Identifier: Apache-2.0

package datalimit

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// A member applies the writes that it allows.
type member struct {
	growth  Growth
	setting int64
	planned int64
	policy  Policy
	tree    int64
	memory  int64
	clients Use
}

func start(setting, tree int64) *member {
	m := &member{setting: setting, memory: 256 * mib, tree: tree}
	m.growth.Resize(Size{All: tree})
	m.follow()
	return m
}

func (m *member) follow() {
	m.policy = New(Settings{Limit: m.setting, Memory: m.memory, Planned: m.planned, Inherited: m.growth.Inherited()})
	m.growth.Follow(m.policy, m.clients)
}

func (m *member) apply(path string, bytes int64) {
	m.growth.Add(path, Size{All: bytes})
	m.tree += bytes
	m.growth.Resize(Size{All: m.tree})
}

func (m *member) write(path string, bytes int64) bool {
	to := m.growth.Target(path, func(string) Size { return Size{All: bytes} })
	after := m.use()
	after.Tree += bytes
	allowed := m.policy.Write(after, to) == None
	if allowed {
		m.apply(path, bytes)
	}
	return allowed
}

func (m *member) remove(path string, bytes int64) { m.apply(path, -bytes) }

func (m *member) use() Use {
	u := m.clients
	u.Tree, u.TreeGrown = m.tree, m.growth.Grown()
	return u
}

// leak creates znodes of 1 KiB until one is refused. Their paths are format with a number.
func (m *member) leak(format string) {
	for n := 0; m.write(fmt.Sprintf(format, m.tree+int64(n)), 1<<10); n++ {
	}
}

func TestSteadySubtreeBesideALeak(t *testing.T) {
	for _, tc := range []struct{ leak, steady string }{
		{"/reports/jobs/%d", "/kafka"},
		{"/apps/reports/%d", "/apps/kafka"},
		{"/a/b/c/d/reports/%d", "/a/b/c/d/kafka"},
		{"/reports/%d/state", "/kafka"},
		{"/job%d", "/kafka"},
		{"/reports/" + strings.Repeat("x", 300) + "%d", "/kafka"},
	} {
		t.Run(tc.leak, func(t *testing.T) {
			m := start(100*mib, 80*mib)
			m.apply(tc.steady+"/old/x", -2*mib)
			m.leak(tc.leak)
			if m.tree < 89*mib || m.tree > 95*mib || m.growth.subtrees > mostSubtrees {
				t.Errorf("the leak ends at %d MiB, with %d subtrees", m.tree/mib, m.growth.subtrees)
			}
			if !m.write(tc.steady+"/new/y", 2*mib) {
				t.Error("the steady subtree does not get back what it had freed")
			}
			if !m.write(tc.steady+"/new/z", 100<<10) {
				t.Error("the steady subtree cannot create a znode before it deletes one")
			}
		})
	}
}

func TestDeleteMakesRoomAtOnce(t *testing.T) {
	for _, old := range []string{"/other/old", "/app/log/old", "/app/parts/old"} {
		for _, size := range []int64{10 << 10, 5 * mib, 50 * mib} {
			m := start(100*mib, 80*mib)
			m.leak("/app/parts/%d")
			m.remove(old, size)
			if !m.write("/app/parts/next", min(size, 5*mib)) {
				t.Errorf("deleting %d bytes of %s makes no room", size, old)
			}
		}
	}
}

func TestGrownQueueReplacesItsEntries(t *testing.T) {
	m := start(100*mib, 80*mib)
	m.write("/queue/first", 5*mib)
	m.leak("/reports/%d")
	for n := range 10_000 {
		m.remove(fmt.Sprint("/queue/old", n, "/data"), 5000)
		m.remove(fmt.Sprint("/queue/old", n), 100)
		if !m.write(fmt.Sprint("/queue/new", n), 100) || !m.write(fmt.Sprint("/queue/new", n, "/data"), 5000) {
			t.Fatalf("entry %d is refused", n)
		}
	}
}

// The application creates before it deletes, in ever larger steps.
func TestMovingIsNoGrowth(t *testing.T) {
	for _, tc := range []struct {
		name, from, to string
		tree           int64
		leak           bool
	}{
		{"between top znodes", "/todo", "/done", 85, false},
		{"in a tree at 95 %", "/todo", "/done", 95, false},
		{"within a top znode, beside a leak", "/app/todo", "/app/done", 80, true},
	} {
		m := start(100*mib, tc.tree*mib)
		if tc.leak {
			m.leak("/reports/%d")
		}
		for n := range int64(10_000) {
			if !m.write(fmt.Sprint(tc.to, "/", n), n) {
				t.Fatalf("%s: step %d is refused", tc.name, n)
			}
			m.remove(fmt.Sprint(tc.from, "/", n), n)
		}
	}
}

// The consumer only moves, and the producer only regains. Together they leak.
func TestLeakThroughAQueue(t *testing.T) {
	m := start(100*mib, 80*mib)
	for n := 0; m.write(fmt.Sprint("/done/", n), 1<<10); n++ {
		m.remove(fmt.Sprint("/todo/", n), 1<<10)
		if !m.write(fmt.Sprint("/todo/", n+1), 1<<10) {
			t.Fatalf("the producer is refused at %d MiB", m.tree/mib)
		}
	}
	if m.tree > 91*mib {
		t.Errorf("the leak ends at %d MiB", m.tree/mib)
	}
}

// A leak that is spread over the directories of many tenants has only half of the blame.
func TestQueueBesideASpreadLeak(t *testing.T) {
	for _, tc := range []struct{ leak, queue string }{
		{"/apps/reports", "/apps/kafka/queue"},
		{"/a/b/c/d/reports", "/a/b/c/d/queue"},
		{"/reports", ""},
	} {
		t.Run(tc.leak, func(t *testing.T) {
			m := start(100*mib, 80*mib)
			for n := range 30_000 {
				m.write(fmt.Sprintf("%s/tenant%d/job%d", tc.leak, n%1000, n), 1<<10)
			}
			if m.tree > 94*mib {
				t.Errorf("the leak ends at %d MiB", m.tree/mib)
			}
			for n := range 100 {
				if !m.write(fmt.Sprint(tc.queue, "/item", n), 10<<10) {
					t.Fatalf("the queue takes only %d items", n)
				}
			}
		})
	}
}

// The large application has grown after the warning that -Xmx has moved, and long before the limit was near.
func TestPlannedMemoryChangesNoRefusal(t *testing.T) {
	var leaked []int64
	for _, planned := range []int64{0, 64 * mib} {
		m := start(Automatic, mib)
		m.planned = planned
		m.follow()
		for range 2 { // the second round follows a shortage that has ended
			for range 120 {
				m.write("/kafka/topics", mib)
			}
			m.leak("/reports/%d")
			if got := m.growth.Growers(1); !m.write("/kafka/new", 1<<10) || got[0].Name != "reports" {
				t.Errorf("with %d MiB planned, /kafka is refused, or has the blame: %v", planned/mib, got)
			}
			leaked = append(leaked, m.tree)
			m.apply("/kafka/topics", -120*mib)
			m.apply("/reports", mib-m.tree)
		}
	}
	if !slices.Equal(leaked[:2], leaked[2:]) {
		t.Errorf("the leaks end at %v", leaked)
	}
}

func TestSubtreeThatHasStoppedGrowing(t *testing.T) {
	m := start(100*mib, 80*mib)
	m.write("/kafka/a", 9*mib)
	m.leak("/reports/%d")
	m.apply("/kafka/a", -mib)
	if m.write("/kafka/b", mib+1) || !m.write("/kafka/b", mib) {
		t.Error("the subtree does not get exactly what it had")
	}
}

func TestLeakGainsOnlyOnceFromItsNeighbour(t *testing.T) {
	m := start(100*mib, 80*mib)
	for round := range 20 {
		m.apply("/apps/kafka/x", -4*mib)
		m.leak("/apps/reports/%d")
		if !m.write("/apps/kafka/x", 4*mib) || m.tree > 94*mib+mib/2 {
			t.Fatalf("round %d: the tree has %d MiB", round, m.tree/mib)
		}
	}
}

func TestNewLeaderAndRestart(t *testing.T) {
	for _, tc := range []struct{ tree, most int64 }{{134, 168}, {170, 188}, {200, 200}} {
		m := start(Automatic, tc.tree*mib)
		for range 30 {
			m.leak("/reports/%d")
			before := m.tree
			m.growth.Accept()
			m.follow()
			m.leak("/reports/%d")
			if m.tree != before && tc.tree < 168 {
				t.Fatalf("a new leader gives the leak %d bytes", m.tree-before)
			}
			m = start(Automatic, m.tree)
		}
		if m.tree > tc.most*mib {
			t.Errorf("restarts take a tree of %d MiB to %d MiB", tc.tree, m.tree/mib)
		}
	}
}

func TestSmallerMemberBecomesLeader(t *testing.T) {
	m := start(100*mib, 80*mib)
	m.apply("/kafka/a", 50*mib) // which a larger leader has allowed
	m.growth.Accept()
	m.apply("/kafka/a", -mib)
	if !m.write("/kafka/b", mib) || m.write("/kafka/c", 1) {
		t.Error("the subtree does not get exactly what it had")
	}
}

func TestGrowers(t *testing.T) {
	m := start(100*mib, 79*mib)
	m.apply("/kafka/before", mib)
	m.apply("/kafka/a", 1000)
	m.apply("/shrunk/a", -1000)
	for n := range 10_000 {
		m.apply(fmt.Sprint("/apps/reports/", n), 100)
	}
	want := []Grower{{"apps", 1_000_000, "/apps/reports"}, {"kafka", 1000, "/kafka/a"}}
	if got := m.growth.Growers(3); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	for n := range 10_000 {
		m.apply(fmt.Sprint("/job", n), 500)
	}
	if got := m.growth.Growers(1); len(got) != 2 || got[1].Path != "/" {
		t.Errorf("after a leak of top znodes: %v", got)
	}
	m.remove("/kafka", 12*mib)
	if got := m.growth.Growers(3); got != nil || m.growth.Shortage() != 0 {
		t.Errorf("after the shortage: %v", got)
	}
}

// The shortage lasts, since the tree is steady at 85 %. The growth has come and gone long before the move.
func TestMovingAfterALeakIsGone(t *testing.T) {
	for _, tc := range []struct {
		gone, from, to string
		leak           bool
	}{
		{"/reports/all", "/todo", "/done", false},
		{"/app/burst", "/app/todo", "/app/done", true},
	} {
		m := start(100*mib, 85*mib)
		m.write(tc.gone, 3*mib)
		m.remove(tc.gone, 3*mib)
		if tc.leak {
			m.leak("/reports/%d")
		}
		for n := range 3000 {
			if !m.write(fmt.Sprint(tc.to, "/", n), 10<<10) {
				t.Errorf("step %d to %s is refused", n, tc.to)
				break
			}
			m.remove(fmt.Sprint(tc.from, "/", n), 10<<10)
		}
	}
}
