// SPDX-License-Identifier: Apache-2.0

package consistency

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/anishathalye/porcupine"

	"paddock/proto"
)

// input is an operation as passed to porcupine.
type input struct {
	Op
	// chained is set if the zxids of all writes are known, which leaves one order to try.
	// after is then the zxid of the preceding write.
	chained bool
	after   proto.Zxid
}

// accepts does op and reports whether the server may have answered r.
func (s *znodes) accepts(op input, r Result) bool {
	want := s.step(op.Op, r.Zxid)
	switch {
	case op.chained:
		if s.zxid != op.after {
			return false
		}
		if writes(op.Type) {
			s.zxid = r.Zxid
		}
	case r.Zxid != 0:
		// Every write takes its own zxid, even if it fails. A read shows the state at the zxid in
		// its reply.
		if r.Zxid < s.zxid || writes(op.Type) && r.Zxid == s.zxid {
			return false
		}
		s.zxid = r.Zxid
	}
	return r.Unknown || same(want, r)
}

func same(want, got Result) bool {
	return want.Code == got.Code && want.Value == got.Value && want.Version == got.Version && want.Owner == got.Owner &&
		want.Present == got.Present && slices.EqualFunc(want.Steps, got.Steps, same)
}

var model = porcupine.Model{
	Init: func() any { return znodes{} },
	Step: func(state, in, output any) (bool, any) {
		s := state.(znodes)
		ok := s.accepts(in.(input), output.(Result))
		return ok, s
	},
	DescribeOperation: func(in, output any) string { return Entry{Op: in.(input).Op, Result: output.(Result)}.String() },
	DescribeState:     func(state any) string { return fmt.Sprintf("%+v", state.(znodes)) },
}

// Entry is one operation of a history with its times.
type Entry struct {
	Client       int
	Session      proto.SessionID // with Xid, identifies the operation in the log
	Xid          int32
	Op           Op
	Result       Result
	Call, Return time.Duration // since the history began
}

func (e Entry) String() string {
	var b strings.Builder
	describe(&b, e.Op)
	switch {
	case e.Result.Unknown:
		fmt.Fprintf(&b, " -> ? %v", e.Result.Zxid)
	default:
		fmt.Fprintf(&b, " -> %+v", e.Result)
	}
	return b.String()
}

func describe(b *strings.Builder, op Op) {
	fmt.Fprintf(b, "%v", op.Type)
	switch op.Type {
	case proto.OpMulti, proto.OpMultiRead:
		for i := range op.Steps {
			b.WriteString(" [")
			describe(b, op.Steps[i])
			b.WriteString("]")
		}
	case proto.OpCloseSession:
		fmt.Fprintf(b, " %v", op.Session)
	case proto.OpGetChildren:
	default:
		fmt.Fprintf(b, " %s", Paths[op.Node])
		creates := op.Type == proto.OpCreate || op.Type == proto.OpCreateIfNotExists
		if creates || op.Type == proto.OpSetData {
			fmt.Fprintf(b, "=%d", op.Value)
		}
		if creates && op.Session != 0 {
			fmt.Fprintf(b, " of %v", op.Session)
		}
		if op.Type == proto.OpRemoveRecursive {
			fmt.Fprintf(b, " at most %d", op.Limit)
		} else if !creates && writes(op.Type) {
			fmt.Fprintf(b, " v%d", op.Version)
		}
		if op.Stat != nil {
			fmt.Fprintf(b, " %+v", *op.Stat)
		}
	}
}

// Verdict is what Linearizable found.
type Verdict struct {
	porcupine.CheckResult
	info porcupine.LinearizationInfo
}

// Picture writes a page that shows the history and where it goes wrong.
func (v Verdict) Picture(file string) error { return porcupine.VisualizePath(model, v.info, file) }

// Linearizable searches for an order of the operations that agrees with real time, the
// zxids and every result. After limit it returns porcupine.Unknown; 0 means no limit. No
// znode exists initially.
func Linearizable(h []Entry, limit time.Duration) Verdict {
	end := time.Duration(0)
	for _, e := range h {
		end = max(end, e.Return, e.Call)
	}
	before := chain(h)
	ops := make([]porcupine.Operation, 0, len(h))
	for _, e := range h {
		back := e.Return
		if e.Result.Unknown {
			if !writes(e.Op.Type) {
				continue
			}
			if back == 0 {
				back = end + 1
			}
		}
		in := input{Op: e.Op}
		if before != nil && e.Result.Zxid != 0 {
			in.chained, in.after = true, before(e)
		}
		ops = append(ops, porcupine.Operation{ClientId: e.Client, Input: in, Call: int64(e.Call), Output: e.Result, Return: int64(back)})
	}
	res, info := porcupine.CheckOperationsVerbose(model, ops, limit)
	return Verdict{res, info}
}

// chain returns a function that gives the zxid of the write before an operation. It
// returns nil unless all writes have zxids (see Resolve).
func chain(h []Entry) func(Entry) proto.Zxid {
	var zxids []proto.Zxid
	for _, e := range h {
		if writes(e.Op.Type) {
			if e.Result.Zxid == 0 {
				return nil
			}
			zxids = append(zxids, e.Result.Zxid)
		}
	}
	slices.Sort(zxids)
	return func(e Entry) proto.Zxid {
		z := e.Result.Zxid
		if !writes(e.Op.Type) {
			z++
		}
		i, _ := slices.BinarySearch(zxids, z)
		if i == 0 {
			return 0
		}
		return zxids[i-1]
	}
}

// Explain describes why Linearizable rejected a history: the first operation, in zxid
// order, that contradicts the model or real time. It returns nil if there is none or if
// zxids are missing.
func Explain(h []Entry) error {
	if chain(h) == nil {
		return nil
	}
	h = slices.DeleteFunc(slices.Clone(h), func(e Entry) bool { return e.Result.Zxid == 0 })
	slices.SortStableFunc(h, func(a, b Entry) int {
		if c := cmp.Compare(a.Result.Zxid, b.Result.Zxid); c != 0 {
			return c
		}
		if w := writes(a.Op.Type); w != writes(b.Op.Type) {
			if w {
				return -1
			}
			return 1
		}
		return cmp.Compare(a.Call, b.Call)
	})
	var (
		s      znodes
		latest Entry // the entry with the latest Call
	)
	for _, e := range h {
		if want := s.step(e.Op, e.Result.Zxid); !e.Result.Unknown && !same(want, e.Result) {
			return fmt.Errorf("client %d at %v: %v; the model says %+v", e.Client, e.Call, e, want)
		}
		if e.Return != 0 && e.Return < latest.Call {
			return fmt.Errorf("client %d: %v was over at %v, before client %d began at %v, an older zxid: %v", e.Client, e, e.Return, latest.Client, latest.Call, latest)
		}
		if e.Call > latest.Call {
			latest = e
		}
	}
	return nil
}
