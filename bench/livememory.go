// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"math"
	"os/exec"
	"regexp"
	"strconv"
	"strings"

	"zkbench/internal/meter"
)

var (
	goLive  = regexp.MustCompile(`(?s)\n# HeapAlloc = (\d+)\n.*\n# Stack = (\d+) /`)
	jvmLive = regexp.MustCompile(`\nTotal +\d+ +(\d+)`)
)

// liveMemory returns the bytes that the servers' heaps hold after a full collection, with the stacks of goroutines.
// The resident size would not show objects that fill a heap's free space. The result is NaN for a server that is
// neither paddock nor a JVM.
func (s *system) liveMemory() (total float64, err error) {
	for _, srv := range s.servers {
		var report string
		var pattern *regexp.Regexp
		switch {
		case strings.Contains(ask(srv.addr(false), "srvr"), "-paddock-"):
			addr := srv.at(srv.adminPort())
			for range 2 { // a sync.Pool keeps its items through one collection
				report = ask(addr, "GET /debug/pprof/heap?debug=1&gc=1 HTTP/1.0\r\nHost: "+addr+"\r\n\r\n")
			}
			pattern = goLive
		case meter.CompilerCPU(srv.pid) > 0:
			out, err := exec.CommandContext(s.ctx, "jcmd", strconv.Itoa(srv.pid), "GC.class_histogram").Output()
			if err != nil {
				return 0, fmt.Errorf("jcmd: %w", err)
			}
			report, pattern = string(out), jvmLive
		default:
			return math.NaN(), nil
		}
		match := pattern.FindStringSubmatch(report)
		if match == nil {
			return 0, fmt.Errorf("the server does not report its live memory: %.200s", report)
		}
		for _, digits := range match[1:] {
			bytes, _ := strconv.ParseFloat(digits, 64) // the pattern matches only digits
			total += bytes
		}
	}
	return total, nil
}
