// SPDX-License-Identifier: Apache-2.0

package zktest_test

import (
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"runtime/metrics"
	"runtime/pprof"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"paddock/internal/test/servertest"
	"paddock/internal/test/testutil"
	"paddock/zktest"
)

func runtimeSettings() string {
	samples := []metrics.Sample{{Name: "/sched/gomaxprocs:threads"}, {Name: "/gc/gogc:percent"}, {Name: "/gc/gomemlimit:bytes"}}
	metrics.Read(samples)
	return fmt.Sprint(samples)
}

// openFiles returns 0 on systems without /proc.
func openFiles() int {
	list, _ := os.ReadDir("/proc/self/fd")
	return len(list)
}

func TestManyAtOnceLeaveTheProcessAlone(t *testing.T) {
	t.Run("open the poller", func(t *testing.T) { zktest.Start(t) })
	settings, goroutines, files := runtimeSettings(), runtime.NumGoroutine(), openFiles()
	t.Run("servers", func(t *testing.T) {
		var wg sync.WaitGroup
		for range 4 {
			wg.Go(func() { create(t, zktest.Start(t).Connect(), "/same", 0) })
			wg.Go(func() { create(t, zktest.Ensemble(t, 3, steady, zktest.WithTempDir()).Connect(), "/same", 0) })
		}
		wg.Wait()
		if now := runtimeSettings(); now != settings {
			t.Errorf("the runtime had %s, and has %s", settings, now)
		}
		var stacks strings.Builder
		pprof.Lookup("goroutine").WriteTo(&stacks, 1)
		for _, name := range []string{"os/signal.", "internal/sys/procs.", "internal/sys/memlimit."} {
			if strings.Contains(stacks.String(), name) {
				t.Errorf("a goroutine runs in %s", name)
			}
		}
	})
	servertest.Await(t, "all goroutines to end", func() bool { return runtime.NumGoroutine() <= goroutines })
	if now := openFiles(); now > files {
		t.Errorf("%d files are left open", now-files)
	}
}

// The server needs snappy for snapshots, x/sys for the calls that package syscall lacks, and x/text to decode files.
func TestDependencies(t *testing.T) {
	t.Parallel()
	for pkg, allowed := range map[string][]string{
		"paddock/zk":     nil,
		"paddock/zktest": {"github.com/klauspost/compress", "golang.org/x/sys", "golang.org/x/text"},
	} {
		out, err := exec.Command("go", "list", "-deps", "-f", "{{with .Module}}{{.Path}}{{end}}", pkg).Output()
		must(t, err)
		for module := range strings.FieldsSeq(string(out)) {
			if module != "paddock" && !slices.ContainsFunc(allowed, func(a string) bool { return strings.HasPrefix(module, a) }) {
				t.Errorf("%s needs %s", pkg, module)
			}
		}
	}
}

var starts = []struct {
	name  string
	limit time.Duration
	start func(testing.TB, ...zktest.Option)
}{
	{"Start", 20 * time.Millisecond, func(t testing.TB, opts ...zktest.Option) { zktest.Start(t, opts...).Connect() }},
	{"Ensemble", 100 * time.Millisecond, func(t testing.TB, opts ...zktest.Option) { zktest.Ensemble(t, 3, opts...).Connect() }},
}

// The time includes the first session. The median counts.
func TestStartIsFast(t *testing.T) {
	if os.Getenv("PADDOCK_TIME_STARTS") == "" {
		t.Skip("needs a quiet machine: run .ci/run gaps")
	}
	for _, row := range starts {
		var took []time.Duration
		for range 21 {
			t.Run(row.name, func(t *testing.T) {
				began := time.Now()
				row.start(t)
				took = append(took, time.Since(began))
			})
		}
		slices.Sort(took)
		t.Logf("%s: fastest %v, median %v, slowest %v", row.name, took[0], took[10], took[20])
		if took[10] > row.limit {
			t.Errorf("%s takes more than %v", row.name, row.limit)
		}
	}
}

// On virtual time every start must keep its limit: none may wait for a long timer.
func TestStartWaitsForNoTimeout(t *testing.T) {
	for _, row := range slices.Repeat(starts, 10) {
		testutil.VirtualTime(t, func(t *testing.T) {
			began := time.Now()
			if row.start(t, zktest.WithoutSockets()); time.Since(began) > row.limit/2 {
				t.Errorf("%s waits for %v", row.name, time.Since(began))
			}
		})
	}
}
