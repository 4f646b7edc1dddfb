// SPDX-License-Identifier: Apache-2.0

package storage

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"os"
	"testing"

	"paddock/internal/sys/vfs"
	"paddock/proto"
)

// TestSectorsOutOfOrder: the power fails while the log is synced, and of its last
// write, which lies on zeros, any sectors have reached the disk. What was synced
// before is there, and the rest is a torn tail, not damage.
func TestSectorsOutOfOrder(t *testing.T) {
	const synced = 20
	m := vfs.NewMem()
	m.MkdirAll("/d", 0o755)
	before := logOf(1, synced)
	for seed := range uint64(510) {
		rng := rand.New(rand.NewPCG(seed, 1))
		var b Batch
		most := []int{100, 1000, 20_000}[rng.IntN(3)]
		if seed >= 500 {
			most = 700_000 // more in one write than small ones ever are
		}
		for range 1 + rng.IntN(12) {
			x := testTxn(proto.Zxid(synced + 1 + b.Count))
			x.Body.(*proto.CreateTxn).Data = bytes.Repeat([]byte{byte(1 + rng.IntN(255))}, rng.IntN(most))
			b.Add(x)
		}
		f := append(bytes.Clone(before), b.Buf...)
		f = append(f, make([]byte, 8192)...)
		sector := []int{512, 4096}[rng.IntN(2)]
		for at := len(before) / sector * sector; at < len(f); at += sector {
			if rng.IntN(3) == 0 {
				clear(f[max(at, len(before)):min(at+sector, len(f))])
			}
		}
		putFile(m, "/d/x", f)
		end, err := ReadLog(m, "/d/x", 0, func(Entry) error { return nil })
		if err != nil || end.Entries < synced || end.Last != proto.Zxid(end.Entries) {
			t.Errorf("seed %d, sectors of %d bytes: %+v, %v", seed, sector, end, err)
		}
	}
}

// TestPowerCutInALargeFlush: however much is written at once, what a power failure leaves
// of it is a torn tail, not damage.
func TestPowerCutInALargeFlush(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 1))
	m := vfs.NewMem()
	disk := &stepFS{m, func() {}}
	s := started(t, testOptions(disk))
	defer s.Close()
	appendTxns(t, s, 1, 1)
	zeros, err := m.OpenFile("/d/version-2/log.1", os.O_WRONLY, 0)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := zeros.WriteAt(make([]byte, 2<<20), 4096); err != nil || zeros.Sync() != nil {
		t.Fatal(err)
	}
	var b Batch
	for z := range proto.Zxid(1500) {
		x := testTxn(2 + z)
		x.Body.(*proto.CreateTxn).Data = bytes.Repeat([]byte{7}, 1024)
		b.Add(x)
	}
	var left []*vfs.Mem
	disk.step = func() { left = append(left, m.CrashClone(rng)) }
	if err := s.Log().AppendSync(&b); err != nil {
		t.Fatal(err)
	}
	disk.step = func() {}
	for i, c := range left {
		if r, err := mustOpen(t, testOptions(c)).Recover(newMapTree()); err != nil {
			t.Errorf("crash %d of %d: %+v, %v", i, len(left), r, err)
		}
	}
}

// TestZerosOfAClient: a client's data may fill a sector with zeros. A wrong checksum there
// counts as a torn write only where a power failure can cause one. If more than one flush
// follows, it is damage, and nothing is truncated.
func TestZerosOfAClient(t *testing.T) {
	m := vfs.NewMem()
	m.MkdirAll("/d", 0o755)
	var b Batch
	for z := range proto.Zxid(1200) {
		x := testTxn(z + 1)
		x.Body.(*proto.CreateTxn).Data = make([]byte, 1024)
		b.Add(x)
	}
	f := append(bytes.Clone(logHeader), b.Buf...)
	each := len(b.Buf) / b.Count
	for _, c := range []struct {
		entry int
		torn  bool
	}{{10, false}, {1190, true}} {
		damaged := bytes.Clone(f)
		damaged[logHeaderSize+each*c.entry+entryHead+20] ^= 1 // in the header of the transaction
		putFile(m, "/d/x", damaged)
		end, err := ReadLog(m, "/d/x", 0, func(Entry) error { return nil })
		if (err == nil) != c.torn || c.torn && end.Torn == "" {
			t.Errorf("entry %d of %d: %+v, %v", c.entry, b.Count, end, err)
		}
	}
}

// TestHoleInTheLog: however large a hole is, what lies behind it is more than a flush.
func TestHoleInTheLog(t *testing.T) {
	f := logOf(1, 40_000)
	clear(f[200*512 : 4000*512])
	m := vfs.NewMem()
	m.MkdirAll("/d", 0o755)
	putFile(m, "/d/x", f)
	var damage *CorruptError
	if end, err := ReadLog(m, "/d/x", 0, func(Entry) error { return nil }); !errors.As(err, &damage) {
		t.Errorf("a log of %d bytes ends at %d: %v", len(f), end.Offset, err)
	}
}

// TestSectorLostLater: a log was durable when the next one began, so a sector of zeros in
// it is damage. Continuing in the next epoch would lose acknowledged writes, here and on
// the learners that receive the log.
func TestSectorLostLater(t *testing.T) {
	for _, size := range []int{10, 1500} {
		m := vfs.NewMem()
		s := started(t, testOptions(m))
		defer s.Close()
		var b Batch
		for z := range proto.Zxid(200) {
			x := testTxn(at(1, 1) + z)
			x.Body.(*proto.CreateTxn).Data = bytes.Repeat([]byte{7}, size)
			b.Add(x)
		}
		if err := errors.Join(s.Log().Append(&b), s.Log().Sync()); err != nil {
			t.Fatal(err)
		}
		s.Log().Roll()
		appendTxns(t, s, at(2, 1), 3)
		s.Log().closing.Wait()
		path := "/d/version-2/log.100000001"
		f, err := vfs.ReadFile(m, path)
		if err != nil {
			t.Fatal(err)
		}
		clear(f[15<<10 : 15<<10+512])
		putFile(m, path, f)

		var damage *CorruptError
		if p, err := s.ProbeLog(at(1, 3), 0); !errors.As(err, &damage) {
			t.Errorf("%d bytes each: a learner would be sent this log: %+v, %v", size, p, err)
		}
		sent := 0
		err = s.ReadRange(at(1, 3), at(2, 3), func(proto.Zxid, []byte) error { sent++; return nil })
		if !errors.As(err, &damage) {
			t.Errorf("%d bytes each: %d transactions of 200 were sent: %v", size, sent, err)
		}
		if last, err := s.Truncate(at(2, 2)); !errors.As(err, &damage) {
			t.Errorf("%d bytes each: truncated to %s: %v", size, last, err)
		}
		if r, err := mustOpen(t, testOptions(m)).Recover(newMapTree()); !errors.As(err, &damage) {
			t.Errorf("%d bytes each: %d transactions of 203 were recovered: %v", size, r.Txns, err)
		}

		// Apache's server leaves a torn tail where it is, and goes on with a snapshot.
		end, err := ReadLog(m, path, 0, func(Entry) error { return nil })
		if err != nil {
			t.Fatal(err)
		}
		w, err := s.CreateSnapshot(end.Last)
		if err == nil {
			if err = newInitialTree().writeTo(w); err == nil {
				_, _, err = w.Finish(end.Last, nil)
			}
		}
		if err != nil {
			t.Fatal(err)
		}
		if r, err := mustOpen(t, testOptions(m)).Recover(newMapTree()); err != nil || r.Txns != 3 {
			t.Errorf("%d bytes each: with a snapshot where the log ends: %+v, %v", size, r, err)
		}
	}
}

// TestFirstSectorLostLater: nor may the first transaction of an older log be damaged. The
// snapshot just before it, which most logs have, is none of what Apache's server goes on
// with behind a torn tail.
func TestFirstSectorLostLater(t *testing.T) {
	m := vfs.NewMem()
	s := started(t, testOptions(m))
	var b Batch
	for z := range proto.Zxid(20) {
		x := testTxn(at(1, 1) + z)
		x.Body.(*proto.CreateTxn).Data = bytes.Repeat([]byte{7}, 1500)
		b.Add(x)
	}
	if err := s.Log().AppendSync(&b); err != nil {
		t.Fatal(err)
	}
	s.Log().Roll()
	appendTxns(t, s, at(2, 1), 3)
	s.Close()
	path := "/d/version-2/log.100000001"
	f, err := vfs.ReadFile(m, path)
	if err != nil {
		t.Fatal(err)
	}
	clear(f[512:1024])
	putFile(m, path, f)
	var damage *CorruptError
	if r, err := mustOpen(t, testOptions(m)).Recover(newMapTree()); !errors.As(err, &damage) {
		t.Errorf("%d transactions of 23 were recovered: %v", r.Txns, err)
	}
}

// TestApacheGoesOnBehindALostSector: a follower of Apache's that is brought up to date
// with what it lacks logs it in the next file, and writes no snapshot.
func TestApacheGoesOnBehindALostSector(t *testing.T) {
	m := vfs.NewMem()
	started(t, testOptions(m)).Close()
	f := logOf(at(1, 1), 200)
	clear(f[10<<10 : 10<<10+512])
	path := "/d/version-2/log.100000001"
	putFile(m, path, f)
	end, err := ReadLog(m, path, 0, func(Entry) error { return nil })
	if err != nil || end.damage == nil {
		t.Fatalf("%+v, %v", end, err)
	}
	putFile(m, "/d/version-2/"+hexName(logPrefix, end.Last+1), logOf(end.Last+1, 150))
	s := mustOpen(t, testOptions(m))
	if r, err := s.Recover(newMapTree()); err != nil || r.Txns != end.Entries+150 {
		t.Errorf("%+v, %v", r, err)
	}
	if last, err := s.Truncate(end.Last + 9); err != nil || last != end.Last+9 {
		t.Errorf("truncated to %s, %v", last, err)
	}
}
