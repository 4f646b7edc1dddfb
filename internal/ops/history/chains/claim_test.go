// SPDX-License-Identifier: Apache-2.0

package chains

import (
	"os"
	"syscall"
	"testing"
	"time"

	"paddock/internal/ops/history/backup"
	"paddock/internal/ops/probe/words"
	"paddock/internal/test/testutil"
)

// failSrvr makes the next runs get this error when they ask the server.
func (r *rig) failSrvr(err error) {
	r.opt.Srvr = func() (words.Srvr, error) { return words.Srvr{}, err }
}

func TestStoppedServerKeepsNoSeriesAlive(t *testing.T) {
	withServers(t, func(r *rig) {
		r.failSrvr(syscall.ECONNREFUSED)
		old := r.write(r.TempDir(), "/shop")
		r.backUp(old, 0, "1", 0)
		moved := r.write(r.restoreTo("", "now"), "/later")
		r.backUp(old, time.Hour, "1", 0)
		r.backUp(moved, 0, "1 2", 0)

		r.opt.DataDir = old
		testutil.SkipTime(r.T, day)
		_, err := r.try()
		wantText(r.T, err, "the server is stopped")
		r.wantChains("1 2")
		r.wantZnodes("", "now", "/later /shop")
	})
}

func TestOnlyARefusalCountsAsStopped(t *testing.T) {
	for name, err := range map[string]error{"no address": backup.ErrNoAddress, "timeout": os.ErrDeadlineExceeded} {
		t.Run(name, func(t *testing.T) {
			withServers(t, func(r *rig) {
				r.failSrvr(err)
				original := r.write(r.TempDir(), "/shop")
				r.backUp(original, 0, "1", 0)
				r.backUp(r.write(r.restoreTo("", "now"), "/test"), 0, "1 2", 0)
				r.backUp(original, time.Minute, "1 2", 1)

				// A later stop does not undo what that run has shown, not even in a new chain.
				r.failSrvr(syscall.ECONNREFUSED)
				r.backUp(original, day, "1 2 3", 1)
				r.wantQuestion(2)
			})
		})
	}
}

func TestClaimsOutlastTheirFirstChain(t *testing.T) {
	withServers(t, func(r *rig) {
		r.opt.KeepFor = 30 * day
		r.backUp(r.write(r.TempDir(), "/shop"), 0, "1", 0)
		second := r.write(r.restoreTo("", "now"), "/second")
		r.opt.KeepFor = day
		r.backUp(second, 0, "1 2", 0)
		r.backUp(second, 2*day, "1 2 3", 0)
		r.backUp(second, 2*day, "1 3 4", 0)

		third := r.write(r.restoreTo("", "now"), "/third")
		r.backUp(third, 0, "1 3 4 5", 0)
		r.backUp(third, 2*day, "1 5 6", 0)
		r.wantZnodes("", "now", "/second /shop /third")
		r.backUp(third, 30*day, "6 7", 0)
	})
}
