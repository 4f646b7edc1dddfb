// SPDX-License-Identifier: Apache-2.0

package terminal

import (
	"os"
	"os/signal"
)

// ClaimInterrupts takes the signal of Ctrl-C from its earlier receivers. From then on it
// only cancels the contexts of later calls of [signal.NotifyContext].
func ClaimInterrupts() {
	signal.Reset(os.Interrupt)
	signal.Notify(make(chan os.Signal, 1), os.Interrupt) // child processes would inherit signal.Ignore
}
