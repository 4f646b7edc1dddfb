// SPDX-License-Identifier: Apache-2.0

package storage

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"paddock/internal/sys/vfs"
	"paddock/proto"
)

// logOfSizes returns a log whose transactions have data of the given sizes.
func logOfSizes(sizes ...int) []byte {
	var b Batch
	for i, n := range sizes {
		body := &proto.SetDataTxn{Path: "/a", Data: bytes.Repeat([]byte("x"), n)}
		b.Add(&proto.Txn{Zxid: proto.Zxid(i + 1), Type: proto.OpSetData, Body: body})
	}
	return slices.Concat(logHeader, b.Buf)
}

// The reader has buffered the file up to each byte of an append when the rest arrives.
func TestScanDuringAppend(t *testing.T) {
	path, whole := filepath.Join(t.TempDir(), "log.1"), logOfSizes(5, 5, 5)
	for cut := len(logOfSizes(5)); cut < len(logOfSizes(5, 5)); cut++ {
		if err := os.WriteFile(path, slices.Concat(whole[:cut], make([]byte, 1000)), 0o600); err != nil {
			t.Fatal(err)
		}
		end, err := ScanLog(vfs.OS, path, func(Entry) error { return os.WriteFile(path, whole, 0o600) }, nil)
		if err != nil || end.Torn != "" || end.Entries != 1 {
			t.Fatalf("at byte %d: %+v, %v", cut, end, err)
		}
	}
}

func memWithLog(t *testing.T, content []byte) vfs.FS {
	mem := vfs.NewMem()
	if err := errors.Join(mem.MkdirAll("/d", 0o700), vfs.WriteFileAtomic(mem, "/d/log.1", content)); err != nil {
		t.Fatal(err)
	}
	return mem
}

func TestScanLongEntries(t *testing.T) {
	log := logOfSizes(5, DefaultMaxBuffer, 5, 5)
	log[len(log)-2]++
	var got []proto.Zxid
	_, err := ScanLog(memWithLog(t, log), "/d/log.1", func(e Entry) error { got = append(got, e.Zxid); return nil }, nil)
	if _, damaged := errors.AsType[*CorruptError](err); !damaged || !slices.Equal(got, []proto.Zxid{1, 2, 3}) {
		t.Errorf("got %v, %v; want three entries and damage", got, err)
	}
}

func TestChopOnFullDisk(t *testing.T) {
	disk := vfs.NewFaulty(memWithLog(t, logOfSizes(5, 5)))
	disk.SetRoom(20)
	_, err := ChopLog(disk, "/d/log.1", "/d/out", 2, 0o600)
	if left, _ := disk.ReadDir("/d"); err == nil || len(left) != 1 {
		t.Errorf("error %v, files %v", err, left)
	}
}

// A copy of what ScanLog passes on is a prefix of the file.
func FuzzScanLog(f *testing.F) {
	f.Add(logOfSizes(1, 2, 3))
	f.Add(bytes.Replace(logOfSizes(1, 9, 3), []byte("xxxx"), []byte("xyxx"), 1))
	f.Fuzz(func(t *testing.T, content []byte) {
		mem := memWithLog(t, content)
		var end LogEnd
		CopyLog(mem, "/d/log.1", "/d/out", func(c *LogCopy) error {
			end, _ = ScanLog(mem, "/d/log.1", c.Add, c.AddWithSum)
			return nil
		})
		out, err := vfs.ReadFile(mem, "/d/out")
		if err != nil || end.Entries > 0 && !bytes.Equal(out[logHeaderSize:], content[logHeaderSize:end.Offset]) {
			t.Errorf("copy %x, %v", out, err)
		}
	})
}

// purgingFS calls purge just before log.1 is opened.
type purgingFS struct {
	vfs.FS
	purge func()
}

func (p purgingFS) OpenFile(name string, flag int, perm fs.FileMode) (vfs.File, error) {
	if filepath.Base(name) == "log.1" {
		p.purge()
	}
	return p.FS.OpenFile(name, flag, perm)
}

type nowhere struct{ discard }

func (nowhere) Reset()                                 {}
func (nowhere) LoadDone(proto.Zxid, *SnapDigest) error { return nil }
func (nowhere) Replay(*proto.Txn) error                { return nil }

func TestSourceDuringPurge(t *testing.T) {
	open := func() *Source {
		dir, later := t.TempDir(), t.TempDir()
		err := os.CopyFS(dir, os.DirFS("testdata/rolled-standalone/data/version-2"))
		for _, z := range []string{"1f", "2f", "42", "51", "5c"} {
			err = errors.Join(err, os.Rename(dir+"/snapshot."+z, later+"/snapshot."+z))
		}
		src, openErr := OpenSource(purgingFS{vfs.OS, func() {
			if err := errors.Join(os.CopyFS(dir, os.DirFS(later)), os.Remove(dir+"/log.1")); err != nil {
				t.Error(err)
			}
		}}, dir, "")
		if err != nil || openErr != nil {
			t.Fatal(err, openErr)
		}
		return src
	}
	if rec, err := open().Load(nowhere{}, Latest); err != nil || rec.SnapshotZxid != 0x5c || rec.LastZxid != 0x60 {
		t.Errorf("Load: %+v, %v", rec, err)
	}
	checks, err := open().CheckLogs()
	if err != nil || len(checks) != 6 || slices.ContainsFunc(checks, func(c LogCheck) bool { return c.Err != nil }) {
		t.Errorf("CheckLogs: %+v, %v", checks, err)
	}
}
