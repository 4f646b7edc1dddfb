// SPDX-License-Identifier: Apache-2.0

package ensemble

import (
	"testing"
	"time"
)

func TestBudgetHoldsBack(t *testing.T) {
	b := newBudget(100)
	b.add(100)
	b.wait() // not past the limit
	b.add(1)
	passed := make(chan struct{})
	go func() { b.wait(); close(passed) }()
	select {
	case <-passed:
		t.Fatal("does not hold back")
	case <-time.After(20 * time.Millisecond):
	}
	b.add(-1)
	<-passed
	b.add(50)
	b.close()
	b.wait() // must not block at the end
}
