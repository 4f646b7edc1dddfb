// SPDX-License-Identifier: Apache-2.0

package treefile

import (
	"fmt"
	"iter"
	"maps"
	"time"

	"paddock/internal/data/storage"
	"paddock/internal/data/tree"
	"paddock/internal/sys/procs"
	"paddock/proto"
)

// Size estimates the bytes of a snapshot of v, without compression.
func Size(v tree.View) int64 {
	const znodeBytes = 76 // besides path and data
	return v.DataSize() + znodeBytes*int64(v.Nodes())
}

// Snapshot writes a snapshot of the current tree.
func Snapshot(store *storage.Store, t *tree.Tree) error {
	_, _, err := Write(store, t.Snapshot, nil, nil)
	return err
}

// Write writes a snapshot, and starts again if old files had to be removed to make space. It
// calls pause to yield to the log. It calls covered with the snapshot's last transaction
// before the file gets its name. Both may be nil.
func Write(store *storage.Store, open func() *tree.Snapshot, pause func(time.Duration),
	covered func(proto.Zxid) error) (path string, zxid proto.Zxid, err error) {
	err = store.WithRoom(func() error {
		path, zxid, err = writeOnce(store, open(), pause, covered)
		return err
	})
	return path, zxid, err
}

func writeOnce(store *storage.Store, snap *tree.Snapshot, pause func(time.Duration),
	covered func(proto.Zxid) error) (path string, zxid proto.Zxid, err error) {
	defer snap.Close()
	w, err := store.CreateSnapshot(snap.Zxid)
	if err != nil {
		return "", 0, err
	}
	w.GiveWay(pause)
	if err := WriteTree(w, snap); err != nil {
		w.Abort()
		return "", 0, err
	}
	last, digest := snap.End()
	if covered != nil {
		if err := covered(last); err != nil {
			w.Abort()
			return "", 0, err
		}
	}
	path, _, err = w.Finish(last, &storage.SnapDigest{Zxid: last, Version: proto.DigestVersion, Tree: digest})
	return path, snap.Zxid, err
}

// TreeWriter takes the three parts of a snapshot.
type TreeWriter interface {
	Sessions(n int, timeouts iter.Seq2[int64, int32])
	ACLs(n int, lists iter.Seq2[int64, []proto.ACL])
	Node(path, data []byte, aclKey int64, st *proto.StatPersisted) error
}

// largeTree is the number of znodes above which a snapshot would keep requests waiting for a
// single processor.
const largeTree = 20_000

// WriteTree writes what a snapshot holds.
func WriteTree(w TreeWriter, snap *tree.Snapshot) error {
	if snap.Znodes > largeTree {
		defer procs.Busy()()
	}
	w.Sessions(len(snap.Sessions()), maps.All(snap.Sessions()))
	w.ACLs(len(snap.ACLs()), func(yield func(int64, []proto.ACL) bool) {
		for _, a := range snap.ACLs() {
			if !yield(a.Key, a.List) {
				return
			}
		}
	})
	if err := snap.Nodes(w.Node); err != nil {
		return fmt.Errorf("snapshot of %s: %w", snap.Zxid, err)
	}
	return nil
}
