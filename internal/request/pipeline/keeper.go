// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"strconv"

	"paddock/internal/data/tree"
	"paddock/internal/request/prepare"
	"paddock/internal/request/query"
	"paddock/internal/request/reply"
	"paddock/jute"
	"paddock/proto"
)

// This file decides which clients get ClickHouse Keeper's operations (docs/protocol/keeper.md). lookup returns only
// Apache ZooKeeper's operations, and selectKeeperOp substitutes Keeper's. A learner forwards writes unchanged, so an
// ensemble offers them only while every voter supports them.

// Keeper's variants of getData, multi and multiRead.
var discovery, keeperMulti, keeperMultiRead *operation

// offeredFeatures is what discovery advertises. init adds the feature of each operation.
var offeredFeatures = proto.FeatureMultiRead | proto.FeatureMultiWatches | proto.FeatureMaxRequestSize

func init() {
	like := func(op proto.OpCode) *operation {
		entry := *operations[op]
		return &entry
	}
	discovery, keeperMulti, keeperMultiRead = like(proto.OpGetData), like(proto.OpMulti), like(proto.OpMultiRead)
	discovery.query, keeperMultiRead.query = discover, nil
	keeperMulti.decode = func(multi *prepare.Step, d *jute.Coder) { decodeSteps(multi, d, lookupKeeper) }
	for _, entry := range operations {
		offeredFeatures |= entry.feature
	}
}

// OfferKeeper turns Keeper's operations on or off. Turning them off disconnects the clients that use them, because a
// client discovers features only once per connection. The driver calls it before starting a role whose leader may lack
// these operations.
func (p *Pipeline) OfferKeeper(on bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.keeperOffered.Store(on && p.opt.Keeper)
	if on {
		return
	}
	closed := 0
	for _, c := range p.clients.all() {
		if c.usesKeeperOps.Load() {
			c.drop("")
			closed++
		}
	}
	if closed > 0 { // log a summary, because lines about single connections are rate-limited
		p.opt.Logger.Warn("closed the connections that use ClickHouse Keeper operations: "+
			"keeper.features is no longer confirmed on every voter", "connections", closed)
	}
}

// OffersKeeper reports whether clients get Keeper's operations now.
func (p *Pipeline) OffersKeeper() bool { return p.keeperOffered.Load() }

// tryUseKeeperOps reports whether the client may use Keeper's operations, and if so marks it for OfferKeeper.
func (c *Client) tryUseKeeperOps() bool {
	if !c.srv.keeperOffered.Load() {
		return false
	}
	c.usesKeeperOps.Store(true)
	return c.srv.keeperOffered.Load() // check again, in case OfferKeeper ran before the mark was set
}

// selectKeeperOp replaces req.operation with Keeper's variant, if there is one for this request and client.
func (c *Client) selectKeeperOp(req *request) {
	// ClickHouse is recognised by its first request, which reads a feature znode. That matters because it encodes
	// multiRead differently under the same opcode.
	first := !c.reader.sentRequest
	c.reader.sentRequest = c.reader.sentRequest || req.operation.kind != kindPing
	switch req.op {
	case proto.OpGetData:
		switch path := firstPath(req.body); string(path) {
		case proto.FeaturesPath, proto.APIVersionPath, proto.MaxRequestSizePath:
			req.operation = discovery
			if !c.tryUseKeeperOps() {
				req.refusal = proto.ErrNoNode // even if a client has created that znode
			} else if first && string(path) != proto.MaxRequestSizePath {
				c.reader.isClickHouse = true
			}
		}
	case proto.OpMultiRead:
		if c.reader.isClickHouse {
			req.operation = keeperMultiRead
		}
	case proto.OpMulti:
		if c.srv.keeperOffered.Load() { // batchWrite calls tryUseKeeperOps if a step needs it
			req.operation = keeperMulti
		}
	default:
		if req.operation == unknown && lookupKeeper(req.op) != unknown && c.tryUseKeeperOps() {
			req.operation = lookupKeeper(req.op)
		}
	}
}

// discover serves a getData of one of Keeper's feature znodes. They are not in the tree, so that Apache ZooKeeper does
// not advertise the features if it is started on the same data.
func discover(r *query.Read, out []byte) ([]byte, proto.Code) {
	var q proto.PathWatch
	d := r.Decoder()
	q.Fields(d)
	if d.Err() != nil {
		return out, proto.ErrMarshalling
	}
	data := offeredFeatures.Bytes()
	switch q.Path {
	case proto.APIVersionPath:
		data = []byte("2") // filteredList and multiRead
	case proto.MaxRequestSizePath:
		data = strconv.AppendInt(nil, int64(r.MaxBatch), 10)
	}
	return jute.Append(out, &proto.DataStat{Data: data, Stat: proto.Stat{DataLength: int32(len(data))}}), proto.OK
}

// unsupportedHandshake recognises Keeper's extended handshakes, whose extra fields would be misread. It returns a
// reason that names the ClickHouse setting to turn off, or "". The handshake for use_compression has no extra fields,
// and ClickHouse falls back from it by itself.
func unsupportedHandshake(frame []byte) (why string) {
	const withXid64, withTracing = 11, 12
	var version int32
	d := jute.AliasDecoder(frame)
	d.Int(&version)
	switch version {
	case withXid64:
		return "is ClickHouse with use_xid_64, which only Keeper supports: switch that setting off"
	case withTracing:
		return "is ClickHouse with pass_opentelemetry_tracing_context, which only Keeper supports: switch that setting off, and use_xid_64 too"
	}
	return ""
}

// A keeperApplier is the txnApplier of one of Keeper's writes, which are logged as a multi of standard operations.
// There are two, which differ only in the response.
type keeperApplier bool

const (
	keeperEmpty keeperApplier = false // the response has no body
	keeperPath  keeperApplier = true  // the response has the request's path
)

func (keeperApplier) matches(s *prepare.Step, t *proto.Txn) bool {
	m, ok := t.Body.(*proto.MultiTxn)
	if !ok {
		return false
	}
	stepOps, rest := s.Effect(m.Ops)
	return len(stepOps) > 0 && len(rest) == 0
}

func (e keeperApplier) execute(w tree.Writer, t *proto.Txn, write, prepared *prepare.Step,
	out []byte) ([]byte, proto.Code) {
	return e.applyOps(w, t, t.Body.(*proto.MultiTxn).Ops, write, prepared.Found, out), proto.OK
}

// applyOps applies the operations that s was turned into, and appends the response body.
func (e keeperApplier) applyOps(w tree.Writer, t *proto.Txn, ops []proto.SubTxn, s *prepare.Step, found tree.Found,
	out []byte) []byte {
	for _, op := range ops {
		w.ApplyFound(t, op, found) // found is empty if there are several operations
	}
	if e == keeperPath {
		out = reply.AppendString(out, s.Path)
	}
	return out
}
