// SPDX-License-Identifier: Apache-2.0

package chains

import (
	"testing"
	"time"

	"paddock/internal/test/servertest"
	"paddock/internal/test/testutil"
)

// restoreNow restores the latest state into a new directory, whose server has not started yet.
func (r *rig) restoreNow() string {
	dir := r.restoreTo("", "now")
	r.dateFiles(dir)
	return dir
}

// A restore gets the zxid after the backup's last. If the original opens a session next, their trees are equal there.
func TestOriginalDoesNotExtendTheChainOfAnIdleCopy(t *testing.T) {
	withServers(t, func(r *rig) {
		original := r.write(r.TempDir(), "/shop")
		r.backUp(original, 0, "1", 0)
		r.backUp(r.write(r.restoreNow()), 0, "1 2", 0)
		r.backUp(r.write(original, "/shop/a"), 0, "1 2", 1)
		r.wantZnodes("1", "now", "/shop /shop/a")
		r.wantZnodes("2", "now", "/shop")
	})
}

func TestOriginalDoesNotExtendTheChainOfACopyThatWasRestoredOnline(t *testing.T) {
	withServers(t, func(r *rig) {
		original := r.write(r.TempDir(), "/shop")
		r.backUp(original, 0, "1", 0)
		staging := r.startIn(r.TempDir())
		r.restoreInto(staging, "")
		r.backUp(staging.DataDir, 0, "1 2", 0)
		r.backUp(r.write(original, "/shop/a"), 0, "1 2", 1)
		r.wantZnodes("1", "now", "/shop /shop/a")
		r.wantZnodes("2", "now", "/shop")
	})
}

func TestCopyDoesNotExtendAChainThatEndsInANewSession(t *testing.T) {
	withServers(t, func(r *rig) {
		original := r.write(r.TempDir(), "/shop")
		r.backUp(original, 0, "1", 0)
		staging := r.write(r.restoreNow(), "/test")
		s := r.startIn(original)
		servertest.Connect(r.T, s.Addr()).Detach()
		must(r.T, s.Stop())
		r.backUp(original, 0, "1", 0)
		r.backUp(staging, 0, "1 2", 1)
		r.wantZnodes("1", "now", "/shop")
	})
}

// The server may have had any writes between two restores of the same data, though both get the same zxid.
func TestRepeatedRestoreStartsAChain(t *testing.T) {
	withServers(t, func(r *rig) {
		r.backUp(r.write(r.TempDir(), "/shop"), 0, "1", 0)
		first := r.write(r.restoreNow())
		r.backUp(first, 0, "1 2", 0)
		r.backUp(r.write(first), time.Minute, "1 2", 0) // a restart is no restore
		testutil.SkipTime(r.T, time.Hour)
		second := r.restoreTo("", "0x3")
		r.dateFiles(second)
		r.backUp(r.write(second), 0, "1 2 3", 0)
	})
}
