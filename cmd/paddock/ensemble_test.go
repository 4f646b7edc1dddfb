// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"paddock/internal/test/servertest"
	"paddock/zk"
)

// processes are three servers of one ensemble, each in a process of its own.
type processes struct {
	*servertest.Ensemble
	t *testing.T
}

// startThree starts an ensemble with the usual ticks and limits.
func startThree(t *testing.T, flags ...string) *processes {
	t.Helper()
	e := servertest.NewEnsemble(t, "ppp", servertest.Options{
		Command:  append(paddock("server").Args, flags...),
		Settings: map[string]string{"4lw.commands.whitelist": "srvr,hand"},
	})
	e.Start()
	e.Leader()
	return &processes{e, t}
}

// pen is a client of one server that sets one znode again and again.
type pen struct {
	sid    int
	client *zk.Client
	acks   atomic.Int64

	mu     sync.Mutex
	writes []write
	failed error
}

// write is one that was acknowledged.
type write struct{ sent, acked time.Time }

// pens write through every server until stopped.
func (p *processes) pens() (all []*pen, stop func()) {
	p.t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	var wg sync.WaitGroup
	for sid := 1; sid <= 3; sid++ {
		w := &pen{sid: sid, client: p.connect(sid)}
		path := fmt.Sprintf("/pen%d-%d", sid, time.Now().UnixNano())
		_, err := w.client.Create(ctx, path, nil, zk.OpenACL, 0)
		must(p.t, err)
		all = append(all, w)
		wg.Go(func() {
			for i := 0; ctx.Err() == nil; i++ {
				sent := time.Now()
				_, err := w.client.Set(ctx, path, strconv.AppendInt(nil, int64(i), 10), int32(i))
				w.mu.Lock()
				switch {
				case err == nil:
					w.writes = append(w.writes, write{sent, time.Now()})
				case ctx.Err() == nil:
					w.failed = err
				}
				done := w.failed != nil
				w.mu.Unlock()
				if done {
					return
				}
				w.acks.Add(1)
			}
		})
	}
	return all, func() {
		cancel()
		wg.Wait()
		for _, w := range all {
			w.client.Close()
		}
	}
}

func (p *processes) connect(sid int) *zk.Client {
	p.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	c, err := zk.Connect(ctx, p.Addr(sid), zk.WithSessionTimeout(20*time.Second))
	must(p.t, err)
	p.t.Cleanup(func() { c.Detach() })
	return c
}

// more waits for n more writes of each pen of the servers that still run.
func (p *processes) more(all []*pen, n int64) {
	p.t.Helper()
	deadline := time.Now().Add(patience)
	for _, w := range all {
		for goal := w.acks.Load() + n; p.Server(w.sid).Running() && w.acks.Load() < goal; time.Sleep(time.Millisecond) {
			w.mu.Lock()
			failed := w.failed
			w.mu.Unlock()
			if failed != nil {
				p.t.Fatalf("a write through server %d: %v", w.sid, failed)
			}
			if time.Now().After(deadline) {
				p.t.Fatalf("no %d writes through server %d within %v", n, w.sid, patience)
			}
		}
	}
}

// longest is the longest time between two acknowledgements of this client.
func (w *pen) longest(from time.Time) (d time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for i, x := range w.writes {
		if i > 0 && x.acked.After(from) {
			d = max(d, x.acked.Sub(w.writes[i-1].acked))
		}
	}
	return d
}

// first is the first acknowledgement of a write sent after from.
func (w *pen) first(from time.Time) time.Time {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, x := range w.writes {
		if x.sent.After(from) {
			return x.acked
		}
	}
	return time.Time{}
}

// gapRounds returns how often a gap is measured, which is PADDOCK_GAP_ROUNDS. Without it the test is skipped.
func gapRounds(t *testing.T) int {
	n, _ := strconv.Atoi(os.Getenv("PADDOCK_GAP_ROUNDS"))
	if n <= 0 {
		t.Skip("needs a quiet machine: run .ci/run gaps")
	}
	return n
}

// figures prints gaps and holds their median to what is promised, where there are
// enough of them to have one: a single gap on a machine that does other things
// shows only that the gap ended.
func figures(t *testing.T, what string, gaps []time.Duration, promised time.Duration) {
	t.Helper()
	slices.Sort(gaps)
	for i := range gaps {
		gaps[i] = gaps[i].Round(100 * time.Microsecond)
	}
	median, worst := gaps[len(gaps)/2], gaps[len(gaps)-1]
	t.Logf("%s: median %v, worst %v of %d: %v", what, median, worst, len(gaps), gaps)
	if len(gaps) >= 5 && median > promised {
		t.Errorf("%s: median %v, at most %v is promised", what, median, promised)
	}
	if worst > 10*time.Second {
		t.Errorf("%s: %v", what, worst)
	}
}

// kill -9 of the leader: how long until a write is acknowledged again, and how long
// one of the writes after that takes, for which both servers that are left are
// needed.
func TestGapAfterKill(t *testing.T) {
	rounds := gapRounds(t)
	p := startThree(t)
	after := int64(20)
	if rounds >= 5 {
		after = 2000
	}
	var gaps, later []time.Duration
	for range rounds {
		lead := p.Leader()
		all, stop := p.pens()
		p.more(all, 100)
		killed := time.Now()
		p.Kill(lead)
		p.more(all, 20)
		settled := time.Now()
		p.more(all, after)
		stop()
		longest := time.Duration(0)
		var first time.Time
		for _, w := range all {
			if w.sid == lead {
				continue
			}
			if w.failed != nil {
				t.Errorf("a write through server %d, which lives: %v", w.sid, w.failed)
			}
			if at := w.first(killed); !at.IsZero() && (first.IsZero() || at.Before(first)) {
				first = at
			}
			longest = max(longest, w.longest(settled))
		}
		gaps, later = append(gaps, first.Sub(killed)), append(later, longest)
		p.Start(lead)
	}
	figures(t, "kill -9 of the leader to the first write", gaps, 300*time.Millisecond)
	figures(t, "longest gap of any client while two of three serve", later, 100*time.Millisecond)
}

// The lead goes from server to server by command, and no client notices but by
// the time its write takes.
func TestGapOfHandOver(t *testing.T) {
	rounds := gapRounds(t)
	p := startThree(t)
	all, stop := p.pens()
	var gaps []time.Duration
	for range rounds {
		lead := p.Leader()
		p.more(all, 100)
		began := time.Now()
		cmd := paddock("handover", p.Addr(lead%3+1), p.Addr(lead), p.Addr((lead+1)%3+1))
		said, err := cmd.CombinedOutput()
		if err != nil || !strings.HasPrefix(string(said), "handed over: server ") {
			t.Fatalf("handover: %v, %s", err, said)
		}
		t.Logf("%s", said)
		p.more(all, 20)
		longest := time.Duration(0)
		for _, w := range all {
			longest = max(longest, w.longest(began))
		}
		gaps = append(gaps, longest)
		if now := p.Leader(); now == lead || !strings.HasPrefix(string(said), fmt.Sprintf("handed over: server %d (127.0.0.1) leads epoch ", now)) {
			t.Errorf("server %d leads, it was %d; handover said %s", now, lead, said)
		}
	}
	stop()
	for _, w := range all {
		if w.failed != nil {
			t.Errorf("a write through server %d: %v", w.sid, w.failed)
		}
	}
	figures(t, "hand-over by command, longest gap of any client", gaps, 100*time.Millisecond)
}

// SIGTERM of the leader: it hands over, ends with status 0, and no request of a
// client of another server fails.
func TestGapAtSIGTERM(t *testing.T) {
	rounds := gapRounds(t)
	p := startThree(t)
	var gaps []time.Duration
	for range rounds {
		lead := p.Leader()
		all, stop := p.pens()
		p.more(all, 100)
		began := time.Now()
		p.Stop(lead)
		p.more(all, 20)
		stop()
		longest := time.Duration(0)
		for _, w := range all {
			if w.sid == lead {
				continue
			}
			if w.failed != nil {
				t.Errorf("a write through server %d, which stays: %v", w.sid, w.failed)
			}
			longest = max(longest, w.longest(began))
		}
		gaps = append(gaps, longest)
		if !strings.Contains(p.Server(lead).Log.String(), "transferring leadership") {
			t.Errorf("the leader has not handed over:\n%s", p.Server(lead).Log.String())
		}
		p.Start(lead)
	}
	figures(t, "SIGTERM of the leader, longest gap of any client of the others", gaps, 100*time.Millisecond)
}
