// SPDX-License-Identifier: Apache-2.0

package storage

import (
	"testing"

	"paddock/internal/sys/vfs"
	"paddock/proto"
)

// writeAndRestart logs three transactions up to last, and restarts with a snapshot of them.
func writeAndRestart(t *testing.T, s *Store, last proto.Zxid) *Store {
	t.Helper()
	appendTxns(t, s, last-2, 3)
	must(t, s.Close())
	s = recovered(t, s.fs)
	start, err := s.InspectStart(last, last, 1<<20)
	must(t, err)
	must(t, start.Mark(last))
	writeSnapshot(t, s, last)
	must(t, start.Replace(last))
	return s
}

// The logs before a repair may have a gap that their zxids do not show, so they cannot replace its snapshot.
func TestStartKeepsTheSnapshotOfARepair(t *testing.T) {
	for repaired, want := range map[bool]string{
		false: "log.1 log.4 snapshot.0 snapshot.6",
		true:  "log.1 log.4 snapshot.0 snapshot.3 snapshot.6",
	} {
		disk := vfs.NewMem()
		s := writeAndRestart(t, started(t, testOptions(disk)), 3)
		if repaired {
			must(t, s.FinishRepair(3, 3))
		}
		s = writeAndRestart(t, s, 6)
		must(t, s.Close())
		if got := filesOf(t, disk); got != want {
			t.Errorf("repaired: %t: got %s, want %s", repaired, got, want)
		}
	}
}
