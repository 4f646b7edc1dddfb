// SPDX-License-Identifier: Apache-2.0

package pipeline

import "testing"

// A leader remembers the sessions that ended last, and no more than a bounded number.
func TestEndedSessionsAreBounded(t *testing.T) {
	var few lately
	for id := range int64(5 * endedMost / 2) {
		few.add(id)
	}
	if n := len(few.late) + len(few.early); n != 3*endedMost/2 || !few.early[endedMost] {
		t.Errorf("%d sessions are remembered", n)
	}
}
