// SPDX-License-Identifier: Apache-2.0

package servertest

import (
	"testing"

	"paddock/internal/test/testlog"
)

// Log collects a server's output.
type Log struct{ testlog.Buffer }

// Await waits for a line that contains text, and returns the first.
func (l *Log) Await(t testing.TB, text string) string {
	t.Helper()
	Await(t, "a log line with "+text, func() bool { return len(l.Lines(text)) > 0 })
	return l.Lines(text)[0]
}
