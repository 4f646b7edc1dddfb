// SPDX-License-Identifier: Apache-2.0

package chains

import (
	"testing"
	"time"
)

// afterTheLogs moves the virtual clock past the timestamps in the test data.
func afterTheLogs() { time.Sleep(50 * 365 * day) }

// misdate makes the last run of c look as if the clock had been ahead.
func (r *rig) misdate(c *chain, ahead time.Duration) {
	must(r.T, c.load(r.Context()))
	c.Time = c.Time.Add(ahead)
	must(r.T, c.putManifest(r.Context(), c.Manifest))
}

func TestMisdatedChainIsNotPreferred(t *testing.T) {
	for name, ahead := range map[string]time.Duration{"still ahead": 365 * day, "date has passed": 3 * time.Hour} {
		t.Run(name, func(t *testing.T) {
			inMemory(t, func(r *rig) {
				afterTheLogs()
				r.runAfter(0, "1")
				r.runAfter(day, "1 2")
				r.serve(late)
				r.runAfter(time.Hour, "1 2")
				r.misdate(r.chains()[0], ahead)
				time.Sleep(2 * time.Hour)
				r.wantRestored("10m", "0x43")

				newest := r.chains()[1]
				must(r.T, newest.load(r.Context()))
				newest.Files[0].Time = time.Now().Add(day)
				must(r.T, newest.putManifest(r.Context(), newest.Manifest))
				r.wantRestored("10m", "0x43")
			})
		})
	}
}

func TestMisdatedChainExpiresWithItsSuccessor(t *testing.T) {
	inMemory(t, func(r *rig) {
		r.runAfter(0, "1")
		r.runAfter(day, "1 2")
		r.misdate(r.chains()[0], 365*day)
		r.runAfter(2*day, "1 2 3")
		r.runAfter(6*day, "1 2 3 4")
		r.runAfter(2*day, "3 4 5")
	})
}
