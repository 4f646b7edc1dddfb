// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"slices"

	"paddock/internal/data/change"
	"paddock/internal/data/tree"
	"paddock/internal/request/prepare"
	"paddock/internal/request/reply"
	"paddock/jute"
	"paddock/proto"
)

// A txnApplier has the code that applies one kind of write and encodes its response. It is a stateless value in the
// dispatch table (ops.go), which the applier goroutine calls.
type txnApplier interface {
	// matches reports whether the leader could have turned the write s into t.
	matches(s *prepare.Step, t *proto.Txn) bool
	// execute applies t to the tree and appends the response body to out. write is the request that produced t.
	// prepared is the same Step if this server prepared t, and otherwise preparedElsewhere.
	execute(w tree.Writer, t *proto.Txn, write, prepared *prepare.Step, out []byte) ([]byte, proto.Code)
}

// execute applies t to the tree, and appends the body of the response to r to out. r may be nil.
func execute(w tree.Writer, t *proto.Txn, r *queuedRequest, prepared *prepare.Step, out []byte) ([]byte, proto.Code) {
	defer w.Done(t.Zxid)
	if e, ok := t.Body.(*proto.ErrorTxn); ok {
		return out, e.Err
	}
	if r == nil {
		w.Apply(t)
		return out, proto.OK
	}
	return r.operation.apply.execute(w, t, &r.write.Step, prepared, out)
}

// A singleApplier handles a write that becomes one transaction of the same type. The function appends the response
// body. n is the created or changed znode: 0 after a delete, or if the tree differs from the leader's.
type singleApplier func(out []byte, v tree.View, body jute.Record, n tree.Ref) []byte

func (singleApplier) matches(s *prepare.Step, t *proto.Txn) bool { return t.Type == s.Op }

func (f singleApplier) execute(w tree.Writer, t *proto.Txn, _, prepared *prepare.Step,
	out []byte) ([]byte, proto.Code) {
	return f(out, w.View(), t.Body, w.ApplyFound(t, proto.SubTxn{Type: t.Type, Body: t.Body}, prepared.Found)), proto.OK
}

// emptyBody is for a write whose response is only a header.
var emptyBody singleApplier = func(out []byte, _ tree.View, _ jute.Record, _ tree.Ref) []byte { return out }

func appendPath(out []byte, _ tree.View, body jute.Record, _ tree.Ref) []byte {
	return reply.AppendString(out, body.(*proto.CreateTxn).Path)
}

func appendCreated(out []byte, v tree.View, body jute.Record, n tree.Ref) []byte {
	if n == 0 {
		return out
	}
	made, _ := change.Of(body, 0)
	st := v.Stat(n)
	st.DataLength = int32(len(made.Data)) // the data of a quota's stats znode has already been rewritten
	return reply.AppendStat(reply.AppendString(out, made.Path), st)
}

func appendStat(out []byte, v tree.View, _ jute.Record, n tree.Ref) []byte {
	if n == 0 {
		return out
	}
	return reply.AppendStat(out, v.Stat(n))
}

func appendNode(out []byte, v tree.View, _ jute.Record, n tree.Ref) []byte {
	if n == 0 {
		return out
	}
	return reply.AppendStat(reply.AppendBuffer(out, v.Data(n)), v.Stat(n))
}

// multiApplier handles a multi, whose response has one result for each step.
type multiApplier struct{}

func (multiApplier) matches(s *prepare.Step, t *proto.Txn) bool {
	m, ok := t.Body.(*proto.MultiTxn)
	// In a standard or a failed multi, each step has become exactly one operation.
	if !ok || !s.Keeper || m.Failed() {
		return ok && len(m.Ops) == len(s.Steps)
	}
	// One of Keeper's steps may become several operations. Effect splits off those of one step, or returns none if they
	// do not fit it. All steps must fit, and no operation may be left over.
	stepOps, rest := m.Ops, m.Ops
	for i := 0; i < len(s.Steps) && len(stepOps) > 0; i++ {
		stepOps, rest = s.Steps[i].Effect(rest)
	}
	return len(stepOps) > 0 && len(rest) == 0
}

func (multiApplier) execute(w tree.Writer, t *proto.Txn, write, prepared *prepare.Step,
	out []byte) ([]byte, proto.Code) {
	body := t.Body.(*proto.MultiTxn)
	if body.Failed() {
		return appendFailedMulti(out, body)
	}
	rest, start := body.Ops, len(out)
	for i := range write.Steps {
		if i == prepare.WarmSteps { // grow once, assuming that the remaining results have a similar size
			out = slices.Grow(out, (len(out)-start)/i*(len(write.Steps)-i+1))
		}
		var found tree.Found
		if i < len(prepared.Steps) {
			found = prepared.Steps[i].Found
		}
		// One of Keeper's steps takes as many operations as it has become. A standard step takes one.
		if s := &write.Steps[i]; s.Keeper {
			var stepOps []proto.SubTxn
			stepOps, rest = s.Effect(rest)
			out = reply.AppendMultiHeader(out, proto.MultiHeader{Type: s.Op})
			out = lookupKeeper(s.Op).apply.(keeperApplier).applyOps(w, t, stepOps, s, found, out)
			continue
		}
		op := rest[0]
		rest = rest[1:]
		h := proto.MultiHeader{Type: op.Type}
		if op.Type == proto.OpCreateContainer || op.Type == proto.OpCreateTTL {
			h.Type = proto.OpCreate2
		}
		out = reply.AppendMultiHeader(out, h)
		n := w.ApplyFound(t, op, found)
		out = lookup(op.Type).apply.(singleApplier)(out, w.View(), op.Body, n)
	}
	return reply.AppendMultiHeader(out, proto.MultiEnd), proto.OK
}

// appendFailedMulti appends the error of each step. The code for the response header is OK, except that ErrSessionMoved
// is returned so that the caller disconnects the client.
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
