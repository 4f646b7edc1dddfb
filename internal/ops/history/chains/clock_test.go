// SPDX-License-Identifier: Apache-2.0

package chains

import (
	"testing"
	"time"

	"paddock/internal/test/testutil"
)

// afterTheLogs moves the virtual clock past the timestamps in the test data.
func afterTheLogs(t *testing.T) { testutil.SkipTime(t, 50*365*day) }

// misdate makes the last run of c look as if the clock had been ahead.
func (r *rig) misdate(c *chain, ahead time.Duration) {
	must(r.T, c.load(r.Context()))
	c.Time, c.Until = c.Time.Add(ahead), c.Until.Add(ahead)
	must(r.T, c.putManifest(r.Context(), c.Manifest))
}

func TestMisdatedChainIsNotPreferred(t *testing.T) {
	inMemory(t, func(r *rig) {
		afterTheLogs(r.T)
		r.runAfter(0, "1")
		r.runAfter(day, "1 2")
		r.serve(late)
		r.runAfter(time.Hour, "1 2")
		r.misdate(r.chains()[0], 3*time.Hour)
		time.Sleep(time.Hour)
		r.wantRestored("10m", "0x43")

		newest := r.chains()[1] // its snapshot was written under the same clock
		must(r.T, newest.load(r.Context()))
		newest.Files[0].Time = time.Now().Add(time.Hour)
		must(r.T, newest.putManifest(r.Context(), newest.Manifest))
		r.wantRestored("10m", "0x43")
	})
}

// If both dates are in the past, either may be the wrong one.
func TestChainsDatedOutOfOrderAreAmbiguous(t *testing.T) {
	inMemory(t, func(r *rig) {
		afterTheLogs(r.T)
		r.runAfter(0, "1")
		r.runAfter(day, "1 2")
		r.serve(late)
		r.runAfter(time.Hour, "1 2")
		r.misdate(r.chains()[1], -365*day)
		_, err := r.restored("2h")
		wantText(r.T, err, "is ambiguous")
		r.wantRestored("0x20", "0x20")
	})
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
