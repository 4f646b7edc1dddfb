// SPDX-License-Identifier: Apache-2.0

// Package consistency judges what clients saw of a server. Each judge is a pure function of
// recorded requests, replies and events, so tests can show that it rejects wrong
// histories.
//
//	Linearizable   a concurrent history of znodes with versions, sessions and     znodes.go, keeper.go,
//	               multi, restarts in between: is there one order that explains   linear.go, history.go
//	               every reply, in real time and by zxid?
//	Order          the replies of one connection: in the order of its requests,   order.go
//	               zxids never falling
//	Watches        the frames of one connection against all changes of a tree:    watches.go
//	               every read shows the tree at its zxid, every watch fires for
//	               the change it waited for, once, before anything newer is shown
//
// Conn (wire.go) is the tests' client. Unlike a client library, it exposes frames in the
// order of arrival. frames.go turns operations into requests, and replies into results. Only
// tests use this package.
package consistency
