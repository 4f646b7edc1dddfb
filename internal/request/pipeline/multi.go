// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"sync"

	"paddock/internal/request/prepare"
	"paddock/internal/request/query"
	"paddock/internal/request/reply"
	"paddock/jute"
	"paddock/proto"
)

// errWriteInRead is the ErrMarshalling of a multiRead that holds writes. Apache ZooKeeper adds an end-of-list marker to
// that response.
const errWriteInRead proto.Code = -1006

// stepPool avoids an allocation: a step escapes to the heap, because it is decoded through a function value.
var stepPool = sync.Pool{New: func() any { return new(prepare.Step) }}

// eachStep decodes a multi or a multiRead, and calls yield for each step. find looks up an opcode. yield must not keep
// the step. After an error, the caller must discard the steps yielded so far.
//
// To return the same errors as Apache ZooKeeper, the first step decides whether all steps must be reads or writes. Only
// at the end is that compared with the kind of request:
//
//	steps         multi           multiRead
//	all writes    OK              errWriteInRead
//	all reads     ErrMarshalling  OK
//	mixed         ErrMarshalling  ErrMarshalling
func eachStep(d *jute.Coder, isMultiRead bool, find func(proto.OpCode) *operation,
	yield func(*operation, *prepare.Step)) proto.Code {
	s, stepsAreReads := stepPool.Get().(*prepare.Step), isMultiRead
	defer stepPool.Put(s)
	for n := 0; ; n++ {
		*s = prepare.Step{}
		var h proto.MultiHeader
		h.Fields(d)
		entry := find(h.Type)
		isReadStep := entry.readStep != nil
		isUnknownStep := !h.Done && entry.step == nil
		endsReadsInMulti := h.Done && stepsAreReads && !isMultiRead
		switch {
		case d.Err() != nil || isUnknownStep || endsReadsInMulti:
			return proto.ErrMarshalling
		case h.Done && stepsAreReads != isMultiRead:
			return errWriteInRead
		case h.Done:
			return proto.OK
		case n == 0:
			stepsAreReads = isReadStep
		}
		s.Op, s.Prepare = h.Type, entry.prepare
		entry.step(s, d)
		mixesKinds := s.Refusal == proto.OK && isReadStep != stepsAreReads
		switch {
		case d.Err() != nil || mixesKinds:
			return proto.ErrMarshalling
		case s.Refusal != proto.OK:
			return s.Refusal
		}
		yield(entry, s)
	}
}

func decodeMulti(multi *prepare.Step, d *jute.Coder) { decodeSteps(multi, d, lookup) }

func decodeSteps(multi *prepare.Step, d *jute.Coder, find func(proto.OpCode) *operation) {
	multi.Refusal = eachStep(d, false, find, func(_ *operation, s *prepare.Step) { multi.Add(s) })
	if multi.Refusal != proto.OK {
		multi.Steps = nil
	}
}

func queryMulti(r *query.Read, out []byte) ([]byte, proto.Code) {
	var steps []query.Step
	code := eachStep(r.Decoder(), true, lookup, func(entry *operation, s *prepare.Step) {
		steps = append(steps, query.Step{Op: s.Op, Path: s.Path, Part: entry.readStep})
	})
	switch code {
	case proto.OK:
		return query.Multi(r, steps, out)
	case errWriteInRead:
		out = reply.AppendMultiHeader(out, proto.MultiEnd)
	}
	return out, proto.ErrMarshalling
}
