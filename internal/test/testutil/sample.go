// SPDX-License-Identifier: Apache-2.0

package testutil

import (
	"math/rand/v2"
	"os"
	"strconv"
	"testing"
)

// Full reports whether tests run in their long form, as in the stage "full" of .ci/run.
func Full() bool { return os.Getenv("PADDOCK_FULL") != "" }

// Sample returns how many seeds or steps a random test plays: small in go test, and full if Full.
func Sample(small, full int) int {
	if Full() {
		return full
	}
	return small
}

// Cases is like Sample for a model that takes minutes. With fixed seeds, as in the gate, the long form plays a fifth:
// it would only repeat the same cases, whereas fresh ones can find something.
func Cases(small, full int) int {
	if os.Getenv("PADDOCK_SEEDS") == "fixed" {
		full /= 5
	}
	return Sample(small, full)
}

// Seed returns and prints the seed of a random test. It is fixed in go test, which therefore refuses
// only what a change has broken. The long form draws a fresh seed if PADDOCK_SEEDS is "fresh".
// PADDOCK_SEED repeats a run.
func Seed(t testing.TB) uint64 {
	t.Helper()
	seed := uint64(1)
	if given := os.Getenv("PADDOCK_SEED"); given != "" {
		var err error
		seed, err = strconv.ParseUint(given, 0, 64)
		if err != nil {
			t.Fatalf("PADDOCK_SEED: %v", err)
		}
	} else if Full() && os.Getenv("PADDOCK_SEEDS") == "fresh" {
		seed = rand.Uint64()
	}
	t.Logf("PADDOCK_SEED=%d", seed)
	return seed
}
