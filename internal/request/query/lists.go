// SPDX-License-Identifier: Apache-2.0

package query

import (
	"encoding/binary"
	"math"
	"slices"
	"strings"

	"paddock/internal/data/tree"
	"paddock/internal/data/watch"
	"paddock/internal/request/reply"
	"paddock/jute"
	"paddock/proto"
)

// The lists that ClickHouse Keeper adds (docs/protocol/keeper.md#reads).
var (
	FilteredMember = &Member{watch: watch.Child, as: proto.OpGetChildren2, size: listSize, append: (*building).namesStat,
		decode: func(a *Ask, d *jute.Coder) {
			var q proto.FilteredList
			q.Fields(d)
			a.Path, a.Watch, a.Kind = q.Path, q.Watch, q.Kind
		}}
	StatsMember = &Member{watch: watch.Child, size: listSize, append: (*building).namesStats,
		decode: func(a *Ask, d *jute.Coder) { a.Fields(d) }}
	RecursiveMember = &Member{size: recursiveSize, append: (*building).recursive,
		decode: func(a *Ask, d *jute.Coder) {
			var q proto.PathLimit
			q.Fields(d)
			a.Path, a.limit = q.Path, q.Limit
		}}
)

// listSize counts the children that a filter leaves out too, since they take as long.
func listSize(v tree.View, a *Ask) (least, most int64) {
	least, n := v.ChildrenBytes(a.node), int64(v.NumChildren(a.node))
	if a.WithStat {
		least += n * statLen
	}
	if a.WithData {
		return least + 4*n, least + 4*n + v.DataBelow(a.node)
	}
	return least, least
}

func recursiveSize(v tree.View, a *Ask) (least, most int64) {
	if v.NumChildren(a.node) == 0 {
		return 0, 0
	}
	return 0, math.MaxInt32
}

// vector appends a vector with an element for each child that the ask selects. One child that the
// client may not read fails it, since even a filter tells something about that child.
func (b *building) vector(a *Ask, out []byte, element func([]byte, *tree.Child) []byte) ([]byte, proto.Code) {
	start, n, code := len(out), uint32(0), proto.OK
	out = append(out, 0, 0, 0, 0)
	ok := b.m.Children(a.node, func(c *tree.Child) bool {
		if !b.readable(c.ACL) {
			code = proto.ErrNoAuth
		} else if a.Kind == proto.ListAll || (a.Kind == proto.ListEphemeral) == (c.Stat.EphemeralOwner != 0) {
			out, n = element(out, c), n+1
		}
		return code == proto.OK
	})
	if binary.BigEndian.PutUint32(out[start:], n); code != proto.OK {
		return out, code
	}
	return b.still(out, ok)
}

// names appends the names of the selected children. If their data is to follow, it makes room.
func (b *building) names(a *Ask, out []byte) ([]byte, proto.Code) {
	if a.Kind == proto.ListAll && !a.WithStat && !a.WithData {
		return b.still(b.m.AppendChildren(out, a.node))
	}
	data := int64(0)
	out, code := b.vector(a, out, func(out []byte, c *tree.Child) []byte {
		data += int64(len(c.Data))
		return append(binary.BigEndian.AppendUint32(out, uint32(len(c.Name))), c.Name...)
	})
	if code != proto.OK || !a.WithData {
		return out, code
	}
	if b.room -= data; b.room < 0 {
		return out, proto.ErrBadArguments
	}
	b.planned += int(data)
	return slices.Grow(out, max(0, b.planned-len(out))), proto.OK // not while the tree is locked
}

func (b *building) namesStat(a *Ask, out []byte) ([]byte, proto.Code) {
	out, code := b.names(a, out)
	if code != proto.OK {
		return out, code
	}
	return b.stat(a, out)
}

func (b *building) namesStats(a *Ask, out []byte) ([]byte, proto.Code) {
	out, code := b.namesStat(a, out)
	optional := func(asked bool, element func([]byte, *tree.Child) []byte) {
		if asked && code == proto.OK {
			out, code = b.vector(a, out, element)
		} else {
			out = append(out, 0, 0, 0, 0)
		}
	}
	optional(a.WithStat, func(out []byte, c *tree.Child) []byte { return reply.AppendStat(out, c.Stat) })
	optional(a.WithData, func(out []byte, c *tree.Child) []byte { return reply.AppendBuffer(out, c.Data) })
	return out, code
}

// recursive appends the paths below a znode, breadth first, without the subtrees that the client
// may not read.
func (b *building) recursive(a *Ask, out []byte) ([]byte, proto.Code) {
	type parent struct {
		node tree.Ref
		path string
	}
	start, n := len(out), uint32(0)
	out = append(out, 0, 0, 0, 0)
	// The pieces are joined at the end, because a large buffer must not grow while the tree is locked.
	pieces := [][]byte{nil}
	for queue := []parent{{a.node, strings.TrimSuffix(a.Path, "/")}}; len(queue) > 0 && n < a.limit; queue = queue[1:] {
		up := queue[0].path
		ok := b.m.Children(queue[0].node, func(c *tree.Child) bool {
			size := len(up) + 1 + len(c.Name)
			if b.room -= int64(4 + size); b.room < 0 || !b.readable(c.ACL) {
				return b.room >= 0
			}
			if len(pieces[len(pieces)-1]) > reply.Small/2 {
				pieces = append(pieces, make([]byte, 0, reply.Small))
			}
			last := &pieces[len(pieces)-1]
			*last = append(append(append(binary.BigEndian.AppendUint32(*last, uint32(size)), up...), '/'), c.Name...)
			if n++; c.Stat.NumChildren > 0 {
				queue = append(queue, parent{c.Ref, string((*last)[len(*last)-size:])})
			}
			return n < a.limit
		})
		if !ok {
			return b.still(out, false)
		} else if b.room < 0 {
			return out, proto.ErrBadArguments
		}
	}
	binary.BigEndian.PutUint32(out[start:], n)
	return append(out, slices.Concat(pieces...)...), proto.OK
}
