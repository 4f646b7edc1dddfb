// SPDX-License-Identifier: Apache-2.0

package datalimit

import "testing"

const mib = 1 << 20

var (
	// hundred has a limit of 100 MiB, so the MiB of the tables are also percentages.
	hundred = New(Settings{Limit: 100 * mib, Memory: 1024 * mib})
	// small has a limit of 168 MiB, and a ceiling of 208 MiB.
	small = New(Settings{Limit: Automatic, Memory: 256 * mib})
)

// inMiB returns u, whose figures are MiB, in bytes.
func inMiB(u Use) Use {
	return Use{u.Tree * mib, u.Watches * mib, u.Sessions * mib, u.Connections * mib,
		u.Ephemeral * mib, u.TreeGrown * mib, u.Learner * mib}
}

func TestWrite(t *testing.T) {
	grown := func(n int64) Target { return Target{Grown: Size{All: n * mib}} }
	lock := func(n int64) Target { return Target{Grown: Size{50 * mib, n * mib}, Ephemeral: true} }
	for _, tc := range []struct {
		name   string
		policy Policy
		after  Use
		to     Target
		want   Refusal
	}{
		{"a warning refuses nothing", hundred, Use{Tree: 89}, grown(50), None},
		{"as much as it leaves free", hundred, Use{Tree: 92}, grown(8), None},
		{"more than that", hundred, Use{Tree: 92}, grown(9), GrowingZnode},
		{"beyond the limit", hundred, Use{Tree: 101}, grown(0), AnyZnode},
		{"what it had", hundred, Use{Tree: 105}, Target{Regains: true}, None},
		{"what a leak has taken meanwhile", hundred, Use{Tree: 107}, Target{Regains: true}, AnyZnode},
		{"what it had, far above the limit", hundred, Use{Tree: 200}, Target{Regains: true, TreeMost: 200 * mib}, None},
		{"clients do not count", hundred, Use{Tree: 50, Watches: 60, Connections: 60}, grown(50), None},
		{"unless they would have to go", small, Use{Tree: 90, Watches: 120}, grown(10), GrowingZnode},
		{"the same on a learner", small, Use{Tree: 90, Watches: 1, Learner: 120}, grown(10), GrowingZnode},
		{"below 90 % of danger", small, Use{Tree: 72, Watches: 120}, grown(50), None},
		{"above it", small, Use{Tree: 74, Watches: 120}, grown(50), GrowingZnode},
		{"regaining stops at danger", small, Use{Tree: 95, Watches: 120}, Target{Regains: true}, AnyZnode},
		{"a lock beside a full tree", hundred, Use{Tree: 101, Ephemeral: 1}, lock(1), None},
		{"a lock far above the limit", hundred, Use{Tree: 200, Ephemeral: 1}, lock(1), None},
		{"a lock beside many steady ones", hundred, Use{Tree: 100, Ephemeral: 50}, lock(1), None},
		{"a leak of ephemeral znodes", hundred, Use{Tree: 94, Ephemeral: 14}, lock(14), GrowingZnode},
		{"that leak after many restarts", hundred, Use{Tree: 207, Ephemeral: 7}, lock(0), AnyZnode},
	} {
		if got := tc.policy.Write(inMiB(tc.after), tc.to); got != tc.want {
			t.Errorf("%s: %v, want %v", tc.name, got, tc.want)
		}
	}
}

func TestWatch(t *testing.T) {
	var (
		few    = Holding{Bytes: 400, Grown: 400, Most: 400}
		some   = Holding{Bytes: mib, Grown: mib, Most: mib}
		leak   = Holding{Bytes: 11 * mib, Grown: 11 * mib, Most: 11 * mib}
		steady = Holding{Bytes: 60*mib - 200, Grown: 30 * mib, Most: 60 * mib} // one of its watches has fired
	)
	for _, tc := range []struct {
		name           string
		policy         Policy
		use            Use
		of             Holding
		watch, restore Refusal
	}{
		{"a leak below 90 %", hundred, Use{Tree: 10, Watches: 79}, leak, None, None},
		{"a leak at 90 %", hundred, Use{Tree: 10, Watches: 80}, leak, ManyWatches, None},
		{"some at 90 %", hundred, Use{Tree: 10, Watches: 80}, some, None, None},
		{"some at the limit", hundred, Use{Tree: 10, Watches: 90}, some, AnyWatch, AnyWatch},
		{"few at the limit", hundred, Use{Tree: 10, Watches: 90}, few, AnyWatch, AnyWatch},
		{"a steady client above the limit", hundred, Use{Tree: 90, Watches: 60}, steady, None, AnyWatch},
		{"a leak beside a full tree", hundred, Use{Tree: 100, Watches: 2}, leak, None, None},
		{"a leak leaves half of the share", hundred, Use{Tree: 100, Watches: 7}, leak, ManyWatches, None},
		{"some in the rest of the share", hundred, Use{Tree: 100, Watches: 11}, some, None, None},
		{"some beside a leak of znodes", hundred, Use{Tree: 90, TreeGrown: 40, Watches: 30}, some, None, None},
		{"some beside a leak of connections", small, Use{Tree: 10, Watches: 90, Connections: 87}, some, None, None},
		{"some above the automatic limit", small, Use{Tree: 10, Watches: 180}, some, None, None},
		{"a leak at 90 % of the ceiling", small, Use{Tree: 10, Watches: 190}, leak, ManyWatches, None},
		{"a leak after a delete", small, Use{Tree: 10, TreeGrown: -50, Watches: 140}, leak, ManyWatches, None},
		{"few above the automatic limit", small, Use{Tree: 10, Watches: 180}, few, None, None},
		{"few at the ceiling", small, Use{Tree: 10, Watches: 190, Connections: 8}, few, AnyWatch, AnyWatch},
		{"a steady client at the ceiling", small, Use{Tree: 10, Watches: 198}, steady, None, AnyWatch},
	} {
		u := inMiB(tc.use)
		if w, r := tc.policy.Watch(u, 140, tc.of), tc.policy.Restore(u, 140); w != tc.watch || r != tc.restore {
			t.Errorf("%s: %v for a new watch and %v for setWatches, want %v and %v", tc.name, w, r, tc.watch, tc.restore)
		}
	}
}

func TestNewSession(t *testing.T) {
	var (
		some   = Holding{Bytes: mib, Grown: mib, Most: mib}
		leak   = Holding{Bytes: 50 * mib, Grown: 50 * mib, Most: 50 * mib}
		steady = Holding{Bytes: 50*mib - SessionBytes, Grown: 30 * mib, Most: 50 * mib} // one has ended
		tiny   = New(Settings{Limit: mib})
	)
	for _, tc := range []struct {
		name             string
		policy           Policy
		use              Use
		of               Holding
		session, connect Refusal
	}{
		{"abandoned sessions in an empty server", small, Use{Sessions: 100}, leak, None, None},
		{"a leak at 90 % of the ceiling", small, Use{Tree: 140, Connections: 50}, leak, ManySessions, None},
		{"another host then", small, Use{Tree: 140, Connections: 50}, some, None, None},
		{"that host above the ceiling", small, Use{Tree: 140, Connections: 70}, some, Session, None},
		{"a steady host there", small, Use{Tree: 140, Connections: 70}, steady, None, None},
		{"danger", small, Use{Tree: 140, Connections: 80}, steady, Session, Connection},
		{"all else is full", small, Use{Tree: 200, Watches: 20, Connections: 6}, some, None, None},
		{"a tiny limit", tiny, Use{Tree: 1, Connections: 50}, leak, None, None},
		{"a leak under that limit", tiny, Use{Tree: 1, Connections: 60}, leak, ManySessions, None},
		{"a tree far above a limit that is set", hundred, Use{Tree: 500, Connections: 20}, leak, ManySessions, None},
	} {
		u := inMiB(tc.use)
		if s, c := tc.policy.NewSession(u, tc.of), tc.policy.Connect(u); s != tc.session || c != tc.connect {
			t.Errorf("%s: %v for a session and %v for a connection, want %v and %v", tc.name, s, c, tc.session, tc.connect)
		}
	}
}

func TestSheds(t *testing.T) {
	for _, tc := range []struct {
		name   string
		policy Policy
		use    Use
		grown  int64
		want   bool
	}{
		{"a leak at the ceiling", small, Use{Tree: 58, Watches: 150}, 100, false},
		{"a leak above it", small, Use{Tree: 58, Watches: 151}, 100, true},
		{"a little growth there", small, Use{Tree: 58, Watches: 151}, 1, false},
		{"a steady client just short of danger", small, Use{Tree: 58, Watches: 156}, 0, false},
		{"danger", small, Use{Tree: 58, Watches: 157}, 0, true},
		{"the share stays", small, Use{Tree: 230, Watches: 21}, 20, false},
		{"a low limit in a large memory", hundred, Use{Tree: 90, Watches: 90}, 90, false},
	} {
		if got := tc.policy.Sheds(inMiB(tc.use), tc.grown*mib); got != tc.want {
			t.Errorf("%s: %v, want %v", tc.name, got, tc.want)
		}
	}
}

func TestOff(t *testing.T) {
	u, leak := inMiB(Use{Tree: 1000, Watches: 1000, Sessions: 1000, Connections: 1000}), Holding{1e9, 1e9, 1e9}
	for name, p := range map[string]Policy{
		"the zero value": {},
		"0":              New(Settings{Memory: 256 * mib, Planned: 64 * mib}),
		"unknown memory": New(Settings{Limit: Automatic, Inherited: u.Tree}),
	} {
		refusals := [...]Refusal{p.Write(u, Target{Grown: Size{All: 1e9}}), p.Watch(u, 1, leak), p.Restore(u, 1),
			p.NewSession(u, leak), p.Connect(u)}
		if refusals != [5]Refusal{} || p.Sheds(u, 1e9) || p.Reports(u.Local()) || p.Short(u) {
			t.Errorf("%s: refusals %v, sheds %v", name, refusals, p.Sheds(u, 1e9))
		}
	}
}

func TestLimitAndWarning(t *testing.T) {
	for _, tc := range []struct {
		name                                string
		setting, memory, planned, inherited int64
		limit, warnsOf                      int64
	}{
		{"a tiny container", Automatic, 32, 0, 0, 4, 4},
		{"a small container", Automatic, 256, 0, 0, 168, 168},
		{"a machine", Automatic, 16384, 0, 0, 12264, 12264},
		{"a restart with a full tree gains nothing", Automatic, 256, 0, 168, 168, 168},
		{"a larger tree stands at 95 %", Automatic, 256, 0, 171, 180, 180},
		{"at most halfway to the ceiling", Automatic, 256, 0, 230, 188, 188},
		{"a limit that is set", 100 * mib, 256, 0, 190, 100, 100},
		{"a planned memory", Automatic, 16384, 1024, 2000, 12264, 744},
		{"a plan above the memory", Automatic, 256, 1024, 0, 168, 168},
		{"a plan and an unknown memory", Automatic, 0, 1024, 0, 0, 744},
		{"a plan and a limit that is set", 2000 * mib, 16384, 1024, 0, 2000, 2000},
	} {
		p := New(Settings{tc.setting, tc.memory * mib, tc.planned * mib, tc.inherited * mib})
		if p.Limit != tc.limit*mib || p.WarnFrom != Warning(tc.warnsOf*mib) {
			t.Errorf("%s: %+v, want a limit of %d MiB, and the warning of %d MiB", tc.name, p, tc.limit, tc.warnsOf)
		}
	}
}
