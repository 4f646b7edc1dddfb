// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"paddock/internal/data/tree"
	"paddock/internal/request/prepare"
	"paddock/internal/request/reply"
	"paddock/proto"
)

// execute changes the tree by a transaction, and appends the record of its reply to out.
// prepared is the write that t was made from, or an empty one if another server made t.
func execute(w tree.Writer, t *proto.Txn, prepared *prepare.Step, out []byte) ([]byte, proto.Code) {
	defer w.Done(t.Zxid)
	switch body := t.Body.(type) {
	case *proto.ErrorTxn:
		return out, body.Err
	case *proto.MultiTxn:
		if body.Failed() {
			return appendFailedMulti(out, body)
		}
		for i, op := range body.Ops {
			var found tree.Found
			if i < len(prepared.Steps) {
				found = prepared.Steps[i].Found
			}
			h := proto.MultiHeader{Type: op.Type}
			if op.Type == proto.OpCreateContainer || op.Type == proto.OpCreateTTL {
				h.Type = proto.OpCreate2
			}
			out = appendResult(reply.AppendMultiHeader(out, h), w.View(), op, w.ApplyFound(t, op, found))
		}
		return reply.AppendMultiHeader(out, proto.MultiEnd), proto.OK
	}
	op := proto.SubTxn{Type: t.Type, Body: t.Body}
	return appendResult(out, w.View(), op, w.ApplyFound(t, op, prepared.Found)), proto.OK
}

// appendFailedMulti appends the error of each step. The reply itself has no error, but a
// multi that failed with ErrSessionMoved gets no reply, so that code is returned.
func appendFailedMulti(out []byte, body *proto.MultiTxn) (_ []byte, code proto.Code) {
	why := proto.OK
	for _, op := range body.Ops {
		if e, ok := op.Body.(*proto.ErrorTxn); ok {
			why = e.Err
		}
		if why == proto.ErrSessionMoved {
			code = why
		}
		out = reply.AppendMultiError(out, why)
	}
	return reply.AppendMultiHeader(out, proto.MultiEnd), code
}

// appendResult appends the result of an operation that has created or changed znode n.
func appendResult(out []byte, v tree.View, op proto.SubTxn, n tree.Ref) []byte {
	if op.Type == proto.OpCreate {
		return reply.AppendString(out, op.Body.(*proto.CreateTxn).Path)
	}
	if n == 0 { // a delete, or the tree differs from the leader's
		return out
	}
	st := v.Stat(n)
	// The length is that of the request, since a quota's stats znode has other data by now.
	switch t := op.Body.(type) {
	case *proto.CreateTxn:
		out, st.DataLength = reply.AppendString(out, t.Path), int32(len(t.Data))
	case *proto.CreateContainerTxn:
		out, st.DataLength = reply.AppendString(out, t.Path), int32(len(t.Data))
	case *proto.CreateTTLTxn:
		out, st.DataLength = reply.AppendString(out, t.Path), int32(len(t.Data))
	}
	if op.Type == proto.OpReconfig {
		out = reply.AppendBuffer(out, v.Data(n))
	}
	return reply.AppendStat(out, st)
}
