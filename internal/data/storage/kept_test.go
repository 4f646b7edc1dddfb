// SPDX-License-Identifier: Apache-2.0

package storage

import (
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"paddock/internal/sys/vfs"
	"paddock/internal/test/testutil"
	"paddock/proto"
)

func keep(t *testing.T, s *Store, committed bool, cut proto.Zxid) ReplacedData {
	t.Helper()
	k, err := s.Keep("a test", committed, cut)
	if err != nil {
		t.Fatal(err)
	}
	return k
}

// endOf returns the zxid that the tools reach in k's files.
func endOf(t *testing.T, f vfs.FS, k ReplacedData) proto.Zxid {
	t.Helper()
	src, err := OpenSource(f, k.Dirs[0], k.Dirs[len(k.Dirs)-1])
	if err != nil {
		t.Fatal(err)
	}
	rec, err := src.Load(newInitialTree(), Latest)
	if err != nil {
		t.Fatal(err)
	}
	return rec.LastZxid
}

// innerOnly lets nothing be made beside version-2.
type innerOnly struct{ vfs.FS }

func (f innerOnly) MkdirAll(name string, perm fs.FileMode) error {
	if !strings.Contains(name, versionDir) {
		return fs.ErrPermission
	}
	return f.FS.MkdirAll(name, perm)
}

func TestKeptFilesOutliveTheLiveOnes(t *testing.T) {
	for name, c := range map[string]struct {
		fs     vfs.FS
		logDir string
	}{
		"links": {vfs.OS, "data"}, "two directories": {vfs.OS, "logs"}, "copies": {vfs.NewMem(), "logs"},
		"only version-2 is writable": {innerOnly{vfs.OS}, "data"},
	} {
		t.Run(name, func(t *testing.T) {
			o, dir := testOptions(c.fs), t.TempDir()
			o.DataDir, o.LogDir = filepath.Join(dir, "data"), filepath.Join(dir, c.logDir)
			s := started(t, o)
			defer s.Close()
			appendTxns(t, s, 1, 10)
			s.Log().Roll()
			appendTxns(t, s, 11, 10)
			k := keep(t, s, true, 5)
			if _, err := s.Truncate(5); err != nil {
				t.Fatal(err)
			}
			for z := proto.Zxid(6); z < 12; z++ {
				appendTxns(t, s, z, 1)
				s.Log().Roll()
				writeSnapshot(t, s, z)
			}
			if removed, err := s.Purge(); err != nil || len(removed) == 0 {
				t.Fatal(removed, err)
			}
			if end := endOf(t, c.fs, k); end != 20 || k.Zxid != 20 {
				t.Errorf("the files end at %s, and the note says %s", end, k.Zxid)
			}
			if rec, err := s.Recover(newInitialTree()); err != nil || rec.LastZxid != 11 || len(rec.Ignored) > 0 {
				t.Errorf("the live files: %+v, %v", rec, err)
			}
			for age, want := range []int{1, 0} {
				err := s.ExpireKept(k.Time.Add(KeepFor + time.Duration(age)*time.Second))
				if files, _ := c.fs.ReadDir(k.Dirs[len(k.Dirs)-1]); err != nil || len(s.Kept()) != want || min(len(files), 1) != want {
					t.Errorf("%d s after a day: %v, %v, %v", age, s.Kept(), files, err)
				}
			}
		})
	}
}

func TestDoubtfulHistoriesStayWhileThereIsRoom(t *testing.T) {
	disk := &sizedDisk{FS: vfs.OS, free: 1 << 40}
	o := testOptions(disk)
	o.DataDir = t.TempDir()
	o.LogDir = o.DataDir
	s := started(t, o)
	defer s.Close()
	want := func(zxids ...proto.Zxid) {
		t.Helper()
		if !slices.EqualFunc(s.Kept(), zxids, func(k ReplacedData, z proto.Zxid) bool { return k.Zxid == z }) {
			t.Errorf("kept: %v, want %v", s.Kept(), zxids)
		}
	}
	for z := proto.Zxid(1); z <= 4; z++ {
		appendTxns(t, s, z, 1)
		keep(t, s, z == 1, Latest)
	}
	want(1, 2, 3, 4)
	s.yieldKept(errors.New("a test"))
	want(1, 3, 4)
	appendTxns(t, s, 5, 1)
	disk.free = 1
	keep(t, s, false, Latest)
	want(1, 5)
}

func TestKeptFilesSurviveACrashAndDamage(t *testing.T) {
	m := vfs.NewMem()
	s := started(t, testOptions(m))
	appendTxns(t, s, 1, 10)
	k := keep(t, s, true, Latest)
	half := s.keptDirs("half")[0]
	if err := errors.Join(m.MkdirAll(half, 0o755), vfs.WriteFileAtomic(m, filepath.Join(half, "log.1"), nil)); err != nil {
		t.Fatal(err)
	}
	after := m.CrashClone(rand.New(rand.NewPCG(1, 1)))
	if err := vfs.WriteFileAtomic(after, filepath.Join(k.Dirs[0], keptNote), []byte("{")); err != nil {
		t.Fatal(err)
	}
	s = started(t, testOptions(after))
	if err := s.ExpireKept(time.Now()); err != nil || len(s.Kept()) != 1 || endOf(t, after, s.Kept()[0]) != 10 {
		t.Errorf("kept: %v, %v", s.Kept(), err)
	}
	if _, err := after.Stat(filepath.Join(half, "log.1")); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the incomplete copy stays: %v", err)
	}
}

func TestKeptFilesYieldToTheLog(t *testing.T) {
	f := vfs.NewFaulty(vfs.NewMem())
	s := started(t, testOptions(f))
	appendTxns(t, s, 1, 100)
	keep(t, s, true, Latest)
	f.SetDisk(0)
	if appendTxns(t, s, 101, 10); len(s.Kept()) > 0 {
		t.Errorf("kept: %v", s.Kept())
	}
	if k, err := s.Keep("a test", true, Latest); err == nil {
		t.Errorf("a full disk has room for %v", k)
	}
	appendTxns(t, s, 111, 10)
}

func TestInspectDiscarded(t *testing.T) {
	write := func(session, ms int64) proto.Txn {
		return proto.Txn{Session: session, Cxid: 1, Time: ms, Type: proto.OpDelete, Body: &proto.DeleteTxn{Path: "/a"}}
	}
	open := proto.Txn{Session: 7, Type: proto.OpCreateSession, Body: &proto.CreateSessionTxn{}}
	for name, c := range map[string]struct {
		txns               []proto.Txn
		snapshot, upgrades bool
		committed, likely  bool
	}{
		"writes in flight":         {txns: []proto.Txn{write(1, 0), write(1, 50), write(2, 900), open}},
		"a client that gives up":   {txns: []proto.Txn{write(1, 0), {Session: 1, Cxid: 2, Time: 900, Type: proto.OpCloseSession}}},
		"a steady writer":          {txns: []proto.Txn{write(1, 0), write(1, 200)}, likely: true},
		"a long time":              {txns: []proto.Txn{write(1, 0), write(2, 1001)}, committed: true},
		"a session that writes":    {txns: []proto.Txn{open, write(7, 0), write(7, 0)}, committed: true},
		"a session that was local": {txns: []proto.Txn{open, write(7, 0)}, upgrades: true},
		"a snapshot":               {txns: []proto.Txn{write(1, 0), write(1, 0)}, snapshot: true, committed: true},
	} {
		s := started(t, testOptions(vfs.NewMem()))
		var b Batch
		for i, txn := range append([]proto.Txn{write(1, -5000)}, c.txns...) {
			txn.Zxid = proto.Zxid(i + 1)
			b.Add(&txn)
		}
		if err := s.Log().AppendSync(&b); err != nil {
			t.Fatal(err)
		}
		if c.snapshot {
			writeSnapshot(t, s, 2)
		}
		want := Discarded{Count: int64(len(c.txns)), Committed: c.committed, LikelyAcknowledged: c.likely}
		if got := s.InspectDiscarded(2, Proof{Within: time.Second, Sessions: !c.upgrades}); got != want {
			t.Errorf("%s: got %+v, want %+v", name, got, want)
		}
	}
}

// The command for a restore must never name a part of a tree, whichever call fails and whenever the power does.
func TestFailedCopyOfATreeIsNotOffered(t *testing.T) {
	before := vfs.NewMem()
	s := started(t, testOptions(before))
	appendTxns(t, s, 1, 3)
	k := keep(t, s, true, Latest)
	writeSnapshot(t, s, 3)
	s.Close()
	whole, _ := vfs.ReadFile(before, "/d/version-2/snapshot.3")
	check := func(when string, disk vfs.FS) {
		t.Helper()
		list, err := mustOpen(t, testOptions(disk)).listKept()
		if err != nil || len(list) != 1 {
			t.Fatalf("%s: %v, %v", when, list, err)
		}
		tree, _ := vfs.ReadFile(disk, filepath.Join(k.Dirs[0], keptTree, "snapshot.3"))
		if list[0].tree != (string(tree) == string(whole)) {
			t.Errorf("%s: %d of %d bytes, and the command is %s", when, len(tree), len(whole), list[0].Command())
		}
	}
	for calls := 0; ; calls++ {
		mem := before.CrashClone(nil)
		disk := &failingOnce{mem, 1 << 30}
		s := mustOpen(t, testOptions(disk))
		disk.left = calls
		err := s.KeepTree(new(k), 3)
		check(fmt.Sprint("call ", calls, " fails"), mem)
		if err == nil && disk.left >= 0 {
			break
		}
	}
	before.MkdirAll(filepath.Join(k.Dirs[0], keptTree), 0o755)
	check("a crash before the copy is whole", before)
}

func TestReplacedDataRoundTrip(t *testing.T) {
	s := started(t, testOptions(vfs.NewMem()))
	defer s.Close()
	testutil.RoundTrip(t, func(want *ReplacedData) ReplacedData {
		want.Dirs = s.keptDirs("one")
		if err := s.writeKept(*want, func([]string) error { return nil }); err != nil {
			t.Fatal(err)
		}
		list, err := s.listKept()
		if err != nil || len(list) != 1 {
			t.Fatalf("got %+v, %v", list, err)
		}
		return list[0]
	}, "ReplacedData.tree") // listKept takes it from the files
}
