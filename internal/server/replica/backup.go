// SPDX-License-Identifier: Apache-2.0

package replica

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"time"

	"paddock/internal/data/storage"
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

// Backup is a snapshot that was read and checked, for a restore.
type Backup struct {
	Tree *tree.Tree // the caller closes it
	Zxid proto.Zxid // the newest that it shows
}

// maxBackupEpoch leaves an ensemble enough epochs after a restore.
const maxBackupEpoch = 1 << 30

// ReadBackup loads a snapshot beside the server's tree. /zookeeper/config keeps the server's
// own members, since the snapshot may come from another ensemble.
func (k *Keeper) ReadBackup(r io.Reader) (Backup, error) {
	var s backupSink
	v := k.tree.View(0)
	if config := v.Find(proto.ConfigPath); config != 0 {
		s.config, s.configStat = bytes.Clone(v.Data(config)), v.Persisted(config)
	}
	v.Close()
	t := tree.New()
	s.Loader = t.Load()
	if err := s.read(k.store, r); err != nil {
		s.Writer.Close()
		t.Close()
		return Backup{}, err
	}
	s.Close()
	if s.Dangled > 0 {
		k.opt.Logger.Warn("znodes had no access control list in the snapshot", "znodes", s.Dangled)
	}
	return Backup{t, s.zxid}, nil
}

type backupSink struct {
	*tree.Loader
	config     []byte
	configStat proto.StatPersisted
	zxid       proto.Zxid // the newest so far
}

func (s *backupSink) read(store *storage.Store, r io.Reader) error {
	info, err := store.ReadBackup(r, s)
	if bad, ok := errors.AsType[*storage.CorruptError](err); ok {
		bad.Hint = "nothing was changed"
	}
	if err != nil {
		return err
	}
	if s.zxid = max(s.zxid, info.LastZxid); info.Digest != nil {
		s.zxid = max(s.zxid, info.Digest.Zxid)
	}
	if s.zxid.Epoch() > maxBackupEpoch {
		return fmt.Errorf("the backup's zxid %s leaves too few epochs", s.zxid)
	}
	return s.LoadDone(s.zxid)
}

func (s *backupSink) LoadNode(path, data []byte, aclKey int64, st *proto.StatPersisted) error {
	if string(path) == proto.ConfigPath {
		return s.Loader.LoadNode(path, s.config, aclKey, &s.configStat)
	}
	s.zxid = max(s.zxid, st.Czxid, st.Mzxid, st.Pzxid)
	return s.Loader.LoadNode(path, data, aclKey, st)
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
	return &Staged{file, digest}, nil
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
