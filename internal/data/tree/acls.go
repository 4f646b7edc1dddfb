// SPDX-License-Identifier: Apache-2.0

package tree

import (
	"slices"
	"strings"

	"paddock/jute"
	"paddock/proto"
)

// aclID is the index of an access control list in acls.
type aclID uint32

// ConfigACL is that of /zookeeper/config in a new tree.
var ConfigACL = []proto.ACL{{Perms: proto.PermRead, Scheme: "world", ID: "anyone"}}

// openACL allows everything. The server uses it for the znodes that it creates itself. Its
// key on disk is -1.
const openACL aclID = 0

var openList = []proto.ACL{{Perms: proto.PermAll, Scheme: "world", ID: "anyone"}}

// deniedList stands in for a list that a snapshot lacks: it denies everything until a later
// transaction names the real one.
var deniedList = []proto.ACL{{Perms: 0, Scheme: "world", ID: "anyone"}}

// acls keeps each distinct list once.
type acls struct {
	lists []aclEntry
	byKey map[string]aclID // by the encoded list
	free  []aclID
	last  aclID   // the latest result of take; consecutive creates mostly share a list
	held  int     // number of open snapshots; ids are not reused while it is positive
	later []aclID // ids to free when held drops to 0
	bytes int64   // that the lists in use hold
	waste aclWaste
}

type aclEntry struct {
	list   []proto.ACL
	key    string
	refs   int32
	holder *Holder // for which it counts; nil until a znode has it
}

func (e *aclEntry) holds() int64 { return aclHolds(len(e.list), len(e.key)) }

func newACLs() acls {
	return acls{lists: []aclEntry{{list: openList}}, byKey: map[string]aclID{}}
}

// take returns the id of list and adds a reference to it.
func (a *acls) take(list []proto.ACL) aclID {
	if a.isLast(list) {
		a.lists[a.last].refs++
		return a.last
	}
	id := a.intern(list)
	a.last = id
	return id
}

func (a *acls) isLast(list []proto.ACL) bool {
	return a.last != 0 && a.lists[a.last].refs > 0 && slices.Equal(a.lists[a.last].list, list)
}

func (a *acls) intern(list []proto.ACL) aclID {
	var buf [128]byte
	c := jute.Encoder(buf[:0])
	proto.ACLs(&c, &list)
	if id, ok := a.byKey[string(c.Bytes())]; ok {
		a.lists[id].refs++
		return id
	}
	own := make([]proto.ACL, len(list))
	for i, e := range list {
		own[i] = proto.ACL{Perms: e.Perms, Scheme: strings.Clone(e.Scheme), ID: strings.Clone(e.ID)}
	}
	e := aclEntry{list: own, key: string(c.Bytes()), refs: 1}
	var id aclID
	if k := len(a.free); k > 0 {
		id, a.free = a.free[k-1], a.free[:k-1]
		a.lists[id] = e
	} else {
		id = aclID(len(a.lists))
		a.lists = append(a.lists, e)
	}
	a.byKey[e.key] = id
	a.bytes += e.holds()
	return id
}

// drop releases a reference to id.
func (a *acls) drop(id aclID) {
	if id == openACL {
		return
	}
	e := &a.lists[id]
	if e.refs--; e.refs > 0 {
		return
	}
	delete(a.byKey, e.key)
	a.bytes -= e.holds()
	a.waste.add(id, e.holds())
	if a.held > 0 {
		a.later = append(a.later, id)
		return
	}
	a.lists[id] = aclEntry{}
	a.free = append(a.free, id)
}

func (a *acls) hold() { a.held++ }

func (a *acls) unhold() {
	if a.held--; a.held > 0 {
		return
	}
	for _, id := range a.later {
		a.lists[id] = aclEntry{}
		a.free = append(a.free, id)
	}
	a.later = nil
}

// ACLsInUse returns each distinct ACL that a znode other than except has; 0 excepts none. It may
// lack the ACL that allows everything. The lists never change.
func (v View) ACLsInUse(except Ref) (lists [][]proto.ACL) {
	for id, e := range v.t.acls.lists {
		if e.refs > 1 || e.refs == 1 && (except == 0 || v.t.nodes.node(except).acl != aclID(id)) {
			lists = append(lists, e.list)
		}
	}
	return lists
}

// diskKey returns the key of id in a snapshot.
func (id aclID) diskKey() int64 {
	if id == openACL {
		return -1
	}
	return int64(id)
}
