// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"strconv"
	"testing"
	"time"
)

func TestDelayFollowsFailures(t *testing.T) {
	var f failures
	for i, want := range []time.Duration{0, 0, 0, 0, 10, 20, 40} {
		if repeated := f.add("a", "why", time.Hour); repeated != (i > 0) {
			t.Errorf("failure %d: repeated = %t", i+1, repeated)
		}
		if got := f.delay("a", time.Hour); got != want*time.Millisecond {
			t.Errorf("after %d failures the delay is %v, want %d ms", i+1, got, want)
		}
	}
	if f.add("a", "another reason", time.Hour) {
		t.Error("another reason counts as repeated")
	}
	for range 100 {
		f.add("a", "why", time.Hour)
	}
	if got := f.delay("a", time.Hour); got < time.Hour {
		t.Errorf("the delay has overflowed to %v", got)
	}
	if got := f.delay("b", time.Hour); got != 0 {
		t.Errorf("another address waits %v", got)
	}
	if later := time.Hour + failureMemory; f.add("a", "why", later) || f.delay("a", later) != 0 {
		t.Error("old failures still count")
	}
}

func TestFailingAddressesAreBounded(t *testing.T) {
	var f failures
	for i := range 2 * maxAddresses {
		f.add(strconv.Itoa(i), "why", 0)
	}
	if len(f.byAddress) != maxAddresses {
		t.Errorf("%d addresses, want %d", len(f.byAddress), maxAddresses)
	}
}
