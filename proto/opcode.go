// SPDX-License-Identifier: Apache-2.0

package proto

import "strconv"

// OpCode is the type of a request and of a transaction.
type OpCode int32

// Operation codes (docs/protocol/requests.md#opcodes).
const (
	OpCloseSession         OpCode = -11
	OpCreateSession        OpCode = -10
	OpError                OpCode = -1
	OpNotification         OpCode = 0
	OpCreate               OpCode = 1
	OpDelete               OpCode = 2
	OpExists               OpCode = 3
	OpGetData              OpCode = 4
	OpSetData              OpCode = 5
	OpGetACL               OpCode = 6
	OpSetACL               OpCode = 7
	OpGetChildren          OpCode = 8
	OpSync                 OpCode = 9
	OpPing                 OpCode = 11
	OpGetChildren2         OpCode = 12
	OpCheck                OpCode = 13
	OpMulti                OpCode = 14
	OpCreate2              OpCode = 15
	OpReconfig             OpCode = 16
	OpCheckWatches         OpCode = 17
	OpRemoveWatches        OpCode = 18
	OpCreateContainer      OpCode = 19
	OpDeleteContainer      OpCode = 20
	OpCreateTTL            OpCode = 21
	OpMultiRead            OpCode = 22
	OpAuth                 OpCode = 100
	OpSetWatches           OpCode = 101
	OpSASL                 OpCode = 102
	OpGetEphemerals        OpCode = 103
	OpGetAllChildrenNumber OpCode = 104
	OpSetWatches2          OpCode = 105
	OpAddWatch             OpCode = 106
	OpWhoAmI               OpCode = 107
)

// The operation codes that ClickHouse Keeper adds (docs/protocol/keeper.md#operations). A server
// has them only if its [Features] say so.
const (
	OpFilteredList      OpCode = 500
	OpCheckNotExists    OpCode = 501
	OpCreateIfNotExists OpCode = 502
	OpRemoveRecursive   OpCode = 503
	OpCheckStat         OpCode = 504
	OpTryRemove         OpCode = 505
	OpListWithStats     OpCode = 506
	OpListRecursive     OpCode = 507
)

var opNames = map[OpCode]string{
	OpCloseSession: "closeSession", OpCreateSession: "createSession", OpError: "error",
	OpNotification: "notification", OpCreate: "create", OpDelete: "delete", OpExists: "exists",
	OpGetData: "getData", OpSetData: "setData", OpGetACL: "getACL", OpSetACL: "setACL",
	OpGetChildren: "getChildren", OpSync: "sync", OpPing: "ping", OpGetChildren2: "getChildren2",
	OpCheck: "check", OpMulti: "multi", OpCreate2: "create2", OpReconfig: "reconfig",
	OpCheckWatches: "checkWatches", OpRemoveWatches: "removeWatches",
	OpCreateContainer: "createContainer", OpDeleteContainer: "deleteContainer",
	OpCreateTTL: "createTTL", OpMultiRead: "multiRead", OpAuth: "auth", OpSetWatches: "setWatches",
	OpSASL: "sasl", OpGetEphemerals: "getEphemerals", OpGetAllChildrenNumber: "getAllChildrenNumber",
	OpSetWatches2: "setWatches2", OpAddWatch: "addWatch", OpWhoAmI: "whoAmI",
	OpFilteredList: "filteredList", OpCheckNotExists: "checkNotExists", OpCreateIfNotExists: "createIfNotExists",
	OpRemoveRecursive: "removeRecursive", OpCheckStat: "checkStat", OpTryRemove: "tryRemove",
	OpListWithStats: "listWithStats", OpListRecursive: "listRecursive",
}

func (o OpCode) String() string {
	if s, ok := opNames[o]; ok {
		return s
	}
	return "op(" + strconv.Itoa(int(o)) + ")"
}
