// SPDX-License-Identifier: Apache-2.0

// Package backupmodel tests the promise of backups on random histories of real servers in virtual time.
//
// A history has a production cluster, and may get a second one that backs up to the same destination: a restored
// copy, or an empty replacement. The model records only what each cluster held at each time, and when it was backed
// up. It never reads the destination, and knows nothing of manifests or markers. After each step it requires:
//
//   - A restore to any recorded time gives the state at that time, or is refused.
//   - A restore of a successful run is never refused once its series is named, until --keep-for has passed it.
//     The latest run never expires.
//   - While only one cluster has used the destination, no series needs to be named.
//
// The oracle lists the exceptions, which the manual documents.
package backupmodel

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
	"time"

	"paddock/internal/test/servertest"
	"paddock/internal/test/testutil"
)

// TestModel plays one history for each seed. To replay one, use -run TestModel/SEED with the same PADDOCK_SEED.
func TestModel(t *testing.T) {
	// Each read of a file takes a large buffer, so the small heap would be collected all the time.
	defer debug.SetGCPercent(debug.SetGCPercent(400))
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1)) // the goroutines take turns, so more threads would only spin
	keepFilesInMemory(t)
	first, seeds := testutil.Seed(t), testutil.Cases(20, 500)
	counts, played := map[string]int{}, 0
	for i := range uint64(seeds) {
		t.Run(fmt.Sprint(first+i), func(t *testing.T) {
			played++
			servertest.Bubble(t, func(t *testing.T) { newWorld(t, first+i, counts).play() })
		})
	}
	for _, event := range slices.Sorted(maps.Keys(counts)) {
		t.Logf("%6d %s", counts[event], event)
	}
	if played == seeds && !t.Failed() {
		checkCoverage(t, counts, seeds)
	}
}

// keepFilesInMemory makes syncs free where the system has a file system in memory.
func keepFilesInMemory(t *testing.T) {
	const dir = "/dev/shm"
	probe, err := os.MkdirTemp(dir, "")
	if err != nil || os.Remove(probe) != nil {
		return
	}
	t.Setenv("TMPDIR", dir)
	t.Setenv("GOTMPDIR", dir)
}

// checkCoverage fails if the histories prove too little. A product that refused every restore would be exact too.
func checkCoverage(t *testing.T, counts map[string]int, seeds int) {
	wanted := slices.Clone(outcomes)
	for _, s := range steps {
		wanted = append(wanted, s.name)
	}
	for _, call := range slices.Concat(directoryCalls, bucketCalls) {
		wanted = append(wanted, killedAt+call)
	}
	for _, event := range wanted {
		if counts[event] == 0 {
			t.Errorf("no history has this event: %s", event)
		}
	}
	if counts[exact] < 20*seeds || counts[exact] < 2*counts[refused] {
		t.Errorf("only %d restores were exact, and %d were refused", counts[exact], counts[refused])
	}
}

// These events are counted, beside the steps and the kills.
const (
	exact      = "exact restore"
	refused    = "refused restore"
	askedName  = "restore that needs the name of a series"
	tookOver   = "restore that gives a successor's data"
	inherited  = "restore that gives a predecessor's data"
	increment  = "incremental backup"
	laterChain = "later chain"
	expiry     = "expired chain"
	killedAt   = "run killed at "
)

var outcomes = []string{exact, refused, askedName, tookOver, inherited, increment, laterChain, expiry}

// A world is one history.
type world struct {
	*testing.T
	rand   *rand.Rand
	counts map[string]int // of events, in all histories
	theme  theme
	diary  []string

	production, second *cluster // second may be nil
	destination        string
	bucket             bool    // the destination is written as an object store
	plainShare         float64 // of the runs

	oracle
	times   []time.Time // recorded for restores
	checked int         // how many of them were restored since the destination last changed
	changed bool        // the destination has changed since the last check
	scratch string      // the target of dry runs
}

func newWorld(t *testing.T, seed uint64, counts map[string]int) *world {
	w := &world{T: t, rand: rand.New(rand.NewPCG(seed, 0)), counts: counts}
	w.destination, w.scratch = t.TempDir(), t.TempDir()
	w.theme = themes[seed%uint64(len(themes))]
	w.bucket = w.oneIn(3)
	w.plainShare = []float64{0, 0.3, 0.9}[w.rand.IntN(3)]
	t.Cleanup(func() {
		if t.Failed() {
			t.Log("the history:\n" + strings.Join(w.diary, "\n"))
		}
	})
	return w
}

func (w *world) play() {
	const length = 12
	w.production = w.newCluster("production", w.theme.replicated)
	w.production.start()
	w.production.record(nil)
	w.production.write()
	for range length {
		w.pause(tick)
		s, c := w.chooseStep()
		w.note("%s: %s", c.name, s.name)
		w.counts[s.name]++
		s.do(w, c)
		w.pause(tick)
		w.check()
	}
}

// tick separates events, so that each has its own time. Longer pauses would cost the heartbeats of an ensemble.
const tick = 10 * time.Millisecond

// pause lets time pass.
func (w *world) pause(d time.Duration) {
	for _, c := range w.clusters() {
		c.settle()
	}
	testutil.SkipTime(w.T, d)
}

// recordTime adds a time for restores, just after whatever happened last. Restores take most of the test's CPU time,
// so it may forget an earlier one.
func (w *world) recordTime() {
	const most = 3
	if len(w.times) == most {
		i := w.rand.IntN(most)
		w.times = slices.Delete(w.times, i, i+1)
		if i < w.checked {
			w.checked--
		}
	}
	w.times = append(w.times, time.Now().Add(tick/2))
}

func (w *world) clusters() []*cluster {
	if w.second == nil {
		return []*cluster{w.production}
	}
	return []*cluster{w.production, w.second}
}

func (w *world) oneIn(n int) bool { return w.rand.IntN(n) == 0 }

func pick[T any](w *world, from []T) T { return from[w.rand.IntN(len(from))] }

func (w *world) note(format string, args ...any) {
	line := stamp(time.Now()) + " " + fmt.Sprintf(format, args...)
	w.diary = append(w.diary, strings.ReplaceAll(line, w.destination, "DEST"))
}

func (w *world) must(err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
}

// stamp formats the time of a restore, which is zero for the latest state.
func stamp(t time.Time) string {
	if t.IsZero() {
		return "latest"
	}
	return t.UTC().Format("15:04:05.000")
}
