// SPDX-License-Identifier: Apache-2.0

package main

import (
	"time"

	"zkbench/internal/load"
)

// A phase is a list of scenarios that share running servers.
type phase struct {
	servers   int // of each system; at 0 each scenario starts its own
	rounds    int
	scenarios []scenario
}

// kinds returns the union of the scenarios' kinds.
func (p phase) kinds() (all kind) {
	for _, sc := range p.scenarios {
		all |= sc.kinds
	}
	return all
}

func (p phase) inZones() bool { return p.kinds()&needsZones != 0 }

// takesMixtures reports whether an ensemble of any size can stand in for the phase's servers.
func (p phase) takesMixtures() bool { return p.servers == ensembleSize && !p.inZones() }

// regressZnodes is few enough for regress to fill its trees again in each round.
const regressZnodes = 250_000

// regressWrites is the same for its logs.
const regressWrites = 400_000

// In a name, N×M is N connections with M requests in flight on each.
var (
	read            = onAll("read 50×1", load.Spec{Workload: "read"})
	readDeep        = onAll("read 50×16", load.Spec{Workload: "read", InFlight: 16})
	writeAlone      = onAll("write 1×1", load.Spec{Workload: "write", Conns: 1})
	write           = onAll("write 50×1", load.Spec{Workload: "write"})
	writeDeep       = onAll("write 50×16", load.Spec{Workload: "write", InFlight: 16})
	mixed           = onAll("70 % reads 50×4", load.Spec{Workload: "mixed", InFlight: 4})
	createDelete    = onAll("create+delete 50×4", load.Spec{Workload: "createdelete", InFlight: 4})
	multi           = onAll("multi of 4 writes 50×4", load.Spec{Workload: "multi", InFlight: 4})
	clickHouse      = withLargeHeap(onAll("ClickHouse's shape 50×4", clickHouseSpec(1_000_000)))
	smallClickHouse = onAll("ClickHouse's shape in a small tree 50×4", clickHouseSpec(regressZnodes))
	raftKeeperMix   = onAll("RaftKeeper's mix 50×1", load.Spec{Workload: "raftkeeper"})
	keeperMix       = onAll("ClickHouse Keeper's mix 64×1", load.Spec{Workload: "clickhouse-keeper", Conns: 64})
	million         = recovery(1_000_000)

	ensembleLoads = rehearsed(
		onAll("read 50×4", load.Spec{Workload: "read", InFlight: 4}),
		withManyRounds(writeDeep),
		onSome("write at the leader 50×1", theLeader, load.Spec{Workload: "write"}),
		onSome("write at the followers 50×1", followers, load.Spec{Workload: "write"}),
		mixed,
		multi,
		withManyRounds(atRate("write", 500)),
	)
)

func withLargeHeap(sc scenario) scenario {
	sc.kinds |= needsLargeHeap
	return sc
}

func atRate(workload string, rate int) scenario {
	return onAll(workload+" at "+grouped(rate)+"/s", load.Spec{Workload: workload, Rate: float64(rate)})
}

func withConns(workload string, n int) scenario {
	return onAll(workload+" "+grouped(n)+"×1", load.Spec{Workload: workload, Conns: n})
}

func amongKeys(workload string, n int) scenario {
	return onAll(workload+" among "+grouped(n)+" znodes", load.Spec{Workload: workload, InFlight: 4, Keys: n})
}

// series returns a read and a write scenario for each size.
func series(of func(workload string, n int) scenario, sizes ...int) (all []scenario) {
	for _, n := range sizes {
		all = append(all, of("read", n), of("write", n))
	}
	return all
}

var sets = map[string][]phase{
	"table": {
		{1, 3, rehearsed(
			withManyRounds(read), readDeep,
			withManyRounds(writeAlone), withManyRounds(write), withManyRounds(writeDeep),
			mixed, createDelete, multi, withManyRounds(atRate("write", 2000)), churn, fanOut(1000),
		)},
		{1, 3, rehearsed(clickHouse)}, // apart, since its million znodes stay in the tree
		{0, 3, []scenario{startup}},
		{0, 1, []scenario{million}},
		{3, 3, rehearsed(raftKeeperMix, keeperMix)},
		{3, 3, ensembleLoads},
		{3, 3, append(rehearsed(clickHouse), away(1_000_000, 3*time.Second))},
	},
	"quick": {
		{0, 3, []scenario{startup}},
		{1, 3, []scenario{
			read, readDeep, onAll("list 10 children 50×1", load.Spec{Workload: "children"}),
			write, writeDeep, mixed, createDelete,
			onAll("sequential ephemeral 50×4", load.Spec{Workload: "sequential", InFlight: 4}),
			multi, churn, fanOut(1000),
		}},
	},
	"sizes": {{1, 3, []scenario{
		withConns("read", 1), writeAlone,
		onAll("exists 50×1", load.Spec{Workload: "exists"}),
		onAll("read 1 KiB 50×1", load.Spec{Workload: "read", Size: 1024}),
		onAll("write 1 KiB 50×1", load.Spec{Workload: "write", Size: 1024}),
		onAll("write 1 KiB 50×16", load.Spec{Workload: "write", Size: 1024, InFlight: 16}),
		onAll("90 % reads 50×4", load.Spec{Workload: "mixed", ReadPercent: 90, InFlight: 4}),
	}}},
	"latency": {{1, 3, []scenario{
		atRate("read", 2000), atRate("read", 8000), atRate("write", 500), atRate("write", 2000), atRate("mixed", 4000),
	}}},
	"growth": {
		// Memory grows only in the first round.
		{1, 1, []scenario{idleSessions(5000)}},
		{1, 1, []scenario{besideWatches(1000), besideWatches(100_000), besideWatches(1_000_000)}},
		{1, 2, append(series(withConns, 10, 100, 1000, 5000), fanOut(100), fanOut(5000))},
		{1, 2, []scenario{amongSiblings(10), amongSiblings(10_000), amongSiblings(100_000)}},
		{1, 2, series(amongKeys, 1000, 100_000, 1_000_000)},
	},
	"ensemble": {
		{3, 3, ensembleLoads},
		{3, 3, rehearsed(writeOnce)},
		{3, 3, []scenario{failover(10_000), failover(200_000)}},
	},
	"tls": {
		{1, 3, rehearsed(overTLS(read), overTLS(readDeep), overTLS(write), overTLS(writeDeep), overTLS(churn))},
		{1, 1, []scenario{overTLS(idleSessions(2000))}},
		{1, 3, rehearsed(read, write)}, // in their own phase, because servers with TLS require the certificate
	},
	"features": {{1, 3, featureScenarios()}},
	"recovery": {{0, 1, []scenario{recovery(100_000), million}}},
	"multi": {
		{1, 3, []scenario{writeDeep, multi, clickHouse}},
		{3, 3, []scenario{writeDeep, multi, clickHouse}},
	},
	"production":      productionSet(),
	"published":       {{3, 3, rehearsed(raftKeeperMix, keeperMix)}},
	"stages":          {{1, 3, []scenario{serialStages(1_000_000)}}},
	"stages-ensemble": {{3, 3, []scenario{serialStages(1_000_000)}}},
	"regress": {
		{1, 1, []scenario{readDeep, writeAlone, write, writeDeep, createDelete, multi, smallClickHouse}},
		{1, 1, []scenario{listWatchers(10_000), watchSummary(500)}},
		{1, 1, []scenario{churn, writeOnce}},
		{1, 1, []scenario{overTLS(readDeep)}},
		{0, 1, []scenario{recovery(regressZnodes)}},
		{0, 1, historyScenarios(regressWrites)},
		{3, 1, []scenario{mixed, write, writeDeep, multi, away(regressZnodes, time.Second)}},
		{3, 1, []scenario{allocations(100_000)}}, // in its own phase, because it enables the admin server
	},
	"large": {
		{0, 1, []scenario{recovery(10_000_000)}},
		{3, 1, []scenario{away(10_000_000, 3*time.Second)}},
	},
	"away": {{3, 3, []scenario{away(1_000_000, 3*time.Second), away(4_000_000, 3*time.Second)}}},
}
