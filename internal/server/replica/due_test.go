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

// diskWith always reports so many free bytes.
type diskWith struct {
	vfs.FS
	free int64
}

func (d diskWith) Free(string) (int64, error) { return d.free, nil }

// TestSnapshotsAreDueByWork counts the transactions until a snapshot is due, with snapCount=100.
// The server restarts after the second, so what it has replayed must count too.
func TestSnapshotsAreDueByWork(t *testing.T) {
	set := proto.SubTxn{Type: proto.OpSetData, Body: &proto.SetDataTxn{Path: "/0"}}
	multi := proto.SubTxn{Type: proto.OpMulti, Body: &proto.MultiTxn{Ops: slices.Repeat([]proto.SubTxn{set}, 10)}}
	end := proto.SubTxn{Type: proto.OpCloseSession, Body: &proto.CloseSessionTxn{Paths: slices.Repeat([]string{"/gone"}, 10)}}
	const setBytes, ample = 59, 1 << 40
	plain, exact := SnapshotterOptions{}, SnapshotterOptions{SnapExact: true}
	quick := func(steps, bytes int64) SnapshotterOptions {
		return SnapshotterOptions{QuickReplay: storage.Backlog{Steps: steps, Bytes: bytes}}
	}
	for _, tc := range []struct {
		name   string
		znodes int
		opt    SnapshotterOptions
		free   int64
		txn    proto.SubTxn
		lo, hi int
	}{
		{"writes", 10, plain, ample, set, 51, 100},
		{"multis", 10, plain, ample, multi, 6, 10},
		{"ends of sessions", 10, plain, ample, end, 6, 10},
		{"writes in a large tree", 4500, plain, ample, set, 1500, 3000},
		{"multis in a large tree", 4500, plain, ample, multi, 150, 300},
		{"a quick replay of writes", 10, quick(900, ample), ample, set, 600, 1200},
		{"a quick replay of multis", 10, quick(900, ample), ample, multi, 60, 120},
		{"a quick replay of bytes", 10, quick(9000, 900*setBytes), ample, set, 600, 1200},
		{"a quick replay in a large tree", 4500, quick(900, ample), ample, set, 1500, 3000},
		{"a quick replay on a small disk", 10, quick(9000, ample), 16 * 900 * setBytes, set, 600, 1200},
		{"a quick replay on a full disk", 10, quick(9000, ample), 1, set, 51, 100},
		{"snapCount is set: writes in a large tree", 4000, exact, ample, set, 51, 100},
		{"snapCount is set: multis in a large tree", 4000, exact, ample, multi, 51, 100},
		{"snapCount is set: multis", 10, exact, ample, multi, 6, 10},
	} {
		t.Run(tc.name, func(t *testing.T) {
			m, log := diskWith{vfs.NewMem(), tc.free}, slog.New(slog.DiscardHandler)
			tc.opt.Logger = log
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
				k := NewSnapshotter(store, tr, tc.opt)
				defer k.Close()
				for n < until {
					n++
					var b storage.Batch
					b.Add(&proto.Txn{Zxid: proto.Zxid(n), Type: tc.txn.Type, Body: tc.txn.Body})
					if err := store.Log().AppendSync(&b); err != nil {
						t.Fatal(err)
					}
					if k.Logged(true); store.Log().SinceSnapshot().Txns == 0 {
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

// Members that log the same transactions write their snapshots at different times.
func TestStaggerIsSpread(t *testing.T) {
	least, most := 1.0, 1.0
	for range 1000 {
		stagger := drawStagger()
		least, most = min(least, stagger), max(most, stagger)
	}
	if least < 2.0/3 || least > 0.75 || most < 1.25 || most > 4.0/3 {
		t.Errorf("the factors range from %g to %g", least, most)
	}
}
