// SPDX-License-Identifier: Apache-2.0

package undo

import (
	"hash/maphash"
	"path"
	"slices"

	"paddock/internal/data/change"
	"paddock/internal/data/tree"
	"paddock/internal/ops/history/past"
	"paddock/proto"
)

// copies finds the moves that no session shows, as after cp and deleteall. A selected create is a copy if another
// persistent znode then has its content. If a client deletes that original, the copy may be the only one.
type copies struct {
	seed      maphash.Seed
	originals map[uint64]original           // by the hash of the path, since they are the whole tree
	made      map[content]int               // the number of selected creates
	deleters  map[content][]proto.SessionID // of originals
	move      move                          // has all those deletions
}

// A content is the hash of a value. An empty znode has only its name to tell it from others.
type content uint64

type original struct {
	content    content
	madeBefore int // copies.made when it got its content
}

func newCopies(root string) *copies {
	return &copies{seed: maphash.MakeSeed(), originals: map[uint64]original{}, made: map[content]int{},
		deleters: map[content][]proto.SessionID{}, move: move{root: root}}
}

func (cs *copies) contentOf(at string, data []byte) content {
	if len(data) == 0 {
		return ^content(maphash.String(cs.seed, path.Base(at)))
	}
	return content(maphash.Bytes(cs.seed, data))
}

// load takes the originals at and below ref.
func (cs *copies) load(v tree.View, ref tree.Ref) {
	if at := v.Path(ref); !proto.IsEphemeral(v.Persisted(ref).EphemeralOwner) {
		cs.originals[maphash.String(cs.seed, at)] = original{content: cs.contentOf(at, v.Data(ref))}
	}
	v.Children(ref, func(child tree.Ref) { cs.load(v, child) })
}

// noteCopy takes a selected create, or the first value of its znode.
func (cs *copies) noteCopy(c past.Change, r *record) {
	r.content = cs.contentOf(c.Path, c.Data)
	cs.made[r.content]++
}

// noteOriginal takes a change of any other znode. A deletion is no move if it is harmless.
func (cs *copies) noteOriginal(c past.Change, harmless bool) {
	key := maphash.String(cs.seed, c.Path)
	was, known := cs.originals[key]
	isCopied := known && cs.made[was.content] > was.madeBefore
	switch {
	case c.Op == change.Create && !proto.IsEphemeral(c.Owner), c.Op == change.SetData && known && !isCopied:
		now := cs.contentOf(c.Path, c.Data)
		cs.originals[key] = original{now, cs.made[now]}
	case c.Op == change.Create, c.Op == change.Delete:
		delete(cs.originals, key)
	}
	if c.Op != change.Delete || !isCopied || harmless {
		return
	}
	cs.move = cs.move.with(move{c.Path, c.Zxid})
	if id := proto.SessionID(c.Session); !slices.Contains(cs.deleters[was.content], id) {
		cs.deleters[was.content] = append(cs.deleters[was.content], id)
	}
}
