// SPDX-License-Identifier: Apache-2.0

package sim

import (
	"math/rand"
	"slices"

	"paddock/internal/test/consistency"
	"paddock/proto"
)

// drawKeeper turns Keeper's operations on for a third of the seeds.
func (r *run) drawKeeper() {
	r.set.keeper = rand.New(rand.NewSource(int64(r.seed)^0x6b656570)).Intn(3) == 0
}

// hasKeeper reports whether the server has keeper.features. The one that is like Apache's has not.
func (s *server) hasKeeper() bool { return s.r.set.keeper && s.id != s.r.set.plain }

// usesKeeper reports whether the client sends Keeper's operations where they are offered. One
// client never does, so that plain writes meet them.
func (c *client) usesKeeper() bool { return c.r.set.keeper && c.number > 0 }

// discover asks for the server's features.
func (c *client) discover() {
	c.ask(consistency.Op{Type: proto.OpGetData}, &proto.PathWatch{Path: proto.FeaturesPath}).discovery = true
}

// discovered checks that no server offers the operations beside a voter that lacks them.
func (c *client) discovered(f consistency.Frame) {
	if c.offered = consistency.Offers(f); c.offered && c.r.set.plain != 0 && !c.r.set.options.Reconfig {
		c.fail("is offered Keeper's operations, which voter %d lacks", c.r.set.plain)
	}
}

// askKeeper sends a random operation on a subtree, and reports whether the server offers that.
func (c *client) askKeeper() bool {
	r := c.r
	if !c.offered {
		if r.chance(0.2) {
			c.discover()
		}
		return false
	}
	op := c.keeper.Random(r.rng.Intn, func() int32 { return r.rng.Int31() }, proto.SessionID(c.session))
	if op.Type == proto.OpListRecursive { // it can block the reader, and a run has only one goroutine
		op.Type = proto.OpGetData
	}
	reads := op.Type == proto.OpGetData
	if reads {
		c.ask(consistency.Op{Type: proto.OpSync}, &proto.Path{Path: "/"})
	}
	c.ask(op, op.Record("")).synced = reads && !c.readOnly
	return true
}

// traceKeeper notes the success of an operation, so that a test can see that runs reach each.
func (c *client) traceKeeper(q *request) {
	if c.offered && q.code() == proto.OK {
		c.r.trace("did-"+q.op.Type.String(), q.session)
	}
}

// ephemeral reports whether op may create an ephemeral znode.
func ephemeral(op consistency.Op) bool {
	return op.Session != 0 || slices.ContainsFunc(op.Steps, ephemeral)
}

// code returns the outcome in the reply: for a multi, that of the step which has failed.
func (q *request) code() proto.Code {
	for _, s := range q.result.Steps {
		if s.Code != proto.OK {
			return s.Code
		}
	}
	return q.result.Code
}
