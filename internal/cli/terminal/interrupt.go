// SPDX-License-Identifier: Apache-2.0

package terminal

import (
	"context"
	"os"
	"os/signal"
)

// ClaimInterrupts takes the signal of Ctrl-C from its earlier receivers. From then on it
// only cancels the contexts of [Interruptible].
func ClaimInterrupts() {
	signal.Reset(os.Interrupt)
	signal.Notify(make(chan os.Signal, 1), os.Interrupt) // child processes would inherit signal.Ignore
}

// Interruptible returns a context that Ctrl-C cancels.
func Interruptible(ctx context.Context) (context.Context, context.CancelFunc) {
	return signal.NotifyContext(ctx, os.Interrupt)
}
