// SPDX-License-Identifier: Apache-2.0

// Package testutil lets a test wait for a condition or for a line of output. It imports no other
// package of ours, so every test can use it.
package testutil

import (
	"testing"
	"time"
)

// Patience bounds a wait. It is long enough for a busy machine with the race detector.
// A passing test never waits it out.
const Patience = 40 * time.Second

// Await waits until ok returns true. It ends the test if that takes more than Patience.
func Await(t testing.TB, what string, ok func() bool) {
	t.Helper()
	if !Eventually(t, what, ok) {
		t.FailNow()
	}
}

// Eventually is Await for any goroutine: it fails the test, but returns. It reports whether ok came true.
func Eventually(t testing.TB, what string, ok func() bool) bool {
	t.Helper()
	deadline := time.Now().Add(Patience)
	// Most waits are short, and some conditions cost a connection.
	for pause := 50 * time.Microsecond; !ok(); pause = min(2*pause, 2*time.Millisecond) {
		if time.Now().After(deadline) {
			t.Errorf("waited %v for: %s", Patience, what)
			return false
		}
		time.Sleep(pause)
	}
	return true
}
