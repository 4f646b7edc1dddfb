// SPDX-License-Identifier: Apache-2.0

package provenance

import (
	"cmp"
	"slices"

	"paddock/internal/data/change"
	"paddock/internal/data/lineage"
	"paddock/internal/data/storage"
	"paddock/internal/sys/vfs"
	"paddock/proto"
)

// births is a storage.TreeSink that is called with the creation of each znode that a client has made.
// A lasting znode is neither ephemeral nor a container, and has no TTL.
type births func(created lineage.Txn, lasting bool)

func (births) LoadSession(int64, int32)   {}
func (births) LoadACL(int64, []proto.ACL) {}

func (see births) LoadNode(_, _ []byte, _ int64, st *proto.StatPersisted) error {
	if st.Czxid > 0 {
		see(lineage.Txn{Zxid: st.Czxid, Time: st.Ctime}, st.EphemeralOwner == 0)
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
			see(lineage.Txn{Zxid: e.Zxid, Time: t.Time}, c.Owner == 0)
		}
	}
	return nil
}

// Eldest returns the creation of the oldest znode in a snapshot, or else the first one in the logs after it.
// It is zero if clients have made no znode. Earlier files that do not know this znode share none with these.
func Eldest(fsys vfs.FS, snapshot string, logs ...string) (eldest lineage.Txn, err error) {
	see := births(func(t lineage.Txn, _ bool) {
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

// Descent relates the backup in dir to later data with this eldest znode, though no log joins the two. The result is
// Related if the backup knows the znode, Unproven if the backup has no lasting znode to lose, and otherwise Foreign.
func Descent(fsys vfs.FS, dir string, eldest lineage.Txn) (lineage.Relation, error) {
	src, err := storage.OpenSource(fsys, dir, "")
	if err != nil {
		return "", err
	}
	snapshots, err1 := src.Snapshots()
	logs, err2 := src.Logs()
	failure := cmp.Or(err1, err2)
	var known, hasData bool
	see := births(func(t lineage.Txn, lasting bool) {
		known, hasData = known || t == eldest, hasData || lasting
	})
	for i, f := range slices.Concat(snapshots, logs) {
		if i < len(snapshots) {
			_, err = storage.ReadSnapshot(fsys, f.Path, storage.AnyLength, see)
		} else {
			_, err = storage.ScanLog(fsys, f.Path, see.inEntry, nil)
		}
		if known {
			return lineage.Related, nil
		}
		failure = cmp.Or(failure, err) // a later file may still know the znode
	}
	if hasData || failure != nil {
		return lineage.Foreign, failure
	}
	return lineage.Unproven, nil
}
