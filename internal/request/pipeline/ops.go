// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"encoding/binary"

	"paddock/internal/request/prepare"
	"paddock/internal/request/query"
	"paddock/jute"
	"paddock/proto"
)

// operation says how one operation is served. A read has query, a write has prepare.
type operation struct {
	kind kind
	cost cost
	path bool // its record begins with the path of the znode that it looks up

	query   query.Func
	decode  func(*prepare.Step, *jute.Coder) // nil if it has no record
	prepare prepare.Func
}

type kind uint8

const (
	kindUnknown    kind = iota
	kindRead            // answered from the tree
	kindPing            // a read that is also answered during an election
	kindSync            // a read that first waits for the leader
	kindSetWatches      // a read that may send events before its reply
	kindWrite           // becomes a transaction
	kindAuth            // changes the client's identities at once
	kindSASL            // likewise
	kindLeave           // ends a local session
)

type cost uint8

const (
	usual cost = iota
	light      // so short that the applier answers it with the write before it
	slow       // may take long, however short the request is
)

// operations has a row for each operation that a client may send.
var operations = map[proto.OpCode]*operation{
	proto.OpExists:               {kind: kindRead, query: query.Exists, path: true, cost: light},
	proto.OpGetData:              {kind: kindRead, query: query.Data, path: true, cost: light},
	proto.OpGetACL:               {kind: kindRead, query: query.ACL, path: true, cost: light},
	proto.OpGetChildren:          {kind: kindRead, query: query.Children, path: true},
	proto.OpGetChildren2:         {kind: kindRead, query: query.Children2, path: true},
	proto.OpGetEphemerals:        {kind: kindRead, query: query.Ephemerals, cost: slow},
	proto.OpGetAllChildrenNumber: {kind: kindRead, query: query.AllChildrenNumber, cost: light},
	proto.OpMultiRead:            {kind: kindRead, query: query.Multi, cost: slow},
	proto.OpWhoAmI:               {kind: kindRead, query: query.WhoAmI},
	proto.OpAddWatch:             {kind: kindRead, query: query.AddWatch},
	proto.OpCheckWatches:         {kind: kindRead, query: query.CheckWatches},
	proto.OpRemoveWatches:        {kind: kindRead, query: query.RemoveWatches},
	proto.OpPing:                 {kind: kindPing, query: query.Ping, cost: light},
	proto.OpSync:                 {kind: kindSync, query: query.Sync},
	proto.OpSetWatches:           {kind: kindSetWatches},
	proto.OpSetWatches2:          {kind: kindSetWatches},
	proto.OpAuth:                 {kind: kindAuth},
	proto.OpSASL:                 {kind: kindSASL},

	proto.OpCreate:          {kind: kindWrite, decode: prepare.DecodeCreate, prepare: prepare.Create, path: true},
	proto.OpCreate2:         {kind: kindWrite, decode: prepare.DecodeCreate, prepare: prepare.Create, path: true},
	proto.OpCreateContainer: {kind: kindWrite, decode: prepare.DecodeCreate, prepare: prepare.Create, path: true},
	proto.OpCreateTTL:       {kind: kindWrite, decode: prepare.DecodeCreateTTL, prepare: prepare.Create, path: true},
	proto.OpDelete:          {kind: kindWrite, decode: prepare.DecodeDelete, prepare: prepare.Delete, path: true},
	proto.OpSetData:         {kind: kindWrite, decode: prepare.DecodeSetData, prepare: prepare.SetData, path: true},
	proto.OpSetACL:          {kind: kindWrite, decode: prepare.DecodeSetACL, prepare: prepare.SetACL, path: true},
	proto.OpDeleteContainer: {kind: kindWrite, decode: prepare.DecodeDeleteContainer, prepare: prepare.DeleteContainer},
	proto.OpMulti:           {kind: kindWrite, decode: prepare.DecodeMulti, prepare: prepare.Multi},
	proto.OpReconfig:        {kind: kindWrite, decode: prepare.DecodeReconfig, prepare: prepare.Reconfig},
	proto.OpCloseSession:    {kind: kindWrite, prepare: prepare.CloseSession},
}

// No opcode of a client selects these rows.
var (
	createSession = &operation{kind: kindWrite, decode: prepare.DecodeCreateSession, prepare: prepare.CreateSession}
	leaveSession  = &operation{kind: kindLeave}
	unknown       = &operation{}
)

// byCode is operations as an array. All opcodes fit into an int8.
var byCode = func() (t [256]*operation) {
	for op, row := range operations {
		t[uint8(op)] = row
	}
	return t
}()

func lookup(op proto.OpCode) *operation {
	if row := byCode[uint8(op)]; row != nil && op == proto.OpCode(int8(op)) {
		return row
	}
	return unknown
}

// headerLen is the size of a RequestHeader.
const headerLen = 8

// pathIn returns the path in the record of a request, or nil.
func (o *operation) pathIn(body []byte) []byte {
	if !o.path || len(body) < 4 {
		return nil
	}
	if n := int(int32(binary.BigEndian.Uint32(body))); n > 0 && n <= len(body)-4 {
		return body[4 : 4+n]
	}
	return nil
}

// slowBytes is the size above which any request may take long.
const slowBytes = 8 << 10

func (o *operation) slow(body []byte) bool { return o.cost == slow || len(body) > slowBytes }
