// SPDX-License-Identifier: Apache-2.0

package provenance

import (
	"cmp"
	"slices"

	"paddock/internal/data/change"
	"paddock/internal/data/storage"
	"paddock/internal/ops/evidence"
	"paddock/internal/sys/vfs"
	"paddock/proto"
)

// births is a storage.TreeSink that is called with the creation of each znode that a client has made.
// A lasting znode is neither ephemeral nor a container, and has no TTL.
type births func(created Txn, lasting bool)

func (births) LoadSession(int64, int32)   {}
func (births) LoadACL(int64, []proto.ACL) {}

func (see births) LoadNode(_, _ []byte, _ int64, st *proto.StatPersisted) error {
	if st.Czxid > 0 {
		see(Txn{Zxid: st.Czxid, Time: st.Ctime}, st.EphemeralOwner == 0)
	}
	return nil
}

func (see births) inEntry(e storage.Entry) error {
	t, err := e.Txn()
	if err != nil {
		return err
	}
	for c := range change.All(&t) {
		if c.Op == change.Create {
			see(Txn{Zxid: e.Zxid, Time: t.Time}, c.Owner == 0)
		}
	}
	return nil
}

// Eldest returns the creation of the oldest znode in a snapshot, or else the first one in the logs after it.
// It is zero if clients have made no znode. Earlier files that do not know this znode share none with these.
func Eldest(fsys vfs.FS, snapshot string, logs ...string) (eldest Txn, err error) {
	see := births(func(t Txn, _ bool) {
		if eldest.Zxid == 0 || t.Zxid < eldest.Zxid {
			eldest = t
		}
	})
	_, err = storage.ReadSnapshot(fsys, snapshot, storage.AnyLength, see)
	for _, path := range slices.Compact(slices.Clone(logs)) {
		if err == nil && eldest.Zxid == 0 {
			_, err = storage.ScanLog(fsys, path, see.inEntry, nil)
		}
	}
	return eldest, err
}

// FindEldest adds to e whether the backup in dir knows the eldest znode of a server, for data that no log joins.
// A backup that cannot be read to its end counts as one with other znodes.
func FindEldest(e *evidence.Evidence, fsys vfs.FS, dir string, eldest Txn) error {
	known, hasData, err := findBirth(fsys, dir, eldest)
	switch {
	case known:
		e.Common = true
	case hasData || err != nil:
		e.Disjoint = NoZnodeInCommon
	default:
		e.Blank = true
	}
	return err
}

// NoZnodeInCommon is the text of evidence.Evidence.Disjoint.
const NoZnodeInCommon = "the server has none of the backup's znodes"

// findBirth reports whether the files in dir know a creation. If not, it reports whether they have a lasting znode.
func findBirth(fsys vfs.FS, dir string, created Txn) (known, hasData bool, err error) {
	src, err := storage.OpenSource(fsys, dir, "")
	if err != nil {
		return false, false, err
	}
	snapshots, err1 := src.Snapshots()
	logs, err2 := src.Logs()
	failure := cmp.Or(err1, err2)
	see := births(func(t Txn, lasting bool) {
		known = known || t == created
		hasData = hasData || lasting
	})
	for i, f := range slices.Concat(snapshots, logs) {
		if i < len(snapshots) {
			_, err = storage.ReadSnapshot(fsys, f.Path, storage.AnyLength, see)
		} else {
			_, err = storage.ScanLog(fsys, f.Path, see.inEntry, nil)
		}
		if known {
			return true, hasData, nil
		}
		failure = cmp.Or(failure, err) // a later file may still know the znode
	}
	return false, hasData, failure
}
