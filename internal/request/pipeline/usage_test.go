// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"paddock/internal/observe/usage"
	"paddock/internal/test/testutil"
	"paddock/proto"
)

func TestUsageIsRecordedOnlyWhileSomebodyLooks(t *testing.T) { testutil.VirtualTime(t, lookNowAndThen) }

func lookNowAndThen(t *testing.T) {
	r := newRig(t, nil)
	a := r.connect()
	for _, step := range []struct {
		name     string
		wait     time.Duration
		recorded bool
	}{
		{"before the first look", 0, false},
		{"soon after it", usage.Linger - time.Second, true},
		{"soon after the second", usage.Linger - time.Second, true},
		{"long after the third", usage.Linger + usage.Period, false},
		{"after another", time.Second, true},
	} {
		time.Sleep(step.wait) // virtual
		synctest.Wait()
		a.ask(proto.OpExists, &proto.PathWatch{Path: "/"})
		if on, paths := r.p.recorder.Load() != nil, r.p.Usage().Paths; on != step.recorded || len(paths) > 0 != step.recorded {
			t.Errorf("%s: recording is %v, and the paths are %+v", step.name, on, paths)
		}
	}
}

// readBursts returns a function that serves n bursts of 16 reads.
func readBursts(t testing.TB, znodes int) (*Pipeline, func(n int)) {
	p, _, c, paths := benchPipeline(t, znodes)
	bursts := make([][]byte, znodes/16)
	for i := range paths {
		read := frameOf(1, proto.OpGetData, &proto.PathWatch{Path: paths[i*7919%znodes]})
		bursts[i/16] = append(bursts[i/16], withLengths(read)...)
	}
	reader := p.NewReader(nil)
	return p, func(n int) {
		for i := range n {
			reader.Serve(c, bursts[i%len(bursts)])
			c.link.Flush()
		}
	}
}

func TestRecordedReadsDoNotAllocate(t *testing.T) {
	p, serve := readBursts(t, 16)
	p.Usage()
	if n := testing.AllocsPerRun(100, func() { serve(1) }); n >= 8 || len(p.Usage().Paths) != 16 { // not 0: see TestReadsDoNotAllocate
		t.Errorf("16 reads allocate %v times, and record %d paths", n, len(p.Usage().Paths))
	}
}

// BenchmarkUsage reports what recording adds to a read, at the 800,000 reads a second that a
// server reaches over sockets. Runs with and without it alternate, so that they share the noise.
func BenchmarkUsage(b *testing.B) {
	const bursts, rate = 625, 800_000
	p, serve := readBursts(b, 16*bursts)
	recorder, began := usage.NewRecorder(p.now()), time.Now()
	timed := func(r *usage.Recorder) time.Duration {
		p.recorder.Store(r)
		start := time.Now()
		serve(bursts)
		return time.Since(start)
	}
	var added []time.Duration
	for b.Loop() {
		added = append(added, timed(recorder)-timed(nil))
		for time.Since(began) < time.Duration(len(added))*16*bursts*time.Second/rate {
			serve(bursts / 10)
		}
	}
	slices.Sort(added)
	each := float64(added[len(added)/2]) / (16 * bursts)
	b.ReportMetric(each, "ns/op")
	b.ReportMetric(each*rate/1e7, "%core")
}
