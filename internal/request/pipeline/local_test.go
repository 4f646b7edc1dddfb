// SPDX-License-Identifier: Apache-2.0

package pipeline

import "testing"

// A leader remembers the sessions that ended last, and no more than a bounded number.
func TestEndedSessionsAreBounded(t *testing.T) {
	var few recentSet
	for id := range int64(5 * recentIDs / 2) {
		few.add(id)
	}
	if n := len(few.newer) + len(few.older); n != 3*recentIDs/2 || !few.older[recentIDs] {
		t.Errorf("%d sessions are remembered", n)
	}
}
