// SPDX-License-Identifier: Apache-2.0

package replica

import (
	"time"

	"paddock/internal/data/tree"
	"paddock/internal/data/treefile"
	"paddock/internal/request/pipeline"
	"paddock/internal/sys/vfs"
	"paddock/proto"
)

// Backup writes an exact snapshot, which needs no log, and opens its file. It also returns the ACLs in it.
func (k *Keeper) Backup() (_ vfs.File, _ proto.Zxid, acls []tree.SnapshotACL, _ error) {
	defer k.Hold()()
	path, zxid, err := k.take(func() *tree.Snapshot {
		snap := k.tree.ExactSnapshot()
		acls = snap.ACLs()
		return snap
	}, k.coveredSoon)
	if err != nil {
		return nil, 0, nil, err
	}
	f, err := k.store.OpenSnapshot(path)
	return f, zxid, acls, err
}

// coveredSoon is like covered, but its wait ends: an observer may keep no log.
func (k *Keeper) coveredSoon(z proto.Zxid) error {
	const patience = 5 * time.Second
	for began := time.Now(); z != k.written && k.store.Log().Durable() < z; time.Sleep(time.Millisecond) {
		if time.Since(began) > patience {
			return errAhead
		}
	}
	return nil
}

// Stage writes t to a temporary file. The caller must call Close.
func (k *Keeper) Stage(t *tree.Tree) (*Staged, error) {
	file, err := k.store.StageSnapshot()
	if err != nil {
		return nil, err
	}
	snap := t.ExactSnapshot()
	defer snap.Close()
	if err = treefile.WriteTree(file, snap); err == nil {
		err = file.Sync()
	}
	if err != nil {
		file.Abort()
		return nil, err
	}
	_, digest := snap.End()
	return &Staged{file, &digest}, nil
}

func (k *Keeper) forgetLost() {
	if k.lost != nil && k.lost.tree != nil {
		k.lost.tree.Close()
	}
	k.lost = nil
}

// Reload replaces the tree by what is on disk. The log's goroutine calls it while pipe is paused.
func (k *Keeper) Reload(pipe *pipeline.Pipeline) error {
	defer k.LockForReplace()()
	k.forgetLost()
	err := pipe.Restore(func(l *tree.Loader) error {
		_, err := treefile.Load(k.store, l, k.opt.Logger)
		return err
	}, false)
	k.foreign = err != nil
	return err
}
