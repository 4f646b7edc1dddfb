// SPDX-License-Identifier: Apache-2.0

package testutil

import (
	"os"
	"strings"
	"testing"
)

// Timed skips a test outside the stage "timed" of .ci/run, which has the machine to itself. It is
// for a test that bounds real time, or that stops a process: the stalls of a busy machine would fail it.
func Timed(t testing.TB) {
	t.Helper()
	if !strings.HasPrefix(t.Name(), "TestTimed") {
		t.Fatal("the stage finds its tests by name, so this name must begin with TestTimed")
	}
	if os.Getenv("PADDOCK_TIMED") == "" {
		t.Skip("needs a quiet machine: .ci/run timed")
	}
}
