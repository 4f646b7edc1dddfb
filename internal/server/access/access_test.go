// SPDX-License-Identifier: Apache-2.0

package access

import (
	"errors"
	"testing"

	"paddock/internal/data/tree"
	"paddock/internal/security/acl"
)

// Operator is the zero Need, so a route that forgets to set one must stay closed.
func TestOpenTreeMakesNoOperator(t *testing.T) {
	authority, err := acl.New(acl.Options{})
	if err != nil {
		t.Fatal(err)
	}
	rule := Rule{Authority: authority, Tree: tree.NewOnHeap()}
	err = rule.Check(Caller{Connects: true}, Operator)
	if !errors.Is(err, ErrRefused) {
		t.Errorf("got %v, want a refusal", err)
	}
}
