// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"

	"zkbench/internal/load"
)

const productionSize = 1024 // bytes in a value

var readPercents = []int{0, 50, 90, 100}

func productionSet() []phase {
	var mixes []scenario
	for _, percent := range readPercents {
		mixes = append(mixes, readMix(percent))
	}
	return []phase{
		{0, 3, []scenario{peakMemory(sharedState(500_000, 2000))}},
		{ensembleSize, 3, rehearsed(append(mixes, sharedState(500_000, 200))...)},
		{ensembleSize, 3, rehearsed(
			acrossZones(withDelays(onSome("write at the leader 1×1", theLeader, load.Spec{Workload: "write", Conns: 1, Size: productionSize}))),
			acrossZones(onAll("write 50×1", load.Spec{Workload: "write", Size: productionSize})),
			acrossZones(lockHandOff(10)),
		)},
		{largeEnsemble, 3, rehearsed(mixes...)},
	}
}

func readMix(percent int) scenario {
	spec := load.Spec{Workload: "mixed", ReadPercent: percent, Conns: 250, Size: productionSize}
	if percent == 0 {
		spec.Workload = "write" // a ReadPercent of 0 selects the default
	}
	return onAll(fmt.Sprintf("%d %% reads 1 KiB 250×1", percent), spec)
}
