// SPDX-License-Identifier: Apache-2.0

package zk

import (
	"context"
	"errors"
	"time"

	"paddock/jute"
	"paddock/proto"
)

// Features asks the connected server which ClickHouse Keeper extensions it supports.
// These are additional operations, such as [ListOp]. Apache ZooKeeper supports none, and
// paddock supports them only with keeper.features=true. The result can change during a
// session.
//
// There is no need to call Features before using an extension: the client checks on each
// connection before it first sends one. If the server does not support the operation, the
// call fails with [ErrUnimplemented] without being sent.
func (c *Client) Features(ctx context.Context) (proto.Features, error) {
	r := c.discovery()
	c.start(ctx, r, proto.FeaturesPath)
	if c.wait(r); r.err != nil || !settles(r.code) {
		return 0, r.failure()
	}
	return featuresIn(r), nil
}

// An offer is what the client knows of the features of the connected server. It ends with the
// connection, which a server closes when it stops offering something.
type offer struct {
	features proto.Features
	until    time.Duration // a missing feature is asked for again from then on; see Client.now
	asked    bool          // the reply to the client's own discovery is due
}

// lackLasts is how long the client believes that a server lacks a feature. A server may begin to
// offer it at any time, as when the last of Apache's voters leaves.
const lackLasts = 10 * time.Second

// errNotOffered is the Cause of an [ErrUnimplemented] for one of Keeper's operations.
var errNotOffered = errors.New("the server does not offer this operation of ClickHouse Keeper")

// discovery returns the request for the server's features (docs/protocol/keeper.md#discovery).
func (c *Client) discovery() *request {
	r := newRequest(proto.OpGetData, &proto.PathWatch{Path: proto.FeaturesPath})
	r.arm = func(code proto.Code) error {
		if settles(code) {
			c.offer.features, c.offer.until = featuresIn(r), c.now()+lackLasts
		}
		return nil
	}
	return r
}

// ask returns the client's own discovery, for which the head of the queue waits. If the server
// refuses it, for example by throttling, that request fails in its place. The caller must hold c.mu.
func (c *Client) ask(waiting *request) *request {
	r := c.discovery()
	note := r.arm
	r.arm = func(code proto.Code) error {
		c.offer.asked = false
		if !settles(code) && !waiting.finished && waiting.sent == 0 {
			c.dropped++
			c.finish(waiting, code)
		}
		c.wake()
		return note(code)
	}
	c.offer.asked = true
	return r
}

// settles reports whether a reply to a discovery tells what the server offers.
func settles(code proto.Code) bool {
	return code == proto.OK || code == ErrNoNode || code == ErrNoAuth
}

// featuresIn reads the reply to a discovery. A znode that some client has created at that path
// has a czxid, and says nothing about the server.
func featuresIn(r *request) proto.Features {
	var reply proto.DataStat
	if r.code != proto.OK || jute.Unmarshal(r.body, &reply) != nil || reply.Stat.Czxid != 0 {
		return 0
	}
	return proto.ParseFeatures(reply.Data)
}
