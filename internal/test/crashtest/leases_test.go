// SPDX-License-Identifier: Apache-2.0

package crashtest

import (
	"io/fs"
	"testing"
	"time"

	"paddock/internal/sys/vfs"
	"paddock/internal/test/testutil"
)

// slowFS takes as long for a flush as a disk does.
type slowFS struct{ vfs.FS }

type slowFile struct{ vfs.File }

func (s slowFS) OpenFile(name string, flag int, perm fs.FileMode) (vfs.File, error) {
	f, err := s.FS.OpenFile(name, flag, perm)
	return slowFile{f}, err
}

func (f slowFile) Datasync() error {
	time.Sleep(5 * time.Millisecond)
	return f.File.Datasync()
}

// TestSessionsAreLeftToExpire: on a disk that is no faster than most, too.
func TestSessionsAreLeftToExpire(t *testing.T) {
	t.Parallel()
	w := NewWorkload(5, seeded(t))
	s, err := start(slowFS{vfs.NewMem()}, "/data", settings(w.writers[0].rng), true)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	ended := w.begin(s.ClientAddr().String())
	testutil.Await(t, "a session that is to expire", func() bool { return w.Ledger.Doomed() > 0 })
	s.Close()
	awaitWriters(t, w, ended)
}
