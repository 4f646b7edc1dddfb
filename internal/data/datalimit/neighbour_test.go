// SPDX-License-Identifier: Apache-2.0

package datalimit

import (
	"fmt"
	"testing"
)

const (
	znodeBytes = 8 << 10
	watchBytes = 145
)

func newHolder(bytes int64) Holding { return Holding{bytes, bytes, bytes} }

func leakZnodes(m *member) { m.leak("/leak/%d") }

func leakWatches(m *member) {
	for m.policy.Watch(m.use(), znodeBytes, newHolder(m.clients.Watches)) == None {
		m.clients.Watches += znodeBytes
		m.follow()
	}
}

func leakConnections(m *member) {
	for m.policy.NewSession(m.use(), newHolder(m.clients.Connections)) == None {
		m.clients.Connections += ConnectionBytes
		m.follow()
	}
}

// In 128 MiB, a steady application deletes a batch, a leak runs until it is refused again, and the application
// recreates the batch. Sizes are percentages of the limit.
func TestBatchBesideARunningLeak(t *testing.T) {
	type outcome struct {
		recreated  int64
		thirdApp   bool // can create a znode
		newWatcher bool // gets 2,500 watches
	}
	for _, tc := range []struct {
		name           string
		leak           func(*member)
		watches, batch int64
		want           outcome
	}{
		{"znodes", leakZnodes, 6, 1, outcome{1, true, true}},
		{"znodes", leakZnodes, 6, 9, outcome{9, true, true}},
		{"znodes", leakZnodes, 6, 13, outcome{13, false, true}},
		{"znodes", leakZnodes, 6, 20, outcome{16, false, true}},
		{"znodes", leakZnodes, 6, 40, outcome{5, true, true}}, // the delete ends the shortage
		{"znodes beside many watches", leakZnodes, 50, 5, outcome{5, true, true}},
		{"znodes beside many watches", leakZnodes, 50, 9, outcome{9, true, true}},
		{"znodes beside many watches", leakZnodes, 50, 13, outcome{13, true, false}},
		{"znodes beside many watches", leakZnodes, 50, 20, outcome{14, false, false}},
		{"watches", leakWatches, 6, 40, outcome{40, true, true}},
		{"connections", leakConnections, 6, 40, outcome{40, true, true}},
	} {
		t.Run(fmt.Sprint(tc.name, ",", tc.batch), func(t *testing.T) {
			percent := Default(128*mib) / 100
			m := &member{setting: Automatic, memory: 128 * mib, clients: Use{Watches: tc.watches * percent}}
			m.follow()
			m.apply("/steady/old", (75-tc.watches)*percent)
			tc.leak(m)
			m.apply("/steady/old", -tc.batch*percent)
			tc.leak(m)
			var recreated int64
			for recreated+znodeBytes <= tc.batch*percent && m.write("/steady/new", znodeBytes) {
				recreated += znodeBytes
			}
			got := outcome{
				recreated:  (recreated + percent/2) / percent,
				thirdApp:   m.write("/third/x", znodeBytes),
				newWatcher: m.policy.Watch(m.use(), watchBytes, newHolder(2500*watchBytes)) == None,
			}
			if got != tc.want {
				t.Errorf("got %+v, want %+v", got, tc.want)
			}
			m.checkEssentials(t, tc.leak)
		})
	}
}

// checkEssentials checks what must keep working beside any leak.
func (m *member) checkEssentials(t *testing.T, leak func(*member)) {
	t.Helper()
	m.apply("/steady/new", -3*znodeBytes)
	leak(m)
	if !m.write("/steady/new", 3*znodeBytes) {
		t.Error("replacing three znodes is refused")
	}
	lock := m.growth.Target("/locks/a", func(string) Size { return Size{200, 200} })
	lock.Ephemeral = true
	locked := m.use()
	locked.Tree += 200
	locked.Ephemeral = m.policy.Limit / 10 // as in a service registry
	fired := m.use()
	fired.Watches -= watchBytes
	for what, refusal := range map[string]Refusal{
		"a lock":          m.policy.Write(locked, lock),
		"a renewed watch": m.policy.Watch(fired, watchBytes, Holding{Bytes: mib - watchBytes, Most: mib}),
		"a new session":   m.policy.NewSession(m.use(), Holding{}),
	} {
		if refusal != None {
			t.Errorf("%s is refused: %v", what, refusal)
		}
	}
	if m.policy.Sheds(m.use(), 0) {
		t.Error("steady watchers are disconnected")
	}
}
