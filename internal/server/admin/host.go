// SPDX-License-Identifier: Apache-2.0

package admin

import (
	"cmp"
	"math"
	"os"
	runmetrics "runtime/metrics"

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
	m.max = cmp.Or(uint64(memlimit.Machine()), m.total)
	if limit := memlimit.Bytes(); limit < math.MaxInt64 {
		m.max = uint64(limit)
	}
	return m
}

// javaOSNames are Java's names for the operating systems.
var javaOSNames = map[string]string{"linux": "Linux", "darwin": "Mac OS X", "windows": "Windows"}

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
