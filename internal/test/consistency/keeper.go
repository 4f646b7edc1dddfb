// SPDX-License-Identifier: Apache-2.0

package consistency

import "paddock/proto"

// keeperStep is step for the operations of ClickHouse Keeper. It follows the behaviour of Keeper's
// own server (docs/protocol/keeper.md#operations), and shares no code with paddock's.
func (s *znodes) keeperStep(op Op, z proto.Zxid) (r Result) {
	n := s.nodes[op.Node]
	matches := n.exists && (op.Version == -1 || op.Version == n.version)
	switch op.Type {
	case proto.OpCheckNotExists:
		if matches {
			r.Code = proto.ErrNodeExists
		}
	case proto.OpCreateIfNotExists:
		if !n.exists {
			r.Code = s.create(op, z)
		}
	case proto.OpTryRemove:
		if matches && n.children == 0 {
			s.remove(op.Node, z)
		}
	case proto.OpCheckStat:
		if !n.exists {
			r.Code = proto.ErrNoNode
		} else if !matches || !n.has(op.Stat) {
			r.Code = proto.ErrBadVersion
		}
	case proto.OpRemoveRecursive:
		all := s.subtree(op.Node)
		if uint32(len(all)) > op.Limit {
			return Result{Code: proto.ErrNotEmpty}
		}
		for _, node := range all {
			s.remove(node, z)
		}
	case proto.OpListRecursive:
		if !n.exists {
			r.Code = proto.ErrNoNode
		}
		for _, node := range s.subtree(op.Node) {
			r.Present[node] = node != op.Node
		}
	}
	return r
}

// subtree returns top and the znodes below it, children first. It is empty if top is missing.
func (s *znodes) subtree(top int) (all []int) {
	if !s.nodes[top].exists {
		return nil
	}
	for node, up := range parents {
		if up == top {
			all = append(all, s.subtree(node)...)
		}
	}
	return append(all, top)
}

// has reports whether each field of want is -1 or that of n. The model knows no times.
func (n znode) has(want *proto.Stat) bool {
	is := func(want, have int64) bool { return want == -1 || want == have }
	return is(int64(want.Czxid), int64(n.czxid)) && is(int64(want.Mzxid), int64(n.mzxid)) && is(int64(want.Pzxid), int64(n.pzxid)) &&
		is(int64(want.Version), int64(n.version)) && is(int64(want.Cversion), int64(n.cversion)) && is(int64(want.Aversion), 0) &&
		is(want.EphemeralOwner, int64(n.owner)) && is(int64(want.DataLength), int64(len(data(n.value)))) &&
		is(int64(want.NumChildren), int64(n.children))
}

// Offers reports whether the reply to a getData of [proto.FeaturesPath] offers all that [Keeper] sends.
func Offers(f Frame) bool {
	var r proto.DataStat
	return f.Err == proto.OK && f.Decode(&r) == nil && proto.ParseFeatures(r.Data).Has(proto.FeatureCheckNotExists|
		proto.FeatureCreateIfNotExists|proto.FeatureRemoveRecursive|proto.FeatureCheckStat|proto.FeatureTryRemove|proto.FeatureListRecursive)
}

// Keeper makes the random operations of a client that uses Keeper's additions. Each stays below one
// of the two siblings that can have children. The zero value is ready.
type Keeper struct {
	read [AllNodes]proto.Stat // as the client last saw them
}

// Note takes the reply to an operation, so that later checks often match.
func (k *Keeper) Note(op Op, f Frame) {
	var r proto.DataStat
	if op.Type == proto.OpGetData && f.Err == proto.OK && f.Decode(&r) == nil {
		k.read[op.Node] = r.Stat
	}
}

var families = [][]int{{0, 6, 7, 8}, {1, 9}}

// Random returns an operation. pick(n) is a random number below n, and value gives a new value.
func (k *Keeper) Random(pick func(n int) int, value func() int32, session proto.SessionID) Op {
	family := families[pick(3)/2]
	write := func(node int) Op {
		op := Op{Node: node, Version: -1, Value: value(), Limit: uint32(pick(6))}
		op.Type = []proto.OpCode{proto.OpCreate, proto.OpDelete, proto.OpSetData, proto.OpCheckNotExists, proto.OpCreateIfNotExists,
			proto.OpCreateIfNotExists, proto.OpRemoveRecursive, proto.OpCheckStat, proto.OpCheckStat, proto.OpTryRemove}[pick(10)]
		if pick(3) == 0 {
			op.Version = int32(pick(2))
		}
		if op.Type == proto.OpCheckStat {
			op.Stat = k.stat(node, pick)
		} else if pick(5) == 0 {
			op.Session = session
		}
		return op
	}
	node := func() int { return family[pick(len(family))] }
	switch pick(10) {
	case 0, 1, 2:
		return Op{Type: proto.OpGetData, Node: node()}
	case 3:
		return Op{Type: proto.OpListRecursive, Node: node()}
	case 4, 5, 6:
		return write(node())
	}
	op := Op{Type: proto.OpMulti}
	if pick(2) == 0 { // fill the family, so that there is something to remove
		for _, n := range family[:1+pick(len(family))] {
			op.Steps = append(op.Steps, Op{Type: proto.OpCreateIfNotExists, Node: n, Value: value()})
		}
	}
	for range 1 + pick(3) {
		op.Steps = append(op.Steps, write(node()))
	}
	return op
}

// stat returns some fields of the Stat that the client last saw, and -1 for the others.
func (k *Keeper) stat(node int, pick func(int) int) *proto.Stat {
	s := k.read[node]
	s.Ctime, s.Mtime = -1, -1
	for _, field := range []*proto.Zxid{&s.Czxid, &s.Mzxid, &s.Pzxid} {
		if pick(5) > 0 {
			*field = -1
		}
	}
	for _, field := range []*int32{&s.Version, &s.Cversion, &s.Aversion, &s.DataLength, &s.NumChildren} {
		if pick(5) > 0 {
			*field = -1
		}
	}
	if pick(5) > 0 {
		s.EphemeralOwner = -1
	}
	return &s
}
