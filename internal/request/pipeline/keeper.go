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

// This file decides who gets ClickHouse Keeper's operations (docs/protocol/keeper.md). lookup knows
// only Apache's rows, and extend replaces its result. A learner forwards a write as it is, so in
// an ensemble they are offered only while the driver says that every voter can serve them.

// These rows take the place of Apache's.
var discovery, keeperMulti, keeperMultiRead *operation

// offeredFeatures is what discovery advertises: what the rows have, and what this file adds.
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

// OfferKeeper starts or ends the offer in an ensemble. At its end the clients that rely on it are
// disconnected, since they ask only once on a connection. The driver calls it before the role
// whose leader may not know the operations.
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
	if closed > 0 { // one line, since those of single connections may be left out
		p.opt.Logger.Warn("closed the connections that use ClickHouse Keeper operations: "+
			"keeper.features is no longer confirmed on every voter", "connections", closed)
	}
}

// OffersKeeper reports whether clients get Keeper's operations now.
func (p *Pipeline) OffersKeeper() bool { return p.keeperOffered.Load() }

// useKeeperOps reports whether the client may use Keeper's operations. If so, OfferKeeper knows that it does.
func (c *Client) useKeeperOps() bool {
	if !c.srv.keeperOffered.Load() {
		return false
	}
	c.usesKeeperOps.Store(true)
	return c.srv.keeperOffered.Load() // again, or the offer could end unnoticed between the two
}

// selectKeeperOp gives a call Keeper's row, if that is the one for it.
func (c *Client) selectKeeperOp(req *request) {
	first := !c.reader.sentRequest
	c.reader.sentRequest = c.reader.sentRequest || req.operation.kind != kindPing
	switch req.op {
	case proto.OpGetData:
		switch path := firstPath(req.body); string(path) {
		case proto.FeaturesPath, proto.APIVersionPath, proto.MaxRequestSizePath:
			req.operation = discovery
			if !c.useKeeperOps() {
				req.refusal = proto.ErrNoNode // whatever a client has stored there
			} else if first && string(path) != proto.MaxRequestSizePath {
				c.reader.keeperForm = true
			}
		}
	case proto.OpMultiRead:
		if c.reader.keeperForm {
			req.operation = keeperMultiRead
		}
	case proto.OpMulti:
		if c.srv.keeperOffered.Load() { // gather calls rely if a step needs it
			req.operation = keeperMulti
		}
	default:
		if req.operation == unknown && lookupKeeper(req.op) != unknown && c.useKeeperOps() {
			req.operation = lookupKeeper(req.op)
		}
	}
}

// discover answers a getData of a znode that describes the server. No tree has these, so that
// Apache's server does not advertise them from the same files.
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

// unsupportedHandshake names the setting with which ClickHouse sends a handshake of Keeper's, or returns "".
// Such a handshake has more fields after its protocol version, so the rest would be misread. The one for
// use_compression has none, and ClickHouse then falls back by itself.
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

// An keeperApplier is the outcome of one of Keeper's writes, which is logged as a multi of what it has
// changed. It is true if the reply has the request's path.
type keeperApplier bool

const (
	noReply   keeperApplier = false
	pathReply keeperApplier = true
)

func (keeperApplier) matches(s *prepare.Step, t *proto.Txn) bool {
	m, ok := t.Body.(*proto.MultiTxn)
	if !ok {
		return false
	}
	own, rest := s.Effect(m.Ops)
	return len(own) > 0 && len(rest) == 0
}

func (e keeperApplier) execute(w tree.Writer, t *proto.Txn, asked, prepared *prepare.Step, out []byte) ([]byte, proto.Code) {
	return e.applyOps(w, t, t.Body.(*proto.MultiTxn).Ops, asked, prepared.Found, out), proto.OK
}

// applyOps changes the tree by the operations that s has become, and appends its record.
func (e keeperApplier) applyOps(w tree.Writer, t *proto.Txn, ops []proto.SubTxn, s *prepare.Step, found tree.Found, out []byte) []byte {
	for _, op := range ops {
		w.ApplyFound(t, op, found) // a step that becomes several has found nothing
	}
	if e == pathReply {
		out = reply.AppendString(out, s.Path)
	}
	return out
}
