// SPDX-License-Identifier: Apache-2.0

package secret

import (
	"strconv"
	"testing"
	"time"
)

func TestDelayFollowsFailures(t *testing.T) {
	var f Failures
	for i, want := range []time.Duration{0, 0, 0, 0, 10, 20, 40} {
		if repeated := f.Add("a", "why", time.Hour); repeated != (i > 0) {
			t.Errorf("failure %d: repeated = %t", i+1, repeated)
		}
		if got := f.Delay("a", time.Hour); got != want*time.Millisecond {
			t.Errorf("after %d failures the delay is %v, want %d ms", i+1, got, want)
		}
	}
	if f.Add("a", "another reason", time.Hour) {
		t.Error("another reason counts as repeated")
	}
	for range 100 {
		f.Add("a", "why", time.Hour)
	}
	if got := f.Delay("a", time.Hour); got < time.Hour {
		t.Errorf("the delay has overflowed to %v", got)
	}
	if got := f.Delay("b", time.Hour); got != 0 {
		t.Errorf("another address waits %v", got)
	}
	if later := time.Hour + failureMemory; f.Add("a", "why", later) || f.Delay("a", later) != 0 {
		t.Error("old failures still count")
	}
}

func TestFailingAddressesAreBounded(t *testing.T) {
	var f Failures
	for i := range 2 * maxAddresses {
		f.Add(strconv.Itoa(i), "why", 0)
	}
	if len(f.byAddress) != maxAddresses {
		t.Errorf("%d addresses, want %d", len(f.byAddress), maxAddresses)
	}
}
