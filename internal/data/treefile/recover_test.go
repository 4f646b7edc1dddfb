// SPDX-License-Identifier: Apache-2.0

package treefile

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"paddock/internal/data/storage"
	"paddock/internal/data/tree"
	"paddock/internal/sys/vfs"
	"paddock/proto"
)

// TestNothingToSayOfApachesFiles: a server that takes over what Apache's wrote finds
// no fault with it. A snapshot of a server that had done nothing yet has no digest,
// but the place for one.
func TestNothingToSayOfApachesFiles(t *testing.T) {
	found, _ := filepath.Glob("../storage/testdata/*/data")
	members, _ := filepath.Glob("../storage/testdata/ensemble-5/*/data")
	found = append(found, members...)
	if len(found) < 10 {
		t.Fatalf("only %q", found)
	}
	for _, from := range found {
		t.Run(filepath.Base(filepath.Dir(from)), func(t *testing.T) {
			dir := t.TempDir()
			if err := os.CopyFS(dir, os.DirFS(from)); err != nil {
				t.Fatal(err)
			}
			store, err := storage.Open(storage.Options{DataDir: dir})
			if err != nil {
				t.Fatal(err)
			}
			defer store.Log().Close()
			var said strings.Builder
			tr := tree.New()
			defer tr.Close()
			if _, err := Recover(store, tr, slog.New(slog.NewTextHandler(&said, nil))); err != nil {
				t.Fatal(err)
			}
			if strings.Contains(said.String(), "differs") {
				t.Error(said.String())
			}
		})
	}
}

// TestLogBehindItsSnapshot: a snapshot was written while transactions went on, and then
// the log lost the last of them. The server goes on behind what the snapshot shows, and
// the next start finds what was written then.
func TestLogBehindItsSnapshot(t *testing.T) {
	m, log := vfs.NewMem(), slog.New(slog.DiscardHandler)
	start := func(do func(*storage.Store, *tree.Tree, storage.Recovered)) {
		store, err := storage.Open(storage.Options{DataDir: "/d", FS: m, AutocreateDir: true, AutocreateDB: true, WriteDigest: true})
		if err != nil {
			t.Fatal(err)
		}
		defer store.Close()
		tr := tree.New()
		defer tr.Close()
		rec, err := RecoverAlone(store, tr, log)
		if err != nil {
			t.Fatal(err)
		}
		do(store, tr, rec)
	}
	write := func(store *storage.Store, from, to proto.Zxid) {
		var b storage.Batch
		for z := from; z <= to; z++ {
			b.Add(&proto.Txn{Zxid: z, Type: proto.OpError, Body: &proto.ErrorTxn{}})
		}
		if err := errors.Join(store.Log().Append(&b), store.Log().Sync()); err != nil {
			t.Fatal(err)
		}
	}
	start(func(store *storage.Store, tr *tree.Tree, _ storage.Recovered) {
		write(store, 1, 6)
		snap := tr.Snapshot()
		defer snap.Close()
		w, err := store.CreateSnapshot(5)
		if err != nil {
			t.Fatal(err)
		}
		_, digest := snap.End()
		err = WriteTree(w, snap)
		if _, _, e := w.Finish(8, &storage.SnapDigest{Zxid: 8, Version: proto.DigestVersion, Tree: digest}); errors.Join(err, e) != nil {
			t.Fatal(err, e)
		}
	})
	start(func(store *storage.Store, tr *tree.Tree, rec storage.Recovered) {
		v := tr.View(0)
		defer v.Close()
		if v.Zxid() != 8 || rec.LastZxid != 6 {
			t.Errorf("the tree is at %s, %+v", v.Zxid(), rec)
		}
		write(store, 9, 10)
	})
	start(func(_ *storage.Store, _ *tree.Tree, rec storage.Recovered) {
		if rec.LastZxid != 10 {
			t.Errorf("%+v", rec)
		}
	})
}

// TestTreeAheadOfItsZxid: a leader goes on while it sends its tree, so the snapshot of it
// has more than the transaction that it is named after. Nothing is wrong with that.
func TestTreeAheadOfItsZxid(t *testing.T) {
	var said strings.Builder
	log := slog.New(slog.NewTextHandler(&said, nil))
	store, err := storage.Open(storage.Options{DataDir: "/d", FS: vfs.NewMem(), AutocreateDir: true, AutocreateDB: true, WriteDigest: true})
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()
	tr := tree.New()
	defer tr.Close()
	if _, err := Recover(store, tr, log); err != nil {
		t.Fatal(err)
	}
	var b storage.Batch
	for z := range proto.Zxid(4) {
		x := &proto.Txn{Zxid: z + 1, Type: proto.OpCreate, Body: &proto.CreateTxn{Path: "/" + string(rune('a'+z)), ParentCversion: int32(z + 1)}}
		w := tr.Write(nil)
		w.Apply(x)
		x.Digest = proto.TxnDigest{Version: proto.DigestVersion, Tree: w.View().Digest()}
		w.Close()
		b.Add(x)
	}
	snap := tr.Snapshot()
	defer snap.Close()
	w, err := store.CreateSnapshot(1)
	if err != nil {
		t.Fatal(err)
	}
	_, digest := snap.End()
	err = WriteTree(w, snap)
	_, _, e := w.Finish(1, &storage.SnapDigest{Zxid: 1, Version: proto.DigestVersion, Tree: digest})
	if err := errors.Join(err, e, store.Log().AppendSync(&b)); err != nil {
		t.Fatal(err)
	}
	again := tree.New()
	defer again.Close()
	if rec, err := Recover(store, again, log); err != nil || rec.LastZxid != 4 || said.Len() > 0 {
		t.Errorf("%+v, %v: %s", rec, err, said.String())
	}
}

func TestMismatchNamesTheEncoding(t *testing.T) {
	dir := t.TempDir()
	if err := os.CopyFS(dir+"/version-2", os.DirFS("testdata/ascii-locale")); err != nil {
		t.Fatal(err)
	}
	store, err := storage.Open(storage.Options{DataDir: dir})
	if err != nil {
		t.Fatal(err)
	}
	defer store.Log().Close()
	tr := tree.New()
	defer tr.Close()
	var log strings.Builder
	_, err = Recover(store, tr, slog.New(slog.NewTextHandler(&log, nil)))
	if err != nil || !strings.Contains(log.String(), "non-ASCII paths such as /对账") {
		t.Errorf("error %v, log:\n%s", err, &log)
	}
}
