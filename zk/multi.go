// SPDX-License-Identifier: Apache-2.0

package zk

import (
	"context"
	"errors"
	"fmt"

	"paddock/jute"
	"paddock/proto"
)

// Multi applies ops in order, as one atomic transaction. If the server rejects any
// operation, none is applied, and Multi returns both the results and an error that
// identifies that operation. If ops is empty, Multi sends nothing.
//
// Multi returns [ErrBadArguments] for a read, or for an Op that is valid only for Async.
func (c *Client) Multi(ctx context.Context, ops ...Op) ([]OpResult, error) {
	return c.AsyncMulti(ctx, ops...).Wait()
}

// MultiRead runs ops against one consistent state of the tree. Each must be a [GetOp] or
// a [ChildrenOp]. A failed read sets the Err field of its own result; the returned error
// is non-nil only if the call as a whole fails.
func (c *Client) MultiRead(ctx context.Context, ops ...Op) ([]OpResult, error) {
	return c.AsyncMultiRead(ctx, ops...).Wait()
}

func (c *Client) multi(ctx context.Context, code proto.OpCode, ops []Op) *Future[[]OpResult] {
	if len(ops) == 0 {
		return unsent[[]OpResult](c, nil)
	}
	req := multiRequest{ops: make([]subRequest, len(ops))}
	for i := range ops {
		o := &ops[i]
		rec, err := c.record(o)
		switch {
		case o.asyncOnly():
			err = o.invalid(errors.New("the operation is valid only for Async"))
		case o.reads() != (code == proto.OpMultiRead):
			err = o.invalid(errors.New("a multi cannot mix reads and writes"))
		}
		req.ops[i] = subRequest{code: o.code, path: o.path, rec: rec}
		if e, failed := errors.AsType[*Error](err); failed {
			return unsent[[]OpResult](c, req.ops[i].error(code, i, e.Code, e.Cause))
		}
	}
	r := newRequest(code, &req)
	for i := range ops {
		r.needs |= featuresOf(ops[i].code)
	}
	c.start(ctx, r, "")
	return &Future[[]OpResult]{c: c, r: r, decode: func() ([]OpResult, error) { return c.results(r, req.ops) }}
}

// results decodes the reply to a multi or multiRead.
func (c *Client) results(r *request, ops []subRequest) (results []OpResult, err error) {
	resp := multiResponse{max: len(ops)}
	if err := r.decode(&resp); err != nil {
		return nil, err
	}
	if len(resp.results) != len(ops) {
		return nil, &Error{Op: r.op.String(), Code: ErrMarshalling,
			Cause: fmt.Errorf("%d results for %d operations", len(resp.results), len(ops))}
	}
	for i := range resp.results {
		res := &resp.results[i]
		res.Path = c.rel(res.Path)
		if r.op == proto.OpMulti && res.Err != nil && err == nil {
			err = ops[i].error(r.op, i, res.Err.(proto.Code), nil)
		}
	}
	return resp.results, err
}

type subRequest struct {
	code proto.OpCode
	path string // the caller's
	rec  jute.Record
}

// error returns the error of a multi in which s has the index i.
func (s *subRequest) error(multi proto.OpCode, i int, code proto.Code, cause error) error {
	return &Error{Op: fmt.Sprintf("%s[%d] %s", multi, i, s.code), Path: s.path, Code: code, Cause: cause}
}

// multiRequest is the request of multi and multiRead.
type multiRequest struct{ ops []subRequest }

func (r *multiRequest) Fields(c *jute.Coder) {
	for i := range r.ops {
		h := proto.MultiHeader{Type: r.ops[i].code, Err: -1}
		h.Fields(c)
		r.ops[i].rec.Fields(c)
	}
	end := proto.MultiEnd
	end.Fields(c)
}

// multiResponse is the response of multi and multiRead
// (docs/protocol/requests.md#multi). It supports only decoding.
type multiResponse struct {
	results []OpResult
	max     int // maximum number of results
}

func (r *multiResponse) Fields(c *jute.Coder) {
	for {
		var h proto.MultiHeader
		h.Fields(c)
		if c.Err() != nil || h.Done {
			return
		}
		if len(r.results) == r.max {
			c.Fail(fmt.Errorf("more than %d results", r.max))
			return
		}
		var res OpResult
		if h.Type != proto.OpError && h.Err != proto.OK { // Keeper's form of a failed read has no body
			res.Err = h.Err
		} else {
			res.decode(c, h.Type)
		}
		if c.Err() != nil {
			return
		}
		r.results = append(r.results, res)
	}
}
