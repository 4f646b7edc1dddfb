// SPDX-License-Identifier: Apache-2.0

package ensemble

import (
	"testing"

	"paddock/internal/consensus/zab"
	"paddock/internal/sys/vfs"
)

// Recovery accepts only a bounded torn tail, so each piece of a long run of appends must be synced before the next.
func TestDiskSyncsEachPieceOfALongRun(t *testing.T) {
	r := newDiskRig(t, vfs.NewMem())
	defer r.store.Close()
	defer r.disk.close()
	large := entry(1)
	large.Data = append(large.Data, make([]byte, writeBytes)...)
	r.put(zab.DiskOp{Append: []zab.Entry{large, entry(2)}})
	r.await(t, 1)
	if got := r.store.Log().Stats().Count.Load(); got != 2 {
		t.Errorf("got %d syncs for two pieces, want 2", got)
	}
}
