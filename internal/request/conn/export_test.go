// SPDX-License-Identifier: Apache-2.0

package conn

import (
	"testing"
	"time"
)

// SetCloseTimeout replaces closeTimeout until the test ends. The test must not be parallel, and must
// start its servers afterwards.
func SetCloseTimeout(t testing.TB, d time.Duration) {
	was := closeTimeout
	closeTimeout = d
	t.Cleanup(func() { closeTimeout = was })
}
