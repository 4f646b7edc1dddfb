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
