// SPDX-License-Identifier: Apache-2.0

package memlimit

import (
	"math"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"syscall"
	"testing"
)

func TestFindLimits(t *testing.T) {
	const (
		v2     = "30 23 0:26 / /sys/fs/cgroup rw,nosuid shared:4 - cgroup2 cgroup2 rw,nsdelegate\n"
		v1     = "36 32 0:33 / /sys/fs/cgroup/memory rw,relatime - cgroup cgroup rw,memory\n"
		v1cpu  = "33 32 0:30 / /sys/fs/cgroup/cpu rw,relatime - cgroup cgroup rw,cpu\n"
		hybrid = "42 32 0:39 / /sys/fs/cgroup/unified rw,relatime - cgroup2 cgroup2 rw\n"
	)
	for _, tc := range []struct {
		name, groups, mounts, want string
	}{
		{"a container with groups of its own", "0::/\n", v2, "/sys/fs/cgroup/memory.max /sys/fs/cgroup/memory.high"},
		{"a service", "0::/system.slice/zk.service\n", v2, "/sys/fs/cgroup/system.slice/zk.service/memory.max /sys/fs/cgroup/system.slice/zk.service/memory.high " +
			"/sys/fs/cgroup/system.slice/memory.max /sys/fs/cgroup/system.slice/memory.high /sys/fs/cgroup/memory.max /sys/fs/cgroup/memory.high"},
		{"v1", "5:cpu:/a\n4:hugetlb,memory:/a/b\n", v1cpu + v1, "/sys/fs/cgroup/memory/a/b/memory.limit_in_bytes " +
			"/sys/fs/cgroup/memory/a/memory.limit_in_bytes /sys/fs/cgroup/memory/memory.limit_in_bytes /sys/fs/cgroup/memory/a/b/memory.stat"},
		{"v1 in a container that sees the names outside", "4:memory:/docker/1f\n", strings.Replace(v1, " / ", " /docker/1f ", 1),
			"/sys/fs/cgroup/memory/memory.limit_in_bytes /sys/fs/cgroup/memory/memory.stat"},
		{"v1 beside v2", "4:memory:/\n0::/\n", v1 + hybrid, "/sys/fs/cgroup/memory/memory.limit_in_bytes /sys/fs/cgroup/memory/memory.stat " +
			"/sys/fs/cgroup/unified/memory.max /sys/fs/cgroup/unified/memory.high"},
		{"a group outside of what is mounted", "0::/../other\n", v2, "/sys/fs/cgroup/other/memory.max /sys/fs/cgroup/other/memory.high " +
			"/sys/fs/cgroup/memory.max /sys/fs/cgroup/memory.high"},
		{"no groups", "", "22 1 0:20 / /proc rw - proc proc rw\n", ""},
	} {
		if got := findLimits(tc.groups, tc.mounts); !slices.Equal(got, strings.Fields(tc.want)) {
			t.Errorf("%s:\n%q, want\n%q", tc.name, got, strings.Fields(tc.want))
		}
	}
}

func TestSocketBytes(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, statFile), []byte("anon 8192\nsock 4096\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]int64{highFile: 4096, "memory.limit_in_bytes": 0} {
		if got := socketBytes(upwards(dir, "/", "/", name)); got != want {
			t.Errorf("with %s: %d, want %d", name, got, want)
		}
	}
}

func TestReadLimit(t *testing.T) {
	file := filepath.Join(t.TempDir(), "memory.max")
	if got := readLimit(file); got != math.MaxInt64 {
		t.Errorf("no file: %d", got)
	}
	for text, want := range map[string]int64{"max\n": math.MaxInt64, "9223372036854771712\n": math.MaxInt64, "734003200\n": 700 << 20} {
		if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
		if got := readLimit(file); got != want {
			t.Errorf("%q: %d, want %d", text, got, want)
		}
	}
}

// Memory that is mapped counts as taken outside of the heap, and the heap's does not.
func TestOutside(t *testing.T) {
	if info, ok := debug.ReadBuildInfo(); ok && slices.Contains(info.Settings, debug.BuildSetting{Key: "-race", Value: "true"}) {
		t.Skip("the race detector maps memory of its own for the heap")
	}
	for i, c := range []struct {
		name                 string
		size, touched, slack int64
	}{
		{name: "resident memory", size: 64 << 20, touched: 64 << 20, slack: 24 << 20},
		// Go reserves addresses in arenas of 64 MiB, and their unused part is not the heap's.
		{name: "address space", size: 512 << 20, slack: 192 << 20},
	} {
		before := limits()[i]
		mapped, err := syscall.Mmap(-1, 0, int(c.size), syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_ANON|syscall.MAP_PRIVATE)
		if err != nil {
			t.Fatal(err)
		}
		defer syscall.Munmap(mapped)
		heaped := make([]byte, c.size)
		defer runtime.KeepAlive(heaped)
		for at := range c.touched {
			mapped[at], heaped[at] = 1, 1
		}
		more := limits()[i].outside - before.outside
		if more < c.size-c.slack || more > c.size+c.slack {
			t.Errorf("%s: %d MiB more outside of the heap, want %d", c.name, more>>20, c.size>>20)
		}
	}
}

// Follow derives the collector's limit from an address space limit.
func TestFollow(t *testing.T) {
	setGOMEMLIMIT(t, math.MaxInt64)
	var was syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_AS, &was); err != nil {
		t.Fatal(err)
	}
	mapped, _ := usage()
	space := mapped + 4<<30
	if err := syscall.Setrlimit(syscall.RLIMIT_AS, &syscall.Rlimit{Cur: uint64(space), Max: was.Max}); err != nil {
		t.Skip(err)
	}
	defer syscall.Setrlimit(syscall.RLIMIT_AS, &was)
	if got := followOnce(t); got > space-space/10 || got < space/8 {
		t.Errorf("the collector's limit is %d MiB of an address space of %d MiB", got>>20, space>>20)
	}
	if got := Bytes(); got != space {
		t.Errorf("the process's limit is %d, want %d", got, space)
	}
}

func TestHighKillsNobody(t *testing.T) {
	dir := t.TempDir()
	var files []string
	for name, text := range map[string]string{"memory.max": "1000", "memory.high": "600"} {
		file := filepath.Join(dir, name)
		files = append(files, file)
		if err := os.WriteFile(file, []byte(text+"\n"), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if kills, slows := readLimits(files); kills != 1000 || slows != 600 {
		t.Errorf("the kernel kills at %d and slows at %d", kills, slows)
	}
}

func TestAvailable(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{
		"memory.max": "1000", "memory.high": "max", "memory.current": "900",
		"memory.limit_in_bytes": "2000", "memory.usage_in_bytes": "1500",
		"memory.stat": "anon 800\nshmem 70\nactive_file 10\ninactive_file 20\ntotal_active_file 100\ntotal_inactive_file 200\n" +
			"hierarchical_memory_limit 1600\nhierarchical_memsw_limit 3200",
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text+"\n"), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	for name, want := range map[string]int64{"memory.max": 130, "memory.high": math.MaxInt64, "memory.limit_in_bytes": 800, statFile: 400} {
		if got := availableBelow(filepath.Join(dir, name)); got != want {
			t.Errorf("%s leaves %d bytes, want %d", name, got, want)
		}
	}
	if got := Available(); got <= 0 || got == math.MaxInt64 {
		t.Errorf("this machine has %d bytes available", got)
	}
}
