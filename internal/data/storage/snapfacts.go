// SPDX-License-Identifier: Apache-2.0

package storage

import (
	"errors"

	"paddock/internal/sys/vfs"
	"paddock/proto"
)

// SnapshotFacts are what reading a snapshot yields without building its tree.
type SnapshotFacts struct {
	SnapshotInfo
	Size    int64
	Shows   proto.Zxid // the last transaction in it
	Changed proto.Zxid // the last one in the stat of a znode
	Sum     int64      // of the znodes' stats, whatever their order
}

// CheckSnapshot reads a snapshot file to its end.
func CheckSnapshot(fsys vfs.FS, f File) (SnapshotFacts, error) {
	facts := SnapshotFacts{Shows: f.Zxid}
	before, err := fsys.Stat(f.Path)
	if err != nil {
		return facts, err
	}
	if facts.SnapshotInfo, err = ReadSnapshot(fsys, f.Path, AnyLength, &facts); err != nil {
		return facts, err
	}
	if facts.Size, facts.Shows = before.Size, max(facts.Shows, facts.Changed, facts.LastZxid); facts.Digest != nil {
		facts.Shows = max(facts.Shows, facts.Digest.Zxid)
	}
	after, err := fsys.Stat(f.Path)
	if err == nil && after.Size != before.Size { // Apache's server writes a snapshot under its final name
		err = errors.New(f.Path + " is being written")
	}
	return facts, err
}

func (*SnapshotFacts) LoadSession(int64, int32)   {}
func (*SnapshotFacts) LoadACL(int64, []proto.ACL) {}

func (f *SnapshotFacts) LoadNode(path, _ []byte, _ int64, st *proto.StatPersisted) error {
	if string(path) != proto.ConfigPath { // it changes without a transaction
		f.Changed = max(f.Changed, st.Mzxid, st.Pzxid)
		f.Sum += st.Ctime*int64(st.Czxid) + st.Mtime*int64(st.Mzxid) + int64(st.Pzxid)
	}
	return nil
}
