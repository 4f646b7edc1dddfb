// SPDX-License-Identifier: Apache-2.0

package memlimit

import (
	"math"
	"path"
)

func available() int64 {
	least := int64(math.MaxInt64)
	if kib, ok := readTable("/proc/meminfo")["MemAvailable:"]; ok {
		least = kib << 10
	}
	for _, file := range limitFiles() {
		least = min(least, availableBelow(file))
	}
	return least
}

// availableBelow returns what the processes of a cgroup leave of the limit in file. Cached
// files count as available, because the kernel drops them before it kills a process.
func availableBelow(file string) int64 {
	limit := readLimit(file)
	if limit == math.MaxInt64 {
		return limit
	}
	dir, name := path.Split(file)
	used, prefix := "memory.current", ""
	if name == "memory.limit_in_bytes" || name == statFile { // cgroup v1
		used, prefix = "memory.usage_in_bytes", "total_"
	}
	stat := readTable(dir + statFile)
	return max(0, limit-readLimit(dir+used)+stat[prefix+"active_file"]+stat[prefix+"inactive_file"])
}
