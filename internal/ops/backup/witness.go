// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"cmp"
	"slices"

	"paddock/internal/data/change"
	"paddock/internal/data/storage"
	"paddock/internal/sys/vfs"
	"paddock/proto"
)

// A birth names the transaction that created a znode. Other histories have its zxid too, but at another time.
type birth struct {
	zxid proto.Zxid
	time int64
}

// births is a storage.TreeSink that is called for the znodes that clients have created.
// A lasting one is neither ephemeral nor a container, and has no TTL.
type births func(b birth, lasting bool)

func (births) LoadSession(int64, int32)   {}
func (births) LoadACL(int64, []proto.ACL) {}

func (see births) LoadNode(_, _ []byte, _ int64, st *proto.StatPersisted) error {
	if st.Czxid > 0 {
		see(birth{st.Czxid, st.Ctime}, st.EphemeralOwner == 0)
	}
	return nil
}

// checkAcrossGap makes sure that the server's snapshot at path has the backup's history, though no log joins them.
// The witness is the snapshot's oldest znode: if the backup does not know that one, they share none.
func (r *run) checkAcrossGap(path string, have end) error {
	var oldest birth
	_, err := storage.ReadSnapshot(r.pace, path, storage.AnyLength, births(func(b birth, _ bool) {
		if oldest.zxid == 0 || b.zxid < oldest.zxid {
			oldest = b
		}
	}))
	if err != nil {
		return err
	}
	files, err := have.open()
	if err != nil {
		return err
	}
	r.Progress.Start("comparing with the backup", 0, "bytes")
	var known, hasData bool
	err = readBirths(vfs.Counted(r.ctx, cmp.Or(files.Disk, vfs.OS), r.pacer()), files.DataDir, &known, func(b birth, lasting bool) {
		known, hasData = known || b == oldest, hasData || lasting
	})
	if err == nil && hasData && !known {
		err = otherHistory("no log leads on from %s, and the server has none of the backup's znodes", have.zxid)
	}
	return err
}

// readBirths reads the snapshots and then the logs in dir, and ends after the file that makes *enough true.
func readBirths(fsys vfs.FS, dir string, enough *bool, see births) error {
	src, err := storage.OpenSource(fsys, dir, "")
	if err != nil {
		return err
	}
	snapshots, err1 := src.Snapshots()
	logs, err2 := src.Logs()
	err = cmp.Or(err1, err2)
	for i, f := range slices.Concat(snapshots, logs) {
		switch {
		case err != nil || *enough:
			return err
		case i < len(snapshots):
			_, err = storage.ReadSnapshot(fsys, f.Path, storage.AnyLength, see)
		default:
			_, err = storage.ScanLog(fsys, f.Path, see.inEntry, nil)
		}
	}
	return err
}

func (see births) inEntry(e storage.Entry) error {
	t, err := e.Txn()
	if err != nil {
		return err
	}
	for c := range change.All(&t) {
		if c.Op == change.Create {
			see(birth{e.Zxid, t.Time}, c.Owner == 0)
		}
	}
	return nil
}
