// SPDX-License-Identifier: Apache-2.0

package storage

import (
	"testing"

	"paddock/internal/sys/vfs"
	"paddock/internal/test/dirtest"
	"paddock/proto"
)

func TestStoreReportsFailedSyncs(t *testing.T) {
	const last = proto.Zxid(12)
	for name, operation := range map[string]func(*testing.T, *Store) error{
		"large append": func(_ *testing.T, s *Store) error {
			return s.Log().AppendSync(batchOfSize(last+1, flushBytes))
		},
		"roll and close": func(t *testing.T, s *Store) error {
			must(t, s.Log().Append(batchOfSize(last+1, 1)))
			s.Log().Roll()
			err := s.Log().Append(batchOfSize(last+2, 1))
			if err != nil {
				return err
			}
			return s.Log().Close()
		},
		"snapshot": func(_ *testing.T, s *Store) error { return tryWriteSnapshot(s, last) },
		"large snapshot": func(t *testing.T, s *Store) error {
			w, err := s.CreateSnapshot(last)
			must(t, err)
			defer w.Abort()
			tree := newInitialTree()
			tree.nodes["/zookeeper"].data = make([]byte, 2*snapSyncStep)
			tree.writeTo(w)
			_, _, err = w.Finish(last, nil)
			return err
		},
		"keep": func(_ *testing.T, s *Store) error {
			kept, err := s.Keep("a test", true, last-1)
			if err != nil {
				return err
			}
			return s.KeepTree(&kept, last)
		},
		"truncate": func(_ *testing.T, s *Store) error {
			_, err := s.Truncate(last - 3)
			return err
		},
		"purge": func(_ *testing.T, s *Store) error {
			_, err := s.Purge()
			return err
		},
		"repair": func(_ *testing.T, s *Store) error { return s.FinishRepair(last, last) },
		"copy a log": func(_ *testing.T, s *Store) error {
			return CopyLog(s.fs, "/l/version-2/log.1", "/l/copy", func(*LogCopy) error { return nil })
		},
	} {
		t.Run(name, func(t *testing.T) {
			dirtest.FailEachSync(t, func(t *testing.T, fault *dirtest.SyncFault) func() error {
				s := started(t, withLogDir(fault.Wrap(vfs.NewMem())))
				t.Cleanup(func() { s.Close() })
				for z := proto.Zxid(1); z < last; z += 2 {
					appendTxns(t, s, z, 2)
					must(t, s.Log().closeFiles())
					writeSnapshot(t, s, z+1)
				}
				return func() error { return operation(t, s) }
			})
		})
	}
}

func TestFirstStartReportsFailedSyncs(t *testing.T) {
	dirtest.FailEachSync(t, func(t *testing.T, fault *dirtest.SyncFault) func() error {
		return func() error { return startAndClose(fault.Wrap(vfs.NewMem())) }
	})
}

func TestRestartReportsFailedSyncs(t *testing.T) {
	dirtest.FailEachSync(t, func(t *testing.T, fault *dirtest.SyncFault) func() error {
		m := vfs.NewMem()
		must(t, startAndClose(m))
		log := logOf(1, 3)
		must(t, putFile(m, "/l/version-2/log.1", log[:len(log)-5])) // with a torn tail
		return func() error { return startAndClose(fault.Wrap(m)) }
	})
}

func TestRetriedAppendReportsFailedSyncs(t *testing.T) {
	dirtest.FailEachSync(t, func(t *testing.T, fault *dirtest.SyncFault) func() error {
		disk := vfs.NewFaulty(fault.Wrap(vfs.NewMem()))
		s := started(t, testOptions(disk))
		t.Cleanup(func() { s.Close() })
		appendTxns(t, s, 1, 1)
		disk.SetRoom(0)
		s.Log().full = func() bool {
			disk.SetRoom(-1)
			return true
		}
		return func() error { return s.Log().AppendSync(batchOfSize(2, pageSize)) }
	})
}

func batchOfSize(z proto.Zxid, size int) *Batch {
	var b Batch
	b.Add(setData(z, size))
	return &b
}

// startAndClose takes a store through a member's startup.
func startAndClose(disk vfs.FS) error {
	s, err := Open(withLogDir(disk))
	if err != nil {
		return err
	}
	defer s.Close()
	r, err := s.Recover(newMapTree())
	if err != nil {
		return err
	}
	if r.Snapshot == "" {
		err = tryWriteSnapshot(s, 0)
	}
	if err != nil {
		return err
	}
	_, _, err = s.LoadEpochs(r.LastZxid)
	return err
}
