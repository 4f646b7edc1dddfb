// SPDX-License-Identifier: Apache-2.0

package memlimit

import (
	"fmt"
	"math"
	"os"
	"path"
	"runtime/metrics"
	"strconv"
	"strings"
	"sync"
	"syscall"
)

// groupLimits returns the lowest limits of the process's cgroups.
func groupLimits() (kills, slows int64) { return readLimits(limitFiles()) }

// readLimits returns the figure at which the kernel kills a process, and the one at which it only slows it.
func readLimits(files []string) (kills, slows int64) {
	kills, slows = math.MaxInt64, math.MaxInt64
	for _, file := range files {
		if path.Base(file) == highFile {
			slows = min(slows, readLimit(file))
		} else {
			kills = min(kills, readLimit(file))
		}
	}
	return kills, slows
}

// limits returns the limits of the process's resident memory and of its address space.
func limits() []limit {
	space := int64(math.MaxInt64)
	var r syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_AS, &r); err == nil && r.Cur < math.MaxInt64 {
		space = int64(r.Cur)
	}
	mapped, resident := usage()
	heap := []metrics.Sample{{Name: "/memory/classes/total:bytes"}, {Name: "/memory/classes/heap/released:bytes"}}
	metrics.Read(heap)
	total, released := int64(heap[0].Value.Uint64()), int64(heap[1].Value.Uint64())
	return []limit{
		{unhindered(), max(0, resident-(total-released)) + socketBytes(limitFiles())},
		{space, max(0, mapped-total)},
	}
}

// socketBytes returns the socket buffers of the process's own cgroup. Only cgroup v2 counts them against its limit.
func socketBytes(files []string) int64 {
	for _, file := range files {
		if dir, name := path.Split(file); name == highFile {
			return readTable(dir + statFile)["sock"]
		}
	}
	return 0
}

// usage returns the mapped and the resident bytes of the process.
func usage() (mapped, resident int64) {
	text, err := os.ReadFile("/proc/self/statm")
	if err != nil {
		return 0, 0
	}
	fmt.Sscan(string(text), &mapped, &resident)
	page := int64(os.Getpagesize())
	return mapped * page, resident * page
}

// limitFiles returns the files with the limits of the process's cgroups. Their paths are
// fixed, but their contents may change.
var limitFiles = sync.OnceValue(func() []string {
	groups, _ := os.ReadFile("/proc/self/cgroup")
	mounts, _ := os.ReadFile("/proc/self/mountinfo")
	return findLimits(string(groups), string(mounts))
})

const highFile = "memory.high"

// statFile has, with cgroup v1, the lowest limit of a group and all its ancestors. Amazon's ECS puts the limit of a
// task on a parent that the container cannot see.
const statFile = "memory.stat"

// findLimits returns the limit files of the groups in /proc/self/cgroup and of their
// visible ancestors, given the mounts of /proc/self/mountinfo (cgroups(7),
// proc_pid_mountinfo(5)).
func findLimits(groups, mounts string) (files []string) {
	v1, v2 := "", ""
	for line := range strings.Lines(groups) {
		if f := strings.SplitN(strings.TrimSpace(line), ":", 3); len(f) == 3 {
			switch {
			case f[0] == "0" && f[1] == "":
				v2 = f[2]
			case has(f[1], "memory"):
				v1 = f[2]
			}
		}
	}
	for line := range strings.Lines(mounts) {
		what, kind, _ := strings.Cut(line, " - ")
		f, k := strings.Fields(what), strings.Fields(kind)
		if len(f) < 5 || len(k) < 3 {
			continue
		}
		switch root, at := f[3], f[4]; {
		case k[0] == "cgroup2" && v2 != "":
			files = append(files, upwards(v2, root, at, "memory.max", highFile)...)
		case k[0] == "cgroup" && has(k[2], "memory") && v1 != "":
			files = append(files, upwards(v1, root, at, "memory.limit_in_bytes")...)
			files = append(files, upwards(v1, root, at, statFile)[0])
		}
	}
	return files
}

// upwards returns the paths of the named files in group and in its ancestors up to root,
// whose mount point is at. In a container that sees only its own group, that group is root.
func upwards(group, root, at string, names ...string) (files []string) {
	below := ""
	if rest, ok := strings.CutPrefix(group, strings.TrimSuffix(root, "/")+"/"); ok {
		below = path.Clean("/" + rest)
	}
	for ; ; below = path.Dir(below) {
		for _, name := range names {
			files = append(files, path.Join(at, below, name))
		}
		if below == "" || below == "/" {
			return files
		}
	}
}

func has(list, word string) bool { return strings.Contains(","+list+",", ","+word+",") }

// readLimit returns the limit in file, or math.MaxInt64 if there is none. The root group has
// no such file.
func readLimit(file string) int64 {
	text, _ := os.ReadFile(file)
	value := string(text)
	if path.Base(file) == statFile {
		_, value, _ = strings.Cut(value, "hierarchical_memory_limit ")
	}
	value, _, _ = strings.Cut(value, "\n")
	n, err := strconv.ParseInt(value, 10, 64)
	if err != nil || n > 1<<60 { // "max"; with cgroup v1 the largest number of whole pages
		return math.MaxInt64
	}
	return n
}
