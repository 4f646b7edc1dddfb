// SPDX-License-Identifier: Apache-2.0

package usage

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"paddock/proto"
)

// load sends requests to a Recorder on virtual time.
type load struct {
	*Recorder
	now     time.Duration
	samples int
}

func newLoad() *load { return &load{Recorder: NewRecorder(0)} }

func (l *load) run(rate int, d time.Duration, next func(i int) (client int64, path string, bytes int)) {
	step := time.Second / time.Duration(rate)
	for i := range int(d / step) {
		client, path, bytes := next(i)
		if w := l.Draw(bytes, uint64(l.now-step*time.Duration(i%16))+uint64(i%16)<<32); w > 0 { // as for bursts of 16 reads
			l.Add(&Sample{Weight: w, Op: proto.OpGetData, Session: client, Out: bytes, Received: l.now - time.Millisecond, Sent: l.now}, path)
			l.samples++
		}
		if l.now += step; l.now%Period == 0 {
			l.Rotate(l.now)
		}
	}
}

func names(n int) (paths []string) {
	for i := range n {
		paths = append(paths, fmt.Sprint("/app/node-", i))
	}
	return paths
}

func TestTopTenAreWithinFivePercent(t *testing.T) {
	paths, random := names(1<<16), rand.New(rand.NewPCG(1, 2))
	zipf := func(keys float64) func(int) int {
		return func(int) int { return int(math.Exp2(random.Float64() * math.Log2(keys))) }
	}
	hot := func(oneIn int) func(int) int {
		return func(i int) int {
			if i%oneIn < 10 {
				return i % oneIn
			}
			return i % len(paths)
		}
	}
	for _, tt := range []struct {
		name string
		rate int
		key  func(i int) int
	}{
		{"Zipf", 10_000, zipf(1 << 16)},
		{"Zipf, sampled", 62_500, zipf(1 << 10)},
		{"0.5 % each in a scan", 10_000, hot(200)},
		{"a cycle, sampled", 160_000, hot(32)},
	} {
		t.Run(tt.name, func(t *testing.T) {
			l, counts := newLoad(), make([]int, len(paths))
			l.run(tt.rate, 10*time.Second, func(i int) (int64, string, int) {
				k := tt.key(i)
				counts[k]++
				return int64(k), paths[k], 100
			})
			r := l.Report(l.now)
			got := map[string]Row{}
			for _, row := range append(Orders[0].Top(r.Paths, 12), Orders[0].Top(r.Clients, 12)...) {
				got[row.Name+row.Session] = row
			}
			worst := 0.0
			for range 10 {
				k := slices.Index(counts, slices.Max(counts))
				for _, name := range []string{paths[k], proto.SessionID(k).String()} {
					row, want := got[name], float64(counts[k])/10
					off := max(math.Abs(float64(row.Requests)-want), math.Abs(float64(row.Out)/100-want))
					if worst = max(worst, off/want); off > 0.05*want || off > 2*float64(row.Error)+1e-6 || row.MeanMs != 1 {
						t.Errorf("%s has %v requests a second, and the row is %+v", name, want, row)
					}
				}
				counts[k] = 0
			}
			t.Logf("worst error %.2f %%, from %d samples", 100*worst, l.samples)
			if l.samples > 210_000 || len(r.Paths) > sets*ways || len(r.Clients) > sets*ways {
				t.Errorf("%d samples, %d paths and %d clients exceed the bounds", l.samples, len(r.Paths), len(r.Clients))
			}
		})
	}
}

func TestErrorCoversWhatASketchLoses(t *testing.T) {
	l, paths := newLoad(), names(5000)
	l.run(len(paths), 10*time.Second, func(i int) (int64, string, int) { return 1, paths[i%len(paths)], 0 })
	for _, row := range l.Report(l.now).Paths[:1000] {
		if row.Requests > 1 || row.Requests+row.Error < 1 {
			t.Fatalf("each path has one request a second, and a row is %+v", row)
		}
	}
}

func TestRareLargeRequestsAreCounted(t *testing.T) {
	l, paths := newLoad(), names(5000)
	l.run(200_000, time.Second, func(i int) (int64, string, int) {
		if i%20_000 == 0 {
			return 1, "/large", 1e6
		}
		return 1, paths[i%len(paths)], 100
	})
	listed, _ := Trim(l.Report(l.now).Paths)
	if row := Orders[2].Top(listed, 1)[0]; row.Name != "/large" || row.Out != 1e7 {
		t.Errorf("the most bytes: %+v", row)
	}
}

func TestABurstIsForgotten(t *testing.T) {
	l, long := newLoad(), strings.Repeat("/long", 1000)
	l.run(1_000_000, 100*time.Millisecond, func(int) (int64, string, int) { return 1, "/burst", 0 })
	l.run(10, 15*time.Second, func(int) (int64, string, int) { return 1, long, 0 })
	p := l.Report(l.now).Paths
	if len(p) != 1 || p[0].Name != long[:256]+"…" || math.Abs(float64(p[0].Requests)-10) > 1e-9 || p[0].Error != 0 {
		t.Errorf("paths %+v, want one with exactly 10 requests a second", p)
	}
}

func TestTallyKeepsTheHighest(t *testing.T) {
	tally := Tally{"/first": 2}
	for _, path := range names(5 * tallySize) {
		tally.Add(path, 1)
		tally.Add("/often", 1)
	}
	if len(tally) > tallySize || tally["/first"] != 2 || tally["/often"] != 5*tallySize {
		t.Errorf("%d paths; /first has %d, /often %d", len(tally), tally["/first"], tally["/often"])
	}
}

// BenchmarkReport is one report from full sketches.
func BenchmarkReport(b *testing.B) {
	l, paths := newLoad(), names(1<<16)
	l.run(10_000, 11*time.Second, func(i int) (int64, string, int) { return int64(i), paths[i%len(paths)], 100 })
	for b.Loop() {
		r := l.Report(l.now)
		Trim(r.Paths)
		Trim(r.Clients)
	}
}

// One change can notify thousands of clients in a few milliseconds.
func TestBurstsLeaveALightLoadExact(t *testing.T) {
	l, paths := newLoad(), names(10)
	for range 10 {
		l.run(1_000_000, 10*time.Millisecond, func(int) (int64, string, int) { return 1, "/burst", 0 })
		l.run(1000, 990*time.Millisecond, func(i int) (int64, string, int) { return 1, paths[i%10], 0 })
	}
	for _, row := range Orders[0].Top(l.Report(l.now).Paths, 11)[1:] {
		if row.Requests != 99 || row.Error != 0 {
			t.Errorf("%s has 99 requests a second, not %v ± %.0f", row.Name, row.Requests, row.Error)
		}
	}
}

// 501 has the low byte of closeSession.
func TestOpcodesAreKeptApart(t *testing.T) {
	r := NewRecorder(0)
	for _, op := range []proto.OpCode{proto.OpCloseSession, 501, proto.OpCreate, 501} {
		r.Add(&Sample{Weight: 1, Op: op})
	}
	var got []string
	for _, row := range r.Report(time.Second).Operations {
		got = append(got, fmt.Sprint(row.Name, " ", row.Requests))
	}
	if want := []string{"create 1", proto.OpCode(501).String() + " 2", "closeSession 1"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
