// SPDX-License-Identifier: Apache-2.0

package doctor

import (
	"math"
	"testing"
	"time"

	"paddock/internal/data/tree"
	"paddock/proto"
	"paddock/zk"
)

func TestSequenceCounterNearOverflow(t *testing.T) {
	tr := tree.New()
	defer tr.Close()
	w := tr.Write(nil)
	for parent, counter := range map[string]int32{"/locks": 2_000_000_000, "/queue": 1_500_000_000} {
		for _, create := range []proto.CreateTxn{{Path: parent, ParentCversion: -1}, {Path: parent + "/n", ParentCversion: counter}} {
			create.ACL = zk.OpenACL
			w.ApplyOp(&proto.Txn{Zxid: 1}, proto.SubTxn{Type: proto.OpCreate, Body: &create})
		}
	}
	e := exam{machine: machine{now: time.Now}}
	e.checkZnodes(&server{}, w.View())
	w.Close()
	if len(e.report.Findings) != 1 || !e.report.Healthy() {
		t.Fatalf("want one note: %+v", e.report.Findings)
	}
	has(t, e.report.Findings[0].Problem, "counter of /locks is at 2000000000")
}

func TestOverflowedSequenceCounterIsAnError(t *testing.T) {
	tr := tree.New()
	defer tr.Close()
	w := tr.Write(nil)
	create := &proto.CreateTxn{Path: "/n", ACL: zk.OpenACL, ParentCversion: math.MaxInt32}
	w.ApplyOp(&proto.Txn{Zxid: 1}, proto.SubTxn{Type: proto.OpCreate, Body: create})
	e := exam{machine: machine{now: time.Now}}
	e.checkZnodes(&server{}, w.View())
	w.Close()
	if len(e.report.Findings) != 1 || e.report.Healthy() {
		t.Fatalf("want one error: %+v", e.report.Findings)
	}
	has(t, e.report.Findings[0].Problem, "counter of / has overflowed")
}
