// SPDX-License-Identifier: Apache-2.0

package doctor

import (
	"testing"

	"paddock/internal/sys/vfs"
	"paddock/internal/test/dirtest"
)

func TestFlushReportsFailedSyncs(t *testing.T) {
	dirtest.FailEachSync(t, func(t *testing.T, fault *dirtest.SyncFault) func() error {
		m := vfs.NewMem()
		must(t, m.MkdirAll("/d", 0o700))
		f, err := vfs.Create(fault.Wrap(m), "/d/probe")
		must(t, err)
		return func() error { return flush(f, 1, 0) }
	})
}
