// SPDX-License-Identifier: Apache-2.0

package replica

import (
	"bytes"
	"errors"
	"fmt"
	"hash/maphash"
	"io"
	"maps"
	"os"
	"strings"

	"paddock/internal/data/storage"
	"paddock/internal/data/tree"
	"paddock/proto"
)

// Backup is a snapshot that was checked and waits in the data directory, for a restore.
type Backup struct {
	*Staged              // the caller closes it, or passes it to a Restore
	Zxid      proto.Zxid // the newest that it shows
	ConfigACL []proto.ACL
}

const (
	// maxBackupEpoch leaves an ensemble enough epochs after a restore.
	maxBackupEpoch = 1 << 30
	// memoryReserve must stay free beside a restored tree that is larger than the present one.
	memoryReserve = 32 << 20
)

// ErrNoMemory refuses a backup whose tree the server could not hold.
var ErrNoMemory = errors.New("too little memory is free for the backup's tree")

// ReadBackup checks a snapshot and copies it to a temporary file. It builds no second tree, which
// could get the server killed. free is the memory that the server may still take. /zookeeper/config
// keeps the server's own members, since the snapshot may come from another ensemble.
func (s *Snapshotter) ReadBackup(r io.Reader, free int64) (Backup, error) {
	file, err := s.store.StageUpload()
	if err != nil {
		return Backup{}, err
	}
	u := &upload{file: file, sessions: map[int64]int32{}, acls: map[int64][]proto.ACL{}, seen: map[uint64]uint32{}, seed: maphash.MakeSeed()}
	u.Staged = &Staged{file: file}
	v := s.tree.View(0)
	if config := v.Find(proto.ConfigPath); config != 0 {
		u.config, u.configStat = bytes.Clone(v.Data(config)), v.Persisted(config)
	}
	if u.held = tree.Footprint(v.Nodes(), v.DataSize()); os.Getenv("GOMEMLIMIT") != "off" {
		u.spare = new(max(0, free-memoryReserve))
	}
	v.Close()
	if err := u.read(s.store, r); err != nil {
		file.Abort()
		return Backup{}, err
	}
	return u.Backup, nil
}

// upload passes a snapshot on to a file, and refuses what tree.Loader would refuse.
type upload struct {
	Backup
	file       *storage.SnapshotWriter
	config     []byte
	configStat proto.StatPersisted
	configKey  int64

	sessions map[int64]int32
	acls     map[int64][]proto.ACL

	seed     maphash.Seed
	seen     map[uint64]uint32 // the place in the file of each path, by its hash
	repeated bool              // a path has come twice

	nodes       int
	bytes, held int64  // of paths and data; the memory of the present tree
	spare       *int64 // how much more memory the new tree may take; nil is any
}

func (u *upload) read(store *storage.Store, r io.Reader) error {
	info, err := store.ReadBackup(r, u)
	if bad, ok := errors.AsType[*storage.CorruptError](err); ok {
		bad.Hint = "nothing was changed"
	}
	if !u.fits() { // the reader has taken that for damage
		return fmt.Errorf("%w: the snapshot needs over %d MiB, the current tree uses %d MiB, "+
			"and only %d MiB more memory is available; nothing was changed",
			ErrNoMemory, tree.Footprint(u.nodes, u.bytes)>>20, u.held>>20, *u.spare>>20)
	}
	if err != nil {
		return err
	}
	u.Zxid = info.ContentZxid(u.Zxid)
	switch {
	case u.Zxid.Epoch() > maxBackupEpoch:
		return fmt.Errorf("the backup's zxid %s has an epoch too close to the maximum", u.Zxid)
	case u.nodes == 0:
		return errors.New("the snapshot holds no root")
	}
	list, listed := u.acls[u.configKey]
	switch {
	case !u.has([]byte(proto.ConfigPath)):
		list = tree.ConfigACL
	case !listed && u.configKey == -1:
		list = []proto.ACL{{Perms: proto.PermAll, Scheme: "world", ID: "anyone"}}
	}
	u.ConfigACL = list
	return u.file.Sync()
}

// fits reports whether there is memory for the znodes so far. The present tree is freed first.
func (u *upload) fits() bool {
	return u.spare == nil || tree.Footprint(u.nodes, u.bytes)-u.held <= *u.spare
}

func (u *upload) LoadSession(id int64, timeoutMs int32) { u.sessions[id] = timeoutMs }

func (u *upload) LoadACL(key int64, list []proto.ACL) {
	u.acls[key] = nil
	for _, a := range list { // the strings point into the reader's buffer
		u.acls[key] = append(u.acls[key], proto.ACL{Perms: a.Perms, Scheme: strings.Clone(a.Scheme), ID: strings.Clone(a.ID)})
	}
}

func (u *upload) LoadNode(path, data []byte, aclKey int64, st *proto.StatPersisted) error {
	if u.nodes == 0 {
		u.file.Sessions(len(u.sessions), maps.All(u.sessions))
		u.file.ACLs(len(u.acls), maps.All(u.acls))
	}
	if err := u.place(path); err != nil {
		return err
	}
	if string(path) != proto.ConfigPath {
		u.Zxid = max(u.Zxid, st.Czxid, st.Mzxid, st.Pzxid)
	} else {
		data, st, u.configKey = u.config, &u.configStat, aclKey
	}
	if u.bytes += int64(len(path) + len(data)); !u.fits() {
		return ErrNoMemory
	}
	return u.file.Node(path, data, aclKey, st)
}

// place records a path, whose parent must be in the tree so far.
func (u *upload) place(path []byte) error {
	switch {
	case len(path) == 0 && u.nodes > 0:
		return errors.New("the root appears twice")
	case len(path) == 0:
	case path[0] != '/' || path[len(path)-1] == '/':
		return fmt.Errorf("path %q does not begin with a slash, or ends with one", path)
	case !u.has(parentOf(path)):
		return fmt.Errorf("znode %q comes before its parent", path)
	}
	hash := maphash.Bytes(u.seed, path)
	u.repeated = u.repeated || u.seen[hash] != 0
	u.nodes++
	u.seen[hash] = uint32(u.nodes)
	return nil
}

// has reports whether a path is in the tree so far. In a fuzzy snapshot a znode can come twice,
// and the second time removes all that was below it.
func (u *upload) has(path []byte) bool {
	at := u.seen[maphash.Bytes(u.seed, path)]
	for u.repeated && at != 0 && len(path) > 0 {
		path = parentOf(path)
		above := u.seen[maphash.Bytes(u.seed, path)]
		if above > at {
			return false
		}
		at = above
	}
	return at != 0
}

func parentOf(path []byte) []byte { return path[:bytes.LastIndexByte(path, '/')] }
