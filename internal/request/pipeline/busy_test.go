// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"strings"
	"testing"
	"testing/synctest"

	"paddock/internal/data/datalimit"
)

// busyRig has 1 MiB for busy connections, and a share of 512 KiB.
func busyRig(t *testing.T) *rig {
	r := newRig(t, func(o *Options) { o.OutSum = 2 << 20 })
	r.p.memory.SetPolicy(datalimit.New(datalimit.Settings{Limit: 1 << 20, Memory: 8 << 20}))
	return r
}

// mediumWrite counts for 30 kB, and asks no budget.
var mediumWrite = set("/", strings.Repeat("x", 10_000), -1)

func TestWritesThatTakeTheirSharePauseTheirClient(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := busyRig(t)
		w, neighbour := r.connect(), r.connect()
		done := make(chan struct{})
		go func() {
			defer close(done)
			for range 100 {
				w.send(mediumWrite.op, mediumWrite.rec)
			}
			w.end()
		}()
		synctest.Wait()
		neighbour.send(mediumWrite.op, mediumWrite.rec)
		neighbour.end()
		if len(r.flight) != 18+1 {
			t.Errorf("%d writes are in flight", len(r.flight))
		}
		r.commitUntil(done)
		busy := &r.p.admission.busy
		if w.hung || neighbour.hung || len(r.txns) != 2+101 || busy.all.Load() != 0 || busy.writes.Load() != 0 {
			t.Errorf("after %d transactions, %d bytes are counted", len(r.txns), busy.all.Load())
		}
	})
}

func TestWritesOfManyClientsLeaveRoomForAnotherHost(t *testing.T) {
	r := busyRig(t)
	var flood []*peer
	for range 50 {
		flood = append(flood, r.connect())
	}
	neighbour := r.connect()
	neighbour.c.admission.busy.host = r.p.admission.busy.host("10.0.0.1")
	for _, w := range append(flood, neighbour) {
		w.send(mediumWrite.op, mediumWrite.rec)
		w.end()
	}
	if len(r.flight) != 31+1 || !flood[49].hung || neighbour.hung {
		t.Errorf("%d writes are in flight, and the neighbour is disconnected: %t", len(r.flight), neighbour.hung)
	}
	r.commitAll()
	if left := r.p.admission.busy.all.Load(); left != 0 {
		t.Errorf("%d bytes stay counted", left)
	}
}
