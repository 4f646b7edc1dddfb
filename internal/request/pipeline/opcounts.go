// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"slices"

	"paddock/proto"
)

// OpCounters lists the request counters of Apache ZooKeeper 3.10. Keeper's operations count as their closest relatives.
var OpCounters = [...]struct {
	Name string
	Ops  []proto.OpCode
}{
	{"get_data", []proto.OpCode{proto.OpGetData}},
	{"exists", []proto.OpCode{proto.OpExists}},
	{"set_data", []proto.OpCode{proto.OpSetData}},
	{"multi", []proto.OpCode{proto.OpMulti}},
	{"create", []proto.OpCode{proto.OpCreate, proto.OpCreate2, proto.OpCreateContainer, proto.OpCreateTTL,
		proto.OpCreateIfNotExists}},
	{"delete", []proto.OpCode{proto.OpDelete, proto.OpDeleteContainer, proto.OpTryRemove, proto.OpRemoveRecursive}},
	{"get_children", []proto.OpCode{proto.OpGetChildren, proto.OpGetChildren2,
		proto.OpFilteredList, proto.OpListWithStats, proto.OpListRecursive}},
	{"get_acl", []proto.OpCode{proto.OpGetACL}},
	{"get_all_children_number", []proto.OpCode{proto.OpGetAllChildrenNumber}},
	{"get_ephemerals", []proto.OpCode{proto.OpGetEphemerals}},
	{"multi_read", []proto.OpCode{proto.OpMultiRead}},
	{"who_am_i", []proto.OpCode{proto.OpWhoAmI}},
	{"ping", []proto.OpCode{proto.OpPing}},
	{"sync", []proto.OpCode{proto.OpSync}},
	{"add_watch", []proto.OpCode{proto.OpAddWatch}},
	{"check_watches", []proto.OpCode{proto.OpCheckWatches}},
	{"remove_watches", []proto.OpCode{proto.OpRemoveWatches}},
	{"set_watches", []proto.OpCode{proto.OpSetWatches, proto.OpSetWatches2}},
	{"set_acl", []proto.OpCode{proto.OpSetACL}},
	{"check", []proto.OpCode{proto.OpCheckNotExists, proto.OpCheckStat}},
	{"reconfig", []proto.OpCode{proto.OpReconfig}},
	{"create_session", []proto.OpCode{proto.OpCreateSession}},
	{"close_session", []proto.OpCode{proto.OpCloseSession}},
}

// countOp counts a served request. Each connection has its own counters, so readers share no cache line.
// The search is short for the frequent operations, which come first.
func (c *Client) countOp(op proto.OpCode) {
	for i := range OpCounters {
		if slices.Contains(OpCounters[i].Ops, op) {
			c.stats.ops[i].Add(1)
			return
		}
	}
}

// OpCounts returns the value of each of OpCounters.
func (p *Pipeline) OpCounts() [len(OpCounters)]int64 {
	t := &p.clients
	t.mu.Lock()
	defer t.mu.Unlock()
	sums := t.retiredOps
	for c := range t.set {
		for i := range sums {
			sums[i] += c.stats.ops[i].Load()
		}
	}
	return sums
}
