// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"testing"

	"paddock/proto"
)

// TestLookup: no number but its own leads to an operation.
func TestLookup(t *testing.T) {
	for op := proto.OpCode(-1000); op < 1000; op++ {
		if _, known := operations[op]; known != (lookup(op) != unknown) {
			t.Errorf("%d is known: %t", op, !known)
		}
	}
}
