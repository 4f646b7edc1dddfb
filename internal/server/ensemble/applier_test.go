// SPDX-License-Identifier: Apache-2.0

package ensemble

import (
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"paddock/internal/consensus/zab"
	"paddock/internal/request/pipeline"
	"paddock/proto"
)

// applierRig is an applier that notes what it does.
type applierRig struct {
	applier
	seen []string // of the applier's goroutine, until wait or close
	dead atomic.Bool
}

func newApplierRig(t *testing.T) *applierRig {
	r := &applierRig{}
	r.budget = newBudget(100)
	r.failed = r.dead.Load
	r.apply = func(list []pipeline.Entry) {
		r.seen = append(r.seen, fmt.Sprintf("%d-%d", list[0].Zxid, list[len(list)-1].Zxid))
	}
	r.start()
	t.Cleanup(r.close)
	return r
}

func (r *applierRig) commits(from, to int) {
	var list []zab.Entry
	for z := from; z <= to; z++ {
		list = append(list, zab.Entry{Zxid: proto.Zxid(z)})
	}
	r.commit(0, list)
}

func (r *applierRig) says(what string) {
	r.then(0, func() { r.seen = append(r.seen, what) })
}

// Calls come in their order with the transactions around them, which are applied
// together, but not too many at a time.
func TestApplierKeepsTheOrder(t *testing.T) {
	r := newApplierRig(t)
	busy, release := make(chan struct{}), make(chan struct{})
	r.then(0, func() { close(busy); <-release })
	<-busy
	r.commits(1, 2)
	r.commits(3, 3)
	r.says("a")
	r.says("b")
	r.commits(4, 4+maxApply)
	close(release)
	r.wait()
	want := []string{"1-3", "a", "b", fmt.Sprintf("4-%d", 3+maxApply), fmt.Sprintf("%d-%d", 4+maxApply, 4+maxApply)}
	if !slices.Equal(r.seen, want) {
		t.Errorf("it did %v, want %v", r.seen, want)
	}
}

// Closing the applier finishes the queued work. After a failure no work runs, and no
// caller waits for it.
func TestApplierEnds(t *testing.T) {
	r := newApplierRig(t)
	r.commits(1, 1)
	r.says("a")
	r.close()
	if got := strings.Join(r.seen, " "); got != "1-1 a" {
		t.Errorf("before its end it did %q", got)
	}
	r = newApplierRig(t)
	r.then(0, func() { r.dead.Store(true) })
	r.commits(1, 1)
	r.says("a")
	r.wait()
	if len(r.seen) > 0 {
		t.Errorf("after a failure it did %q", r.seen)
	}
}

// A learner's input counts against its budget until it is applied. A slow tree therefore
// slows the leader instead of using more memory.
func TestApplierHoldsItsBudget(t *testing.T) {
	r := newApplierRig(t)
	release := make(chan struct{})
	r.then(0, func() { <-release })
	r.commit(1000, []zab.Entry{{Zxid: 1, Data: make([]byte, 1000)}})
	passed := make(chan struct{})
	go func() { r.budget.wait(); close(passed) }()
	select {
	case <-passed:
		t.Error("more is read while that waits")
	case <-time.After(20 * time.Millisecond):
	}
	close(release)
	<-passed
}
