// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"encoding/binary"
	"fmt"
	"hash/adler32"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
	"time"

	"paddock/internal/data/storage"
	"paddock/internal/data/tree"
	"paddock/internal/data/treefile"
	"paddock/internal/ops/history/past"
	"paddock/internal/sys/vfs"
	"paddock/proto"
)

// A layout describes a server's files after many elections, one an hour.
type layout struct {
	epochs, writesPerEpoch int
	epochsPerLog           int
	snapshots              bool // one after each log
}

func timeOfEpoch(epoch int) time.Time { return time.Unix(int64(epoch)*3600, 0) }

// write returns a new data directory. Each epoch creates a znode and then rewrites it.
func (l layout) write(t testing.TB) string {
	dir := t.TempDir()
	store, err := storage.Open(storage.Options{DataDir: dir, AutocreateDir: true})
	must(t, err)
	defer store.Close()
	state := tree.NewOnHeap()
	snapshot := func(z proto.Zxid) {
		file, err := store.CreateSnapshot(z)
		must(t, err)
		snap := state.ExactSnapshot()
		defer snap.Close()
		must(t, treefile.WriteTree(file, snap))
		_, _, err = file.Finish(z, nil)
		must(t, err)
	}
	snapshot(0)
	for first := 1; first <= l.epochs; first += l.epochsPerLog {
		last := first + l.epochsPerLog - 1
		log := append([]byte("ZKLG\x00\x00\x00\x02"), make([]byte, 8)...)
		for epoch := first; epoch <= last; epoch++ {
			log = l.appendEpoch(log, state, epoch)
		}
		path := filepath.Join(store.LogDir(), fmt.Sprintf("log.%x00000001", first))
		must(t, os.WriteFile(path, log, private))
		must(t, os.Chtimes(path, time.Time{}, timeOfEpoch(last)))
		if l.snapshots {
			snapshot(proto.Zxid(last)<<32 | proto.Zxid(l.writesPerEpoch))
		}
	}
	return dir
}

func (l layout) appendEpoch(log []byte, state *tree.Tree, epoch int) []byte {
	w := state.Write(nil)
	defer w.Close()
	path := fmt.Sprint("/", epoch)
	for i := range l.writesPerEpoch {
		txn := &proto.Txn{Zxid: proto.Zxid(epoch)<<32 | proto.Zxid(i+1), Time: timeOfEpoch(epoch).UnixMilli(),
			Type: proto.OpSetData, Body: &proto.SetDataTxn{Path: path, Data: make([]byte, 200), Version: int32(i)}}
		if i == 0 {
			txn.Type, txn.Body = proto.OpCreate, &proto.CreateTxn{Path: path, ACL: open, ParentCversion: int32(epoch)}
		}
		w.Apply(txn)
		txn.Digest = proto.TxnDigest{Version: proto.DigestVersion, Tree: w.View().Digest()}
		payload := txn.Append(nil)
		log = binary.BigEndian.AppendUint64(log, uint64(adler32.Checksum(payload)))
		log = binary.BigEndian.AppendUint32(log, uint32(len(payload)))
		log = append(append(log, payload...), 'B')
	}
	return log
}

// A meteredFS counts the work of one goroutine.
type meteredFS struct {
	vfs.FS
	bytes, listed, opened int
	open, mostOpen        int
}

func newMeteredFS(t *testing.T) *meteredFS {
	m := new(meteredFS)
	m.FS = vfs.Counted(t.Context(), vfs.OS, func(n int64) { m.bytes += int(n) })
	return m
}

func (m *meteredFS) ReadDir(dir string) ([]vfs.Info, error) {
	list, err := m.FS.ReadDir(dir)
	m.listed += len(list)
	return list, err
}

func (m *meteredFS) OpenFile(name string, flag int, perm fs.FileMode) (vfs.File, error) {
	f, err := m.FS.OpenFile(name, flag, perm)
	if err != nil {
		return nil, err
	}
	m.opened++
	m.open++
	m.mostOpen = max(m.mostOpen, m.open)
	return meteredFile{f, m}, nil
}

type meteredFile struct {
	vfs.File
	fs *meteredFS
}

func (f meteredFile) Close() error {
	f.fs.open--
	return f.File.Close()
}

func wantChanges(t *testing.T, files *past.Files, since past.Moment, want int) {
	t.Helper()
	got := 0
	must(t, files.Changes(t.Context(), past.Query{Since: since},
		func(past.Change) error { got++; return nil },
		func(g past.Gap) error { return fmt.Errorf("a gap: %v", g) }))
	if got != want {
		t.Errorf("got %d changes, want %d", got, want)
	}
}

func TestVerifyAndHistoryDoLinearWork(t *testing.T) {
	for name, l := range map[string]layout{
		"a log per epoch":      {epochsPerLog: 1},
		"logs span epochs":     {epochsPerLog: 3},
		"a snapshot per epoch": {epochsPerLog: 1, snapshots: true},
	} {
		t.Run(name, func(t *testing.T) {
			measure := func(epochs int) *meteredFS {
				l.epochs, l.writesPerEpoch = epochs, 40
				dir, disk := l.write(t), newMeteredFS(t)
				wantChanges(t, &past.Files{DataDir: dir, Disk: disk}, past.Moment{}, epochs*l.writesPerEpoch)
				_, _, err := (&past.Files{DataDir: dir, Disk: disk}).Verify(t.Context())
				must(t, err)
				return disk
			}
			few, many := measure(15), measure(60)
			if many.bytes > 5*few.bytes || many.opened > 5*few.opened || many.listed > 5*few.listed {
				t.Errorf("four times the epochs take over five times the work: %+v, then %+v", few, many)
			}
		})
	}
}

func TestRecentHistoryOpensNoOldFiles(t *testing.T) {
	opened := func(epochs int) int {
		disk := newMeteredFS(t)
		dir := layout{epochs: epochs, writesPerEpoch: 2, epochsPerLog: 1, snapshots: true}.write(t)
		files, recently := &past.Files{DataDir: dir, Disk: disk}, past.AtTime(timeOfEpoch(epochs-1))
		wantChanges(t, files, recently, 4)
		_, _, err := files.Znode(t.Context(), recently, "/1")
		must(t, err)
		return disk.opened
	}
	if few, many := opened(10), opened(50); many != few {
		t.Errorf("opened %d files with 10 epochs, and %d with 50", few, many)
	}
}

func TestBackupLimitsOpenFiles(t *testing.T) {
	opt := ofDir(layout{epochs: 200, writesPerEpoch: 1, epochsPerLog: 1}.write(t))
	disk, dir := newMeteredFS(t), t.TempDir()
	opt.FS, opt.Uncommitted = disk, true
	backUp(t, opt, dir)
	wantState(t, dir, opt.DataDir, storage.Latest)
	if disk.mostOpen > 140 || disk.open != 0 {
		t.Errorf("%d files were open at once, and %d still are", disk.mostOpen, disk.open)
	}
}

// BenchmarkManyEpochs compares verify with restore on a backup of 33 MB with 500 epochs.
// With -cpu 1 on an idle machine, its times are close to CPU time.
func BenchmarkManyEpochs(b *testing.B) {
	for _, perLog := range []int{1, 50} {
		opt := ofDir(layout{epochs: 500, writesPerEpoch: 240, epochsPerLog: perLog}.write(b))
		opt.Uncommitted, opt.Fast = true, true
		dir := b.TempDir()
		_, err := ToDir(b.Context(), opt, dir)
		must(b, err)
		b.Run(fmt.Sprintf("epochsPerLog=%d/verify", perLog), func(b *testing.B) {
			for b.Loop() {
				_, _, err := (&past.Files{DataDir: dir}).Verify(b.Context())
				must(b, err)
			}
		})
		b.Run(fmt.Sprintf("epochsPerLog=%d/restore", perLog), func(b *testing.B) {
			for b.Loop() {
				_, err := RestoreDir(b.Context(), &past.Files{DataDir: dir}, past.Moment{}, b.TempDir(), "", RestoreOptions{})
				must(b, err)
			}
		})
	}
}
