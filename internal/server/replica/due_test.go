// SPDX-License-Identifier: Apache-2.0

package replica

import (
	"fmt"
	"log/slog"
	"slices"
	"testing"

	"paddock/internal/data/storage"
	"paddock/internal/data/tree"
	"paddock/internal/data/treefile"
	"paddock/internal/sys/vfs"
	"paddock/proto"
)

// TestSnapshotsAreDueByWork counts the transactions until a snapshot is due, with snapCount=100.
// The server restarts after the second, so what it has replayed must count too.
func TestSnapshotsAreDueByWork(t *testing.T) {
	set := proto.SubTxn{Type: proto.OpSetData, Body: &proto.SetDataTxn{Path: "/0"}}
	multi := proto.SubTxn{Type: proto.OpMulti, Body: &proto.MultiTxn{Ops: slices.Repeat([]proto.SubTxn{set}, 10)}}
	end := proto.SubTxn{Type: proto.OpCloseSession, Body: &proto.CloseSessionTxn{Paths: slices.Repeat([]string{"/gone"}, 10)}}
	for _, tc := range []struct {
		name   string
		znodes int
		exact  bool
		txn    proto.SubTxn
		lo, hi int
	}{
		{"writes", 10, false, set, 51, 100},
		{"multis", 10, false, multi, 6, 10},
		{"ends of sessions", 10, false, end, 6, 10},
		{"writes in a large tree", 4000, false, set, 2000, 2000},
		{"multis in a large tree", 4000, false, multi, 200, 200},
		{"snapCount is set: writes in a large tree", 4000, true, set, 51, 100},
		{"snapCount is set: multis in a large tree", 4000, true, multi, 51, 100},
		{"snapCount is set: multis", 10, true, multi, 6, 10},
	} {
		t.Run(tc.name, func(t *testing.T) {
			m, log := vfs.NewMem(), slog.New(slog.DiscardHandler)
			n := 0
			serve := func(until int) {
				store, err := storage.Open(storage.Options{DataDir: "/d", FS: m, AutocreateDir: true, AutocreateDB: true, SnapCount: 100})
				if err != nil {
					t.Fatal(err)
				}
				defer store.Close()
				tr := tree.New()
				defer tr.Close()
				if _, err := treefile.Recover(store, tr, log); err != nil {
					t.Fatal(err)
				}
				w := tr.Write(nil)
				for i := 0; w.View().Nodes() < tc.znodes; i++ {
					w.Apply(&proto.Txn{Type: proto.OpCreate, Body: &proto.CreateTxn{Path: fmt.Sprint("/", i)}})
				}
				w.Close()
				k := NewKeeper(store, tr, KeeperOptions{Logger: log, SnapExact: tc.exact})
				defer k.Close()
				for n < until {
					n++
					var b storage.Batch
					b.Add(&proto.Txn{Zxid: proto.Zxid(n), Type: tc.txn.Type, Body: tc.txn.Body})
					if err := store.Log().AppendSync(&b); err != nil {
						t.Fatal(err)
					}
					if k.Logged(); store.Log().SinceSnapshot().Txns == 0 {
						return
					}
				}
			}
			serve(2)
			if serve(tc.hi + 1); n < tc.lo || n > tc.hi {
				t.Errorf("no snapshot was due before transaction %d, want one after %d to %d", n, tc.lo, tc.hi)
			}
		})
	}
}
