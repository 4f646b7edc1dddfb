// SPDX-License-Identifier: Apache-2.0

package prepare

import (
	"paddock/internal/data/tree"
	"paddock/jute"
	"paddock/proto"
)

// Step is a decoded write, or one part of a multi. Its strings and data point into
// the bytes that it was decoded from.
type Step struct {
	Op    proto.OpCode
	Path  string
	Steps []Step     // of a multi
	Found tree.Found // where preparing found the znode, which saves the applier a lookup

	data    []byte
	acl     []proto.ACL
	flags   int32
	version int32
	ttl     int64       // of a create; -1 if the request has none
	perm    int32       // the permission that it needs
	refusal proto.Code  // if not OK, the transaction is this error
	record  jute.Record // of a reconfig or a createSession

	// The bodies of the commonest transactions, kept here to save an allocation.
	createTxn proto.CreateTxn
	setTxn    proto.SetDataTxn
	deleteTxn proto.DeleteTxn
}

// DecodeCreate reads a create, a create2 or a createContainer.
func DecodeCreate(s *Step, d *jute.Coder) {
	var q proto.Create
	q.Fields(d)
	s.Path, s.data, s.acl, s.flags, s.ttl, s.perm = q.Path, q.Data, q.ACL, q.Flags, -1, proto.PermCreate
}

// DecodeCreateTTL reads a createTTL.
func DecodeCreateTTL(s *Step, d *jute.Coder) {
	var q proto.CreateTTL
	q.Fields(d)
	s.Path, s.data, s.acl, s.flags, s.ttl, s.perm = q.Path, q.Data, q.ACL, q.Flags, q.TTL, proto.PermCreate
}

// DecodeDelete reads a delete.
func DecodeDelete(s *Step, d *jute.Coder) {
	var q proto.PathVersion
	q.Fields(d)
	s.Path, s.version, s.perm = q.Path, q.Version, proto.PermDelete
}

// DecodeDeleteContainer reads a deleteContainer and refuses it. Only the server itself
// may ask for one: Apache's server lets any client remove any empty znode with it.
func DecodeDeleteContainer(s *Step, d *jute.Coder) {
	new(proto.Path).Fields(d)
	s.refusal = proto.ErrUnimplemented
}

// DecodeSetData reads a setData.
func DecodeSetData(s *Step, d *jute.Coder) {
	var q proto.SetData
	q.Fields(d)
	s.Path, s.data, s.version, s.perm = q.Path, q.Data, q.Version, proto.PermWrite
}

// DecodeSetACL reads a setACL.
func DecodeSetACL(s *Step, d *jute.Coder) {
	var q proto.SetACL
	q.Fields(d)
	s.Path, s.acl, s.version, s.perm = q.Path, q.ACL, q.Version, proto.PermAdmin
}

// DecodeReconfig reads a reconfig.
func DecodeReconfig(s *Step, d *jute.Coder) {
	s.record = new(proto.Reconfig)
	s.record.Fields(d)
}

// DecodeCreateSession reads the timeout of a new session.
func DecodeCreateSession(s *Step, d *jute.Coder) {
	s.record = new(proto.CreateSessionTxn)
	s.record.Fields(d)
}

// DecodeMulti reads a multi.
func DecodeMulti(s *Step, d *jute.Coder) {
	if s.refusal = EachStep(d, false, func(one Step) { s.Steps = append(s.Steps, one) }); s.refusal != proto.OK {
		s.Steps = nil
	}
}

// Two cases of ErrMarshalling that Apache's server answers differently from the rest.
const (
	errNullACL     proto.Code = -1005 // uses up no zxid
	ErrWriteInRead proto.Code = -1006 // is answered with a stray end of list
)

// EachStep calls yield for each step of a multi, or of a multiRead if reads is set.
// After an error the steps that were yielded are void.
func EachStep(d *jute.Coder, reads bool, yield func(Step)) proto.Code {
	firstReads := reads
	for n := 0; ; n++ {
		var h proto.MultiHeader
		switch h.Fields(d); {
		case d.Err() != nil, h.Done && firstReads && !reads:
			return proto.ErrMarshalling
		case h.Done && firstReads != reads:
			return ErrWriteInRead
		case h.Done:
			return proto.OK
		}
		s := Step{Op: h.Type}
		code := decodeStep(&s, d)
		isRead := s.Op == proto.OpGetData || s.Op == proto.OpGetChildren
		if n == 0 {
			firstReads = isRead
		}
		if d.Err() != nil || code == proto.OK && isRead != firstReads {
			code = proto.ErrMarshalling
		}
		if code != proto.OK {
			return code
		}
		yield(s)
	}
}

// decodeStep reads one step of a multi. There the flags of a create decide its kind
// (docs/protocol/requests.md#multi).
func decodeStep(s *Step, d *jute.Coder) proto.Code {
	switch s.Op {
	case proto.OpCreate, proto.OpCreate2, proto.OpCreateContainer:
		if DecodeCreate(s, d); s.flags < 0 || s.flags > proto.FlagContainer {
			return proto.ErrMarshalling
		}
		if s.acl == nil {
			return errNullACL
		}
	case proto.OpCreateTTL:
		if DecodeCreateTTL(s, d); s.flags >= 0 && s.flags < proto.FlagTTL {
			s.Op, s.ttl = proto.OpCreate, -1
		}
	case proto.OpDelete, proto.OpCheck:
		DecodeDelete(s, d)
	case proto.OpSetData:
		DecodeSetData(s, d)
	case proto.OpGetData, proto.OpGetChildren:
		var q proto.PathWatch
		q.Fields(d)
		s.Path = q.Path
	default:
		return proto.ErrMarshalling
	}
	if s.flags == proto.FlagContainer {
		s.Op = proto.OpCreateContainer
	}
	return proto.OK
}

// Flags returns the flags of a create.
func (s *Step) Flags() int32 { return s.flags }

// ACL returns the list of a create or a setACL, as the client sent it.
func (s *Step) ACL() []proto.ACL { return s.acl }

func (s *Step) ephemeralFlag() bool {
	return s.flags == proto.FlagEphemeral || s.flags == proto.FlagEphemeralSequential
}

// Ephemeral reports whether the write creates an ephemeral znode.
func (s *Step) Ephemeral() bool {
	for i := range s.Steps {
		if s.Steps[i].Ephemeral() {
			return true
		}
	}
	return (s.Op == proto.OpCreate || s.Op == proto.OpCreate2) && s.ephemeralFlag()
}
