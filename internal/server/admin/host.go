// SPDX-License-Identifier: Apache-2.0

package admin

import (
	"fmt"
	"math"
	"os"
	"runtime"
	runmetrics "runtime/metrics"
	"strings"

	"paddock/internal/sys/memlimit"
)

// memoryUse is the memory that envi reports, in bytes. The program has total from the
// system, of which free is unused. The total may grow to max.
type memoryUse struct{ free, max, total uint64 }

func memory() memoryUse {
	s := []runmetrics.Sample{
		{Name: "/memory/classes/total:bytes"},
		{Name: "/memory/classes/heap/free:bytes"},
		{Name: "/memory/classes/heap/unused:bytes"},
		{Name: "/memory/classes/heap/released:bytes"},
	}
	runmetrics.Read(s)
	released := s[3].Value.Uint64() // still mapped, but returned to the system
	m := memoryUse{free: s[1].Value.Uint64() + s[2].Value.Uint64(), total: s[0].Value.Uint64() - released}
	if limit := memlimit.Bytes(); limit < math.MaxInt64 {
		m.max = uint64(limit)
	} else if m.max = machineMemory(); m.max == 0 {
		m.max = m.total
	}
	return m
}

// machineMemory returns 0 if the size is unknown.
func machineMemory() uint64 {
	text, err := os.ReadFile("/proc/meminfo")
	if err != nil {
		return 0
	}
	for line := range strings.Lines(string(text)) {
		var kib uint64
		if n, _ := fmt.Sscanf(line, "MemTotal: %d kB", &kib); n == 1 {
			return kib << 10
		}
	}
	return 0
}

// osName returns Java's name for the operating system.
func osName() string {
	switch runtime.GOOS {
	case "linux":
		return "Linux"
	case "darwin":
		return "Mac OS X"
	case "windows":
		return "Windows"
	}
	return runtime.GOOS
}

// osVersion returns the kernel's version, or "" if it is unknown.
func osVersion() string {
	text, err := os.ReadFile("/proc/sys/kernel/osrelease")
	if err != nil {
		return ""
	}
	return strings.TrimSpace(string(text))
}

// openDescriptors returns the number of open files, or -1 if it is unknown.
func openDescriptors() int64 {
	for _, dir := range []string{"/proc/self/fd", "/dev/fd"} {
		f, err := os.Open(dir)
		if err != nil {
			continue
		}
		names, err := f.Readdirnames(-1)
		f.Close()
		if err == nil {
			return int64(len(names)) - 1 // without the directory itself
		}
	}
	return -1
}
