// SPDX-License-Identifier: Apache-2.0

package treefile

import (
	"paddock/internal/data/lineage"
	"paddock/internal/data/tree"
	"paddock/proto"
)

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
	d.Eldest = lineage.Txn{Zxid: eldest.Czxid, Time: eldest.Ctime}
	return d
}
