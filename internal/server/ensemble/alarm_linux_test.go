// SPDX-License-Identifier: Apache-2.0

package ensemble

import (
	"testing"
	"time"

	"paddock/internal/test/testutil"
)

// Without the alarm nearly every one of these sleeps takes more than a millisecond.
func TestTimedAlarm(t *testing.T) {
	testutil.Timed(t)
	a := newAlarm()
	defer a.close()
	const d = 200 * time.Microsecond
	for onTime, end := 0, time.Now().Add(patience); onTime < 20; onTime++ {
		began, timer := time.Now(), time.NewTimer(d)
		a.set(d)
		<-timer.C
		if time.Since(began) >= time.Millisecond {
			onTime = 0
		}
		if began.After(end) {
			t.Fatalf("timers of %v keep taking a millisecond", d)
		}
	}
}
