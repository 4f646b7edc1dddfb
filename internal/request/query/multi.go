// SPDX-License-Identifier: Apache-2.0

package query

import (
	"paddock/internal/data/tree"
	"paddock/internal/request/prepare"
	"paddock/internal/request/reply"
	"paddock/jute"
	"paddock/proto"
)

// step is one step of a multiRead.
type step struct {
	op   proto.OpCode
	path string   // valid only in Multi
	null bool     // its path is null
	node tree.Ref // 0 if the znode does not exist
	acl  []proto.ACL
}

// Multi answers a multiRead. Each step has its own result, and all show the same zxid.
func Multi(r *Read, out []byte) ([]byte, proto.Code) {
	var steps []step
	v, size := r.View, int64(0)
	code := prepare.EachStep(r.decoder(), true, func(q prepare.Step) {
		s := step{op: q.Op, path: q.Path, null: jute.IsNull(q.Path)}
		if !s.null {
			s.node = v.Find(q.Path)
		}
		if size += statBytes; s.node != 0 {
			if s.acl = v.ACL(s.node); s.op == proto.OpGetChildren {
				size += v.ChildrenBytes(s.node)
			} else {
				size += int64(v.DataLen(s.node))
			}
		}
		steps = append(steps, s)
	})
	switch {
	case code == prepare.ErrWriteInRead:
		return reply.AppendMultiHeader(out, proto.MultiEnd), proto.ErrMarshalling
	case code != proto.OK:
		return out, proto.ErrMarshalling
	case r.MaxMulti > 0 && size > r.MaxMulti:
		return reply.AppendMultiHeader(out, proto.MultiEnd), proto.ErrBadArguments
	case !r.fits(size):
		return out, ErrMemory
	}
	r.countSteps(steps)
	auth, ids := r.ACL, r.IDs
	r.Build = func(m *tree.Moment, out []byte) ([]byte, proto.Code, bool) {
		code, ok := proto.OK, true
		for i := 0; i < len(steps) && ok && code == proto.OK; i++ {
			switch s := &steps[i]; {
			case s.null:
				code = proto.ErrMarshalling // with the results so far
			case s.node == 0:
				out = reply.AppendMultiError(out, proto.ErrNoNode)
			case !auth.Allowed(s.acl, proto.PermRead, ids):
				out = reply.AppendMultiError(out, proto.ErrNoAuth)
			case s.op == proto.OpGetData:
				out, ok = appendNode(reply.AppendMultiHeader(out, proto.MultiHeader{Type: s.op}), m, s.node)
			default:
				out, ok = m.AppendChildren(reply.AppendMultiHeader(out, proto.MultiHeader{Type: s.op}), s.node)
			}
		}
		return reply.AppendMultiHeader(out, proto.MultiEnd), code, ok
	}
	return out, ErrLong
}

// countSteps records the steps that found their znode. Permissions are checked later, outside the view.
func (r *Read) countSteps(steps []step) {
	for _, s := range steps {
		switch {
		case s.node == 0:
		case s.op == proto.OpGetChildren:
			r.count(s.path, r.nameBytes(s.node))
		default:
			r.count(s.path, r.View.DataLen(s.node))
		}
	}
}
