// SPDX-License-Identifier: Apache-2.0

// Package query answers reads from a view of the tree, and sets their watches.
//
// A view keeps writers out, so no read stays in it for long. A read ends in one of three
// ways. Usually it appends its record at once. If the record is larger than the caller
// allows, it returns [ErrMemory] and has changed nothing. If it would take long, it
// returns [ErrLong], and the caller builds the record from a [tree.LongView] of the view.
package query

import (
	"paddock/internal/data/tree"
	"paddock/internal/data/watch"
	"paddock/internal/observe/meter"
	"paddock/internal/request/reply"
	"paddock/internal/security/acl"
	"paddock/jute"
	"paddock/proto"
)

// Two codes that are for the caller, and never for a client.
const (
	ErrMemory proto.Code = -1007 // Read.Size is set
	ErrLong   proto.Code = -1008 // Read.Size and Read.Build are set
)

// A read looks at no more than this inside a view. A larger reply also gets a buffer of
// its own, since growing a shared one would leave as much garbage again.
const (
	LongList = 500         // children, permissions or watches
	longData = reply.Small // bytes
)

// Server is what all reads of a server share.
type Server struct {
	ACL       *acl.Authority
	Watches   *watch.Table
	Room      WatchRoom
	MaxRecord int   // bytes of a buffer or string in a request
	MaxBatch  int   // bytes of the request of a Batch
	MaxMulti  int64 // bytes of the reply to a multiRead in Apache's form; 0 means no limit
	MultiRead MultiLimits
	Bytes     *meter.Keyed // read, by top znode; may be nil
}

// WatchRoom says whether there is memory for watches.
type WatchRoom interface {
	MayWatch(w watch.Watcher, path string) bool
	MayRestore(w watch.Watcher, path string) bool // for a setWatches
}

// Read is one read and its context.
type Read struct {
	*Server
	View    tree.View // see SetView
	Watcher watch.Watcher
	Session int64
	IDs     []acl.ID
	Body    []byte // the request's record; Build does not use it
	Memory  int64  // bytes that the reply may take

	Size  int64 // of the reply's record, roughly
	Build Builder

	// Shared, if not nil, returns the record's first field, which goes before what Build appends. Size includes it.
	// If the long view has ended, Build reports that.
	Shared func(m *tree.LongView) reply.Shared

	Traffic meter.Traffic // the caller flushes it

	dec     jute.Coder
	granted grantCache
}

// Func answers one operation by appending its record to out.
type Func func(r *Read, out []byte) ([]byte, proto.Code)

// Builder appends the record of a long read. It reports false if the long view has ended.
type Builder func(m *tree.LongView, out []byte) ([]byte, proto.Code, bool)

// Decoder returns a decoder of the request's record.
func (r *Read) Decoder() *jute.Coder {
	r.dec = jute.AliasDecoder(r.Body)
	r.dec.Limit(r.MaxRecord)
	return &r.dec
}

// fits records the size of the reply, and reports whether it may be built.
func (r *Read) fits(size int64) bool {
	r.Size = size
	return size <= r.Memory
}

// find returns the znode at path, if the request was decoded and the client may read it.
func (r *Read) find(path string) (tree.Ref, proto.Code) {
	if r.dec.Err() != nil || jute.IsNull(path) {
		return 0, proto.ErrMarshalling
	}
	guard := r.readGuard(path)
	if guard.Hides(proto.PermRead, r.IDs) {
		return 0, proto.ErrNoAuth
	}
	n := r.View.Find(path)
	if n == 0 {
		return 0, proto.ErrNoNode
	}
	if !r.View.OpenACL(n) && !guard.Allows(r.View.ACL(n), proto.PermRead, r.IDs) {
		return 0, proto.ErrNoAuth
	}
	return n, proto.OK
}

func (r *Read) guard(path string) acl.Guard { return r.ACL.Guard(path, r.View.ACLAt) }

const statLen = 68

// count records a successful read of so many bytes, besides the path and a Stat.
func (r *Read) count(path string, bytes int) {
	r.Traffic.Add(r.Bytes, path, bytes+statLen)
}

// nameBytes returns the length of the names of a znode's children.
func nameBytes(v tree.View, n tree.Ref) int {
	return int(v.ChildrenBytes(n)) - 4*(1+int(v.NumChildren(n)))
}

// Ping answers a ping, which has no record.
func Ping(_ *Read, out []byte) ([]byte, proto.Code) { return out, proto.OK }

// WhoAmI answers a whoAmI.
func WhoAmI(r *Read, out []byte) ([]byte, proto.Code) {
	return jute.Append(out, &proto.WhoAmI{IDs: r.ACL.WhoAmI(r.IDs)}), proto.OK
}

// Sync echoes the path of a sync. The caller has waited for the leader.
func Sync(r *Read, out []byte) ([]byte, proto.Code) {
	var q proto.Path
	if q.Fields(r.Decoder()); r.dec.Err() != nil {
		return out, proto.ErrMarshalling
	}
	return jute.Append(out, &q), proto.OK
}
