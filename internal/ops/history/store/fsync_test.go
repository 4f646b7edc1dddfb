// SPDX-License-Identifier: Apache-2.0

package store

import (
	"testing"

	"paddock/internal/test/dirtest"
)

func TestPutSyncsANewFolder(t *testing.T) {
	dir := t.TempDir()
	tracked := dirtest.Install(t, &disk, dir)
	_, err := Dir(dir).Put(t.Context(), "folder/object", []byte("data"), "")
	must(t, err)
	tracked.CheckSynced()
}

func TestPutReportsFailedSyncs(t *testing.T) {
	dirtest.FailEachSync(t, func(t *testing.T, fault *dirtest.SyncFault) func() error {
		fault.Install(&disk)
		return func() error {
			_, err := Dir(t.TempDir()).Put(t.Context(), "folder/object", []byte("data"), "")
			return err
		}
	})
}
