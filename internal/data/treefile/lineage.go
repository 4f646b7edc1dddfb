// SPDX-License-Identifier: Apache-2.0

package treefile

import (
	"fmt"

	"paddock/internal/data/lineage"
	"paddock/internal/data/storage"
	"paddock/internal/data/tree"
	"paddock/proto"
)

// MemberLineage returns the lineage of a member's recovered data, and corrects the note. Call it
// before LoadEpochs, which creates the epoch files whose absence it judges.
func MemberLineage(store *storage.Store, t *tree.Tree, last proto.Zxid) (lineage.Lineage, error) {
	d, err := store.ReadLineage()
	if err != nil {
		return lineage.Lineage{}, err
	}
	l := WithTree(d, t, last).Lineage()
	return l, store.AdoptLineage(d, l)
}

// NoteAlone records where a single server begins on the directory of a member, and reports whether
// it is one. The member stays out of its ensemble only if the single server has written.
func NoteAlone(store *storage.Store, t *tree.Tree, last proto.Zxid) (wasMember bool, err error) {
	d, err := store.ReadLineage()
	if err != nil || d.Current <= 0 && d.Note == nil {
		return false, err
	}
	l := WithTree(d, t, last).Lineage()
	if d.Current <= 0 { // a note that outlived its data must not be taken for the new data's
		if l.Served { // a member's data without its epoch files
			l.AloneFrom = &last
		}
		return false, store.AdoptLineage(d, l)
	}
	if !l.Seed() {
		l.Served = true
	}
	l.AloneFrom = &last
	if err = store.AdoptLineage(d, l); err == nil && !d.Marked {
		err = store.WriteEpoch(storage.CurrentEpoch, d.Current)
	}
	return true, err
}

// WithTree adds to d the facts of the tree t, whose history ends at last.
func WithTree(d lineage.Dir, t *tree.Tree, last proto.Zxid) lineage.Dir {
	v := t.View(0)
	defer v.Close()
	d.Last, d.Digest = last, v.Digest()
	var eldest proto.Stat
	v.Children(v.Find("/"), func(r tree.Ref) {
		if st := v.Stat(r); st.Czxid != 0 && (eldest.Czxid == 0 || st.Czxid < eldest.Czxid) { // 0: /zookeeper
			eldest = st
		}
	})
	if eldest.Czxid != 0 {
		d.Eldest = fmt.Sprintf("%x@%d", int64(eldest.Czxid), eldest.Ctime)
	}
	return d
}
