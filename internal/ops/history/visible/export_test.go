// SPDX-License-Identifier: Apache-2.0

package visible

import "testing"

// LimitPasses lowers the bytes of a pass for one test.
func LimitPasses(t *testing.T, bytes int) {
	usual := maxPass
	maxPass = bytes
	t.Cleanup(func() { maxPass = usual })
}

// LimitRecent lowers the bytes that a Follower keeps, for one test.
func LimitRecent(t *testing.T, bytes int) {
	usual := maxRecent
	maxRecent = bytes
	t.Cleanup(func() { maxRecent = usual })
}

// LimitCandidates lowers the changes that one pass of List keeps, for one test.
func LimitCandidates(t *testing.T, n int) {
	usual := maxCandidates
	maxCandidates = n
	t.Cleanup(func() { maxCandidates = usual })
}
