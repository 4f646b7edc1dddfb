// SPDX-License-Identifier: Apache-2.0

package consistency

import "paddock/proto"

// The model has Nodes siblings, so one getChildren shows which of them exist. The rest of AllNodes
// lie below the first two.
const Nodes, AllNodes = 6, 10

// Paths has the path of each znode of the model, below some parent. Parents come first.
var Paths = [AllNodes]string{"/0", "/1", "/2", "/3", "/4", "/5", "/0/a", "/0/b", "/0/a/x", "/1/a"}

// parents has the parent of each znode, or -1.
var parents = [AllNodes]int{-1, -1, -1, -1, -1, -1, 0, 0, 6, 1}

// Op is what a client asks of the model.
type Op struct {
	Type    proto.OpCode // create, delete, setData, check, getData, exists, getChildren, multi, multiRead, closeSession; see also keeper.go
	Node    int
	Value   int32 // the value to write, unique within a history
	Version int32 // the expected version; -1 matches any
	// Session is the owner of a created znode (0: none), or the session that ends.
	Session proto.SessionID
	Steps   []Op // of a multi or multiRead

	Limit uint32      // of a removeRecursive
	Stat  *proto.Stat // of a checkStat
}

// Result is the reply that the client got. A zero Zxid means unknown.
type Result struct {
	// Unknown means that the connection broke. The operation may take effect at any time after
	// its call, or never. If Zxid is set, it took effect at that zxid.
	Unknown bool
	Zxid    proto.Zxid
	Code    proto.Code
	Value   int32
	Version int32
	Owner   proto.SessionID
	Present [AllNodes]bool // of getChildren and listRecursive
	Steps   []Result
}

type znode struct {
	exists  bool
	version int32
	value   int32
	owner   proto.SessionID

	children, cversion  int32
	czxid, mzxid, pzxid proto.Zxid // 0 if the history lacks it
}

// znodes is the state of the model. Porcupine requires it to be comparable.
type znodes struct {
	zxid  proto.Zxid // of the last operation whose zxid is known
	nodes [AllNodes]znode
}

// step does op as the transaction z, and returns what a server must answer.
func (s *znodes) step(op Op, z proto.Zxid) Result {
	n := &s.nodes[op.Node]
	switch op.Type {
	case proto.OpCreate:
		return Result{Code: s.create(op, z)}
	case proto.OpCheckNotExists, proto.OpCreateIfNotExists, proto.OpRemoveRecursive, proto.OpCheckStat, proto.OpTryRemove, proto.OpListRecursive:
		return s.keeperStep(op, z)
	case proto.OpCloseSession:
		for i := range s.nodes {
			if s.nodes[i].exists && s.nodes[i].owner == op.Session {
				s.remove(i, z)
			}
		}
		return Result{}
	case proto.OpGetChildren:
		var r Result
		for i := range Nodes {
			r.Present[i] = s.nodes[i].exists
		}
		return r
	case proto.OpMulti:
		return s.multi(op, z)
	case proto.OpMultiRead:
		r := Result{Steps: make([]Result, len(op.Steps))}
		for i := range op.Steps {
			r.Steps[i] = s.step(op.Steps[i], z)
		}
		return r
	}
	switch {
	case !n.exists:
		return Result{Code: proto.ErrNoNode}
	case op.Type == proto.OpGetData:
		return Result{Value: n.value, Version: n.version, Owner: n.owner}
	case op.Type == proto.OpExists:
		return Result{Version: n.version, Owner: n.owner}
	case op.Version != -1 && op.Version != n.version:
		return Result{Code: proto.ErrBadVersion}
	case op.Type == proto.OpDelete && n.children > 0:
		return Result{Code: proto.ErrNotEmpty}
	case op.Type == proto.OpDelete:
		s.remove(op.Node, z)
	case op.Type == proto.OpSetData:
		n.version++
		n.value, n.mzxid = op.Value, z
		return Result{Version: n.version}
	}
	return Result{} // check
}

func (s *znodes) create(op Op, z proto.Zxid) proto.Code {
	switch up := parents[op.Node]; {
	case up >= 0 && !s.nodes[up].exists:
		return proto.ErrNoNode
	case s.nodes[op.Node].exists:
		return proto.ErrNodeExists
	case up >= 0 && s.nodes[up].owner != 0:
		return proto.ErrNoChildrenForEphemeral
	}
	s.nodes[op.Node] = znode{exists: true, value: op.Value, owner: op.Session, czxid: z, mzxid: z, pzxid: z}
	s.tellParent(op.Node, +1, z)
	return proto.OK
}

func (s *znodes) remove(node int, z proto.Zxid) {
	s.nodes[node] = znode{}
	s.tellParent(node, -1, z)
}

func (s *znodes) tellParent(node int, more int32, z proto.Zxid) {
	if up := parents[node]; up >= 0 {
		p := &s.nodes[up]
		p.children, p.cversion, p.pzxid = p.children+more, p.cversion+1, z
	}
}

// multi does all steps or none: an operation that fails is answered with its
// code, those after it with ErrRuntimeInconsistency, those before with 0.
func (s *znodes) multi(op Op, z proto.Zxid) Result {
	next := *s
	r := Result{Steps: make([]Result, len(op.Steps))}
	for i := range op.Steps {
		r.Steps[i] = next.step(op.Steps[i], z)
		if code := r.Steps[i].Code; code != proto.OK {
			for j := range r.Steps {
				r.Steps[j] = Result{}
				if j > i {
					r.Steps[j].Code = proto.ErrRuntimeInconsistency
				}
			}
			r.Steps[i].Code = code
			return r
		}
	}
	*s = next
	return r
}

func writes(t proto.OpCode) bool {
	switch t {
	case proto.OpGetData, proto.OpExists, proto.OpGetChildren, proto.OpMultiRead, proto.OpListRecursive:
		return false
	}
	return true
}
