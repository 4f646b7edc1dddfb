// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"maps"
	"slices"

	"paddock/internal/request/prepare"
	"paddock/internal/request/query"
	"paddock/jute"
	"paddock/proto"
)

// operation is an entry of the dispatch table: everything that the server knows about one opcode. Package proto has its
// records and its long name. TestRows checks which fields an entry needs.
type operation struct {
	short string // its name in the output of the four-letter word cons
	kind  kind
	cost  cost
	paths paths

	query query.Func // serves a read; nil for setWatches and Keeper's reads

	// The three stages of a write.
	decode  func(*prepare.Step, *jute.Coder) // decodes the body, on each server that sees it; nil if there is none
	prepare prepare.Func                     // on the leader: validates it and builds the transaction
	apply   txnApplier                       // on the applier: changes the tree and encodes the response
	audit   string                           // its name in the audit log, or unaudited

	// As a step of a multi or a multiRead.
	step     func(*prepare.Step, *jute.Coder) // decodes it; nil if it is allowed in neither
	readStep *query.Part                      // serves it in a multiRead; nil for a write

	// For ClickHouse (keeper.go, keeper_reads.go).
	feature    proto.Features // the flag that advertises it, if only Keeper has it
	keeperRead *query.Member  // serves it in Keeper's multiRead, or alone if only Keeper has it
}

type kind uint8

const (
	kindUnknown    kind = iota // ends the connection
	kindRead                   // served from the tree
	kindPing                   // a read that is also served during an election
	kindSync                   // a read that first waits for the leader
	kindSetWatches             // a read that may send events before its response
	kindWrite                  // becomes a transaction
	kindAuth                   // changes the client's identities at once
	kindSASL                   // like kindAuth
	kindLeave                  // closes a local session, without a transaction
)

type cost uint8

const (
	usual cost = iota
	light      // cheap enough for the applier to serve right after the preceding write
	slow       // may take long, even if the request is short
)

// paths says where the paths are in a request body, for the rate limits, the logs and prefetching.
type paths uint8

const (
	noPath   paths = iota + 1 // it has none, or only lists of watches
	named                     // one, at the start
	lookedUp                  // like named, and the request looks up that znode, so it is worth prefetching
	inSteps                   // one in each step
)

const unaudited = "-"

// operations is the dispatch table for the opcodes that a client may send.
var operations = map[proto.OpCode]*operation{
	proto.OpExists:               {short: "EXIS", kind: kindRead, paths: lookedUp, query: query.Exists, cost: light, keeperRead: query.ExistsMember},
	proto.OpGetACL:               {short: "GETA", kind: kindRead, paths: lookedUp, query: query.ACL, cost: light},
	proto.OpGetChildren2:         {short: "GETC", kind: kindRead, paths: lookedUp, query: query.Children2, keeperRead: query.Children2Member},
	proto.OpGetEphemerals:        {short: "GETE", kind: kindRead, paths: named, query: query.Ephemerals, cost: slow},
	proto.OpGetAllChildrenNumber: {short: "GETACN", kind: kindRead, paths: named, query: query.AllChildrenNumber, cost: light},
	proto.OpMultiRead:            {short: "MLTR", kind: kindRead, paths: inSteps, query: queryMulti, cost: slow},
	proto.OpWhoAmI:               {short: "HOMI", kind: kindRead, paths: noPath, query: query.WhoAmI},
	proto.OpAddWatch:             {short: "ADDW", kind: kindRead, paths: named, query: query.AddWatch},
	proto.OpCheckWatches:         {short: "CHKW", kind: kindRead, paths: named, query: query.CheckWatches},
	proto.OpRemoveWatches:        {short: "REMW", kind: kindRead, paths: named, query: query.RemoveWatches},
	proto.OpPing:                 {short: "PING", kind: kindPing, paths: noPath, query: query.Ping, cost: light},
	proto.OpSync:                 {short: "SYNC", kind: kindSync, paths: named, query: query.Sync},
	proto.OpSetWatches:           {short: "SETW", kind: kindSetWatches, paths: noPath},
	proto.OpSetWatches2:          {short: "STW2", kind: kindSetWatches, paths: noPath},
	proto.OpAuth:                 {short: "NA", kind: kindAuth, paths: noPath},
	proto.OpSASL:                 {short: "NA", kind: kindSASL, paths: noPath},

	proto.OpGetData: {short: "GETD", kind: kindRead, paths: lookedUp, query: query.Data, cost: light,
		step: prepare.DecodeReadStep, readStep: query.DataPart, keeperRead: query.DataMember},
	proto.OpGetChildren: {short: "GETC", kind: kindRead, paths: lookedUp, query: query.Children,
		step: prepare.DecodeReadStep, readStep: query.ChildrenPart, keeperRead: query.ChildrenMember},

	proto.OpCreate: {short: "CREA", kind: kindWrite, paths: lookedUp, audit: "create",
		decode: prepare.DecodeCreate, step: prepare.DecodeCreateStep, prepare: prepare.Create, apply: singleApplier(appendPath)},
	proto.OpCreate2: {short: "CREA", kind: kindWrite, paths: lookedUp, audit: "create",
		decode: prepare.DecodeCreate, step: prepare.DecodeCreateStep, prepare: prepare.Create, apply: singleApplier(appendCreated)},
	proto.OpCreateContainer: {short: "CREA", kind: kindWrite, paths: lookedUp, audit: "create",
		decode: prepare.DecodeCreate, step: prepare.DecodeCreateStep, prepare: prepare.Create, apply: singleApplier(appendCreated)},
	proto.OpCreateTTL: {short: "CREA", kind: kindWrite, paths: lookedUp, audit: "create",
		decode: prepare.DecodeCreateTTL, step: prepare.DecodeCreateTTLStep, prepare: prepare.Create, apply: singleApplier(appendCreated)},
	proto.OpDelete: {short: "DELE", kind: kindWrite, paths: lookedUp, audit: "delete",
		decode: prepare.DecodeDelete, step: prepare.DecodeDelete, prepare: prepare.Delete, apply: emptyBody},
	proto.OpSetData: {short: "SETD", kind: kindWrite, paths: lookedUp, audit: "setData",
		decode: prepare.DecodeSetData, step: prepare.DecodeSetData, prepare: prepare.SetData, apply: singleApplier(appendStat)},
	proto.OpSetACL: {short: "SETA", kind: kindWrite, paths: lookedUp, audit: "setAcl",
		decode: prepare.DecodeSetACL, prepare: prepare.SetACL, apply: singleApplier(appendStat)},
	proto.OpDeleteContainer: {short: "DELE", kind: kindWrite, paths: named, audit: "delete",
		decode: prepare.DecodeDeleteContainer, prepare: prepare.DeleteContainer, apply: emptyBody},
	proto.OpMulti: {short: "MULT", kind: kindWrite, paths: inSteps, audit: "multiOperation",
		decode: decodeMulti, prepare: prepare.Multi, apply: multiApplier{}},
	proto.OpReconfig: {short: "RECO", kind: kindWrite, paths: noPath, audit: "reconfig",
		decode: prepare.DecodeReconfig, prepare: prepare.Reconfig, apply: singleApplier(appendNode)},
	proto.OpCloseSession: {short: "CLOS", kind: kindWrite, paths: noPath, audit: unaudited, // auditTxn records its znodes
		prepare: prepare.CloseSession, apply: emptyBody},
	proto.OpCheck: {short: "CHEC", kind: kindUnknown, paths: named, audit: unaudited, // only valid in a multi
		step: prepare.DecodeDelete, prepare: prepare.Check, apply: emptyBody},

	proto.OpFilteredList:  {feature: proto.FeatureFilteredList, short: "GETC", kind: kindRead, paths: lookedUp, cost: slow, keeperRead: query.FilteredMember},
	proto.OpListWithStats: {feature: proto.FeatureListWithStats, short: "GETC", kind: kindRead, paths: lookedUp, cost: slow, keeperRead: query.StatsMember},
	proto.OpListRecursive: {feature: proto.FeatureListRecursive, short: "GETC", kind: kindRead, paths: lookedUp, cost: slow, keeperRead: query.RecursiveMember},
	proto.OpCheckNotExists: {feature: proto.FeatureCheckNotExists, short: "CHEC", kind: kindWrite, paths: lookedUp, audit: unaudited,
		decode: prepare.DecodeCheckNotExists, step: prepare.DecodeCheckNotExists, prepare: prepare.CheckNotExists, apply: keeperEmpty},
	proto.OpCheckStat: {feature: proto.FeatureCheckStat, short: "CHEC", kind: kindWrite, paths: lookedUp, audit: unaudited,
		decode: prepare.DecodeCheckStat, step: prepare.DecodeCheckStat, prepare: prepare.CheckStat, apply: keeperEmpty},
	proto.OpCreateIfNotExists: {feature: proto.FeatureCreateIfNotExists, short: "CREA", kind: kindWrite, paths: lookedUp, audit: "create",
		decode: prepare.DecodeCreateIfNotExists, step: prepare.DecodeCreateIfNotExists, prepare: prepare.CreateIfNotExists, apply: keeperPath},
	proto.OpTryRemove: {feature: proto.FeatureTryRemove, short: "DELE", kind: kindWrite, paths: lookedUp, audit: "delete",
		decode: prepare.DecodeTryRemove, step: prepare.DecodeTryRemove, prepare: prepare.TryRemove, apply: keeperEmpty},
	proto.OpRemoveRecursive: {feature: proto.FeatureRemoveRecursive, short: "DELE", kind: kindWrite, paths: lookedUp, audit: "delete",
		decode: prepare.DecodeRemoveRecursive, step: prepare.DecodeRemoveRecursive, prepare: prepare.RemoveRecursive, apply: keeperEmpty},
}

// These entries are not selected by a client's opcode.
var (
	createSession = &operation{short: "SESS", kind: kindWrite, paths: noPath, audit: unaudited, // it changes no znode
		decode: prepare.DecodeCreateSession, prepare: prepare.CreateSession, apply: emptyBody}
	leaveSession = &operation{kind: kindLeave}
	unknown      = &operation{short: "NA"}
)

// byCode is operations as a slice, because a map lookup would slow down every request.
var byCode []*operation

const (
	lowestCode    = proto.OpCloseSession // opcodes can be negative; byCode starts at this one
	firstKeeperOp = proto.OpFilteredList // this and all higher opcodes are Keeper's
)

// byCode cannot have an initializer, because the entry for multi refers back to it through lookup.
func init() { byCode = index(operations) }

func index(rows map[proto.OpCode]*operation) []*operation {
	list := slices.Repeat([]*operation{unknown}, int(slices.Max(slices.Collect(maps.Keys(rows)))-lowestCode+1))
	for op, entry := range rows {
		list[op-lowestCode] = entry
	}
	return list
}

// lookup returns the entry for an opcode that Apache ZooKeeper accepts from a client, or unknown.
func lookup(op proto.OpCode) *operation {
	if op >= firstKeeperOp {
		return unknown
	}
	return lookupKeeper(op)
}

// lookupKeeper also knows Keeper's opcodes.
func lookupKeeper(op proto.OpCode) *operation {
	if i := uint(op - lowestCode); i < uint(len(byCode)) {
		return byCode[i]
	}
	return unknown
}

// lookupAny also knows createSession, which only servers send.
func lookupAny(op proto.OpCode) *operation {
	if op == proto.OpCreateSession {
		return createSession
	}
	return lookupKeeper(op)
}

// ShortName returns the name of an operation in the output of cons.
func ShortName(op proto.OpCode) string { return lookupAny(op).short }

// slowBytes is the size above which any request may take long.
const slowBytes = 8 << 10

func (o *operation) slow(body []byte) bool { return o.cost == slow || len(body) > slowBytes }
