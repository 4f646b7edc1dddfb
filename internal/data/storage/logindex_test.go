// SPDX-License-Identifier: Apache-2.0

package storage

import (
	"fmt"
	"os"
	"sync/atomic"
	"testing"

	"paddock/internal/sys/vfs"
	"paddock/proto"
)

// readCounter counts the bytes that are read from its files at an offset, as logs are.
type readCounter struct {
	vfs.FS
	bytes atomic.Int64
}

func (c *readCounter) OpenFile(name string, flag int, perm os.FileMode) (vfs.File, error) {
	f, err := c.FS.OpenFile(name, flag, perm)
	if err != nil {
		return nil, err
	}
	return countedReads{f, c}, nil
}

type countedReads struct {
	vfs.File
	counter *readCounter
}

func (f countedReads) ReadAt(b []byte, at int64) (int, error) {
	n, err := f.File.ReadAt(b, at)
	f.counter.bytes.Add(int64(n))
	return n, err
}

// appendLarge appends transactions of size bytes, up to the zxid last.
func appendLarge(t *testing.T, s *Store, last proto.Zxid, size int) {
	t.Helper()
	for z := s.Log().LastZxid() + 1; z <= last; z++ {
		var b Batch
		b.Add(&proto.Txn{Zxid: z, Type: proto.OpSetData, Body: &proto.SetDataTxn{Path: "/", Data: make([]byte, size)}})
		if err := s.Log().Append(&b); err != nil {
			t.Fatal(err)
		}
	}
}

func mustSync(t *testing.T, s *Store) {
	t.Helper()
	if err := s.Log().Sync(); err != nil {
		t.Fatal(err)
	}
}

// A search reads little of a log that this process has written, replayed or searched before.
func TestSearchesSkipMostOfALog(t *testing.T) {
	const last = 80 // of 100 kB each
	disk := &readCounter{FS: vfs.NewMem()}
	s := started(t, testOptions(disk))
	appendLarge(t, s, last, 100_000)
	mustSync(t, s)
	check := func(when string) {
		t.Helper()
		logs, _, _ := s.logs()
		for z := proto.Zxid(1); z < last; z += 5 {
			before := disk.bytes.Load()
			got, err := readRange(t, s, z, z+1)
			if want := fmt.Sprintf("0:%d-%[1]d", z.Counter()+1); got != want || err != nil || !s.logsLeadTo(logs, z) {
				t.Errorf("%s: after %s comes %s, %v", when, z, got, err)
			}
			if read := disk.bytes.Load() - before; read > 4*indexStride {
				t.Errorf("%s: two searches for %s have read %d bytes", when, z, read)
			}
		}
	}
	check("written")
	s.Close()
	s = recovered(t, disk)
	check("replayed")
	s.index.files = nil
	if _, ok, err := s.FindTxn(last); !ok {
		t.Fatal(err)
	}
	check("searched")
}

// The index has positions of entries that are not durable yet, or that a truncation has removed.
func TestSearchesIgnorePositionsBeyondTheEnd(t *testing.T) {
	s := started(t, testOptions(vfs.NewMem()))
	appendLarge(t, s, 15, 100_000)
	mustSync(t, s)
	appendLarge(t, s, 40, 100_000)
	if p, err := s.ProbeLog(39, 0); err != nil || !p.Usable || p.Prev != 15 {
		t.Errorf("beside entries that are not durable: %+v, %v", p, err)
	}
	mustSync(t, s)
	logs, _, _ := s.logs()
	stale := s.index.before(logs[0].Path, 39)
	for _, from := range []position{{stale.zxid, stale.offset - 1}, {stale.zxid, 1 << 30}} {
		end, err := readLog(s.fs, logs[0].Path, 0, from, wholeFile, func(Entry) error { return nil })
		if err != nil || end.Entries != 40 {
			t.Errorf("from %+v: %+v, %v", from, end, err)
		}
	}
}

// A follower of Apache's 3.8 may log some transactions again. A search that began at such a copy would
// miss the transactions between the copies, and the new epoch would hide the gap.
func TestSearchesDoNotBeginAtARepeatedEntry(t *testing.T) {
	const nextEpoch = 1<<32 | 1
	disk := vfs.NewMem()
	s := started(t, testOptions(disk))
	var b Batch
	for _, z := range []proto.Zxid{1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 1, 2, 3, nextEpoch} {
		b.Add(&proto.Txn{Zxid: z, Type: proto.OpSetData, Body: &proto.SetDataTxn{Path: "/", Data: make([]byte, indexStride/10-1000)}})
	}
	if err := s.Log().AppendSync(&b); err != nil {
		t.Fatal(err)
	}
	s.Close()
	if got, err := readRange(t, recovered(t, disk), 5, nextEpoch); got != "0:6-10 1:1-1" || err != nil {
		t.Errorf("after 5 come %s, %v", got, err)
	}
}
