// SPDX-License-Identifier: Apache-2.0

package gateway

import "testing"

// SetMaxDeleted lowers the limit of a recursive delete until the test ends.
func SetMaxDeleted(t *testing.T, n int) {
	usual := maxDeleted
	maxDeleted = n
	t.Cleanup(func() { maxDeleted = usual })
}
