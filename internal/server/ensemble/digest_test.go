// SPDX-License-Identifier: Apache-2.0

package ensemble

import (
	"log/slog"
	"testing"
	"time"

	"paddock/internal/data/tree"
	"paddock/internal/request/pipeline"
	"paddock/proto"
)

// An applier that lags through a whole election has not yet paused the pipeline. Its digest is then outdated,
// so a learner with a mismatch could not compare its tree until the next write.
func TestUpToDateWaitsForALaggingApplier(t *testing.T) {
	data := tree.New()
	defer data.Close()
	n := new(node)
	n.opt.Pipeline = pipeline.New(data, pipeline.Options{Logger: slog.New(slog.DiscardHandler), Tick: time.Second})
	n.opt.Pipeline.Lead(&leadership{node: n, epoch: 1}, proto.NewZxid(1, 0), 0, false)
	n.applier.failed = func() bool { return false }
	n.applier.budget = new(budget)
	n.applier.tasks = newQueue[applierTask]() // never started, so it lags until the test runs its tasks
	waits := func() bool { return n.upToDate(proto.Packet{Type: proto.PacketUpToDate}).Body != nil }

	if waits() {
		t.Error("a serving leader waits for its applier")
	}
	n.queuePause()
	if !waits() {
		t.Error("a new leader sends the digest of its previous role")
	}

	for _, task := range n.applier.tasks.take(nil) {
		task.run()
	}
	n.opt.Pipeline.Lead(&leadership{node: n, epoch: 2}, proto.NewZxid(2, 0), 0, false)
	if waits() {
		t.Error("a leader still waits after its applier has caught up")
	}
}
