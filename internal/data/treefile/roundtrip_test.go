// SPDX-License-Identifier: Apache-2.0

package treefile

import (
	"bufio"
	"bytes"
	"math"
	"slices"
	"testing"

	"paddock/internal/data/storage"
	"paddock/internal/data/tree"
	"paddock/internal/test/testutil"
	"paddock/proto"
)

// A znode passes through a tree, a snapshot and a second tree.
func TestZnodeRoundTrip(t *testing.T) {
	type znode struct {
		Data []byte
		ACL  []proto.ACL
		Stat proto.StatPersisted
	}
	testutil.RoundTrip(t, func(want *znode) (got znode) {
		before, after := tree.New(), tree.New()
		defer before.Close()
		defer after.Close()
		l := before.Load()
		l.Reset()
		l.LoadACL(1, want.ACL)
		must(t, l.LoadNode(nil, nil, 1, &proto.StatPersisted{}))
		must(t, l.LoadNode([]byte("/a"), want.Data, 1, &want.Stat))
		must(t, l.LoadDone(math.MaxInt64))
		l.Close()

		var file bytes.Buffer
		w, snap := storage.NewStreamWriter(&file), before.Snapshot()
		must(t, WriteTree(w, snap))
		snap.Close()
		must(t, w.Finish())
		l = after.Load()
		l.Reset()
		_, err := storage.ReadStream(bufio.NewReader(&file), 1<<20, l)
		must(t, err)
		must(t, l.LoadDone(math.MaxInt64))
		l.Close()

		snap = after.Snapshot()
		defer snap.Close()
		must(t, snap.Nodes(func(path, data []byte, aclKey int64, st *proto.StatPersisted) error {
			if string(path) == "/a" {
				i := slices.IndexFunc(snap.ACLs(), func(a tree.SnapshotACL) bool { return a.Key == aclKey })
				got = znode{bytes.Clone(data), snap.ACLs()[i].List, *st}
			}
			return nil
		}))
		return got
	})
}
