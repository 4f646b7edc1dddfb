// SPDX-License-Identifier: Apache-2.0

package testutil

import "os"

// Sample returns how many seeds or steps a random test plays: small in go test, and full if
// PADDOCK_FULL is set, as a stage of .ci/run does.
func Sample(small, full int) int {
	if os.Getenv("PADDOCK_FULL") != "" {
		return full
	}
	return small
}
