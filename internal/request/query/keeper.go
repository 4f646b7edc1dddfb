// SPDX-License-Identifier: Apache-2.0

package query

import (
	"bytes"
	"cmp"
	"math"

	"paddock/internal/data/tree"
	"paddock/internal/data/watch"
	"paddock/internal/observe/meter"
	"paddock/internal/request/reply"
	"paddock/internal/security/acl"
	"paddock/jute"
	"paddock/proto"
)

// This file has ClickHouse Keeper's form of multiRead (docs/protocol/keeper.md#multiread).

// A Member says how an operation is answered within that multiRead.
type Member struct {
	decode func(*Ask, *jute.Coder)
	// size returns bounds of the bytes that append looks at. The tree has no sums for exact ones.
	size   func(v tree.View, a *Ask) (least, most int64)
	append func(b *building, a *Ask, out []byte) ([]byte, proto.Code)

	watch   watch.Kind
	missing bool         // it also watches a znode that does not exist
	as      proto.OpCode // the type of its result, if that is not its own
}

// The members that Apache's server has as operations.
var (
	ExistsMember = &Member{decode: decodePathWatch, watch: watch.Data, missing: true,
		size:   func(tree.View, *Ask) (_, _ int64) { return 0, 0 },
		append: (*building).stat}
	DataMember = &Member{decode: decodePathWatch, watch: watch.Data,
		size: func(v tree.View, a *Ask) (_, _ int64) { return int64(v.DataLen(a.node)), int64(v.DataLen(a.node)) },
		append: func(b *building, a *Ask, out []byte) ([]byte, proto.Code) {
			return b.still(appendNode(out, b.m, a.node))
		}}
	ChildrenMember  = &Member{decode: decodePathWatch, watch: watch.Child, size: listSize, append: (*building).names}
	Children2Member = &Member{decode: decodePathWatch, watch: watch.Child, size: listSize, append: (*building).namesStat}
)

// An Ask is a decoded member.
type Ask struct {
	proto.ListWithStats // the fields that its operation has
	limit               uint32

	op     proto.OpCode
	member *Member
	node   tree.Ref // 0 if the znode does not exist
	acl    []proto.ACL
}

// Decode reads the record of the operation op.
func (m *Member) Decode(op proto.OpCode, d *jute.Coder, a *Ask) {
	*a = Ask{op: cmp.Or(m.as, op), member: m}
	m.decode(a, d)
}

func decodePathWatch(a *Ask, d *jute.Coder) {
	var q proto.PathWatch
	q.Fields(d)
	a.Path, a.Watch = q.Path, q.Watch
}

// Alone answers the member outside a multiRead.
func (m *Member) Alone(r *Read, out []byte) ([]byte, proto.Code) {
	asks := make([]Ask, 1)
	r.Body = bytes.Clone(r.Body) // Build uses the path
	if m.Decode(0, r.Decoder(), &asks[0]); r.dec.Err() != nil {
		return out, proto.ErrMarshalling
	}
	return out, r.later(asks, func(b *building, out []byte) ([]byte, proto.Code) { return b.answer(&asks[0], out) })
}

// KeeperMulti answers a multiRead. A member that fails has its own type and no record.
func KeeperMulti(r *Read, out []byte) ([]byte, proto.Code) {
	asks := *r.Asks
	return out, r.later(asks, func(b *building, out []byte) ([]byte, proto.Code) {
		for i := range asks {
			a, start, code := &asks[i], len(out), proto.OK
			if out, code = b.answer(a, reply.AppendMultiHeader(out, proto.MultiHeader{Type: a.op})); b.ended || b.room < 0 {
				return out, code
			} else if code != proto.OK {
				out = reply.AppendMultiHeader(out[:start], proto.MultiHeader{Type: a.op, Err: code})
			}
		}
		return reply.AppendMultiHeader(out, proto.MultiEnd), proto.OK
	})
}

// later does the part of the asks that needs the view, and leaves the rest to build. A reply with
// an error has no record, since ClickHouse ends its session on bytes that it does not expect.
func (r *Read) later(asks []Ask, build func(*building, []byte) ([]byte, proto.Code)) proto.Code {
	v, limit := r.View, cmp.Or(r.MaxMulti, math.MaxInt32)
	least := int64(len(asks)) * statBytes
	most := least
	for i := range asks {
		if i%tree.WarmMost == 0 {
			warm(v, asks[i:min(i+tree.WarmMost, len(asks))])
		}
		a := &asks[i]
		if jute.IsNull(a.Path) {
			return proto.ErrMarshalling
		}
		if a.node = v.Find(a.Path); a.node != 0 {
			l, m := a.member.size(v, a)
			least, most, a.acl = least+l, most+m, v.ACL(a.node)
		}
	}
	switch {
	case least > limit:
		return proto.ErrBadArguments
	case !r.fits(min(most, limit)):
		return ErrMemory
	}
	for i := range asks { // a list that then fails for one of its children keeps its watch
		if a := &asks[i]; a.Watch && (a.node != 0 && r.ACL.Allowed(a.acl, proto.PermRead, r.IDs) || a.node == 0 && a.member.missing) {
			r.Watches.Add(a.Path, r.Watcher, a.member.watch)
		}
	}
	b := &building{Server: r.Server, ids: r.IDs, room: limit - least}
	r.Size, r.Build = least, func(m *tree.Moment, out []byte) ([]byte, proto.Code, bool) {
		defer b.traffic.Flush()
		b.m, b.planned = m, cap(out)
		record, code := build(b, out)
		if code != proto.OK {
			record = out
		}
		if cap(record) > 2*len(record)+statBytes { // a queue counts only the length
			record = bytes.Clone(record)
		}
		return record, code, !b.ended
	}
	return ErrLong
}

// warm prefetches the znodes of asks.
func warm(v tree.View, asks []Ask) {
	w := v.Warmer()
	for i := range asks {
		w.Add(asks[i].Path)
	}
	w.Flush()
}

// building is the state of a reply that is built from a moment.
type building struct {
	*Server
	m       *tree.Moment
	ids     []acl.ID
	room    int64 // bytes that it may still look at, beyond the least of its members
	planned int   // bytes that the frame is known to need
	ended   bool  // the moment has
	traffic meter.Traffic
}

// answer appends the record of one member. After an error, what it has appended is void.
func (b *building) answer(a *Ask, out []byte) (_ []byte, code proto.Code) {
	switch {
	case a.Kind > proto.ListEphemeral:
		return out, proto.ErrBadArguments
	case a.node == 0:
		return out, proto.ErrNoNode
	case !b.readable(a.acl):
		return out, proto.ErrNoAuth
	}
	start := len(out)
	if out, code = a.member.append(b, a, out); code == proto.OK {
		b.traffic.Add(b.Bytes, a.Path, len(out)-start)
	}
	return out, code
}

func (b *building) readable(list []proto.ACL) bool { return b.ACL.Allowed(list, proto.PermRead, b.ids) }

// still takes the results of a method of the moment.
func (b *building) still(out []byte, ok bool) ([]byte, proto.Code) {
	if !ok {
		b.ended = true
		return out, proto.ErrConnectionLoss
	}
	return out, proto.OK
}

func (b *building) stat(a *Ask, out []byte) ([]byte, proto.Code) {
	st, ok := b.m.Stat(a.node)
	return b.still(reply.AppendStat(out, st), ok)
}
