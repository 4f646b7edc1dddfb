// SPDX-License-Identifier: Apache-2.0

// Package recipes builds locks, elections, barriers, queues, counters, caches and service
// discovery on a [zk.Client]. It works with paddock and Apache ZooKeeper.
//
// A recipe keeps its znodes at one path, and creates any missing parents. It names and
// encodes them as Apache Curator does or, with [WithLayout], as kazoo does, so Go, Java
// and Python programs can share a recipe.
//
// # Failures
//
// Calls retry after a lost connection unless their documentation says otherwise. A call
// fails when its context is done or the client stops. A failed call cleans up its znodes:
// it waits up to 250 ms for each deletion, then lets it finish in the background. To keep
// working after a session expires, use a [Connector].
//
// Errors may be wrapped, so test for them with [errors.Is].
//
// # Receipts
//
// If the connection breaks during a write, the client cannot tell whether the server
// applied it. To apply such a write exactly once, [Barrier], [Value], [Counter] and the
// queues' Put methods use a receipt: a uniquely named ephemeral znode that is created in
// the same transaction as the write and deleted afterwards. If the receipt exists after a
// reconnect, the write succeeded. If an ACL or a quota forbids the receipt, the write
// proceeds without one, and a lost reply may result in [ErrUnknownOutcome].
package recipes

import (
	"encoding/hex"
	"strings"
	"uuid"

	"paddock/zk"
)

// A Layout is a convention for the names and the data of a recipe's znodes. All
// users of a path must have the same layout.
type Layout int

// The layouts.
const (
	Curator Layout = iota // Apache Curator's layout, the default; a recipe's own directory is a container znode
	Kazoo                 // kazoo's layout, which uses no container znodes
)

// An Option configures a recipe.
type Option func(*options)

type options struct {
	layout Layout
	acl    []zk.ACL
	dirACL []zk.ACL // of parents; nil means acl
	id     string

	lockPath string // of a queue
}

// WithLayout selects the layout. The default is [Curator].
func WithLayout(l Layout) Option { return func(o *options) { o.layout = l } }

// WithACL sets the access control list of the znodes that a recipe creates. The
// default is [zk.OpenACL].
func WithACL(acl []zk.ACL) Option { return func(o *options) { o.acl = acl } }

// WithParentACL sets the access control list of the parents that a recipe creates,
// including its own directory. It must let the caller create children. The default is the
// ACL set by [WithACL].
func WithParentACL(acl []zk.ACL) Option { return func(o *options) { o.dirACL = acl } }

// WithID names the caller in a lock, a semaphore, an election or a barrier. The
// id is the data of the caller's znode, and is empty by default.
func WithID(id string) Option { return func(o *options) { o.id = id } }

// base is what every recipe has. It is immutable.
type base struct {
	c    *zk.Client
	path string
	home string // the recipe's own directory, which holds no data of others
	options

	joined bool   // the contender has been in the line before, so it does not refuse another family
	inLine func() // if set, is called whenever a contender has seen its znode in the line
}

func newBase(c *zk.Client, path string, opts []Option) base {
	b := base{c: c, path: path, home: path, options: options{acl: zk.OpenACL}}
	for _, opt := range opts {
		opt(&b.options)
	}
	if b.dirACL == nil {
		b.dirACL = b.acl
	}
	return b
}

// at returns a copy of b with another path.
func (b base) at(path string) base {
	b.path = path
	return b
}

// child returns the path of a child. Unlike path.Join it keeps an invalid path
// invalid, so that the client reports it.
func (b base) child(name string) string {
	switch b.path {
	case "":
		return name
	case "/":
		return "/" + name
	}
	return b.path + "/" + name
}

// split returns the parent and the name of a znode.
func split(path string) (dir, name string) {
	i := strings.LastIndexByte(path, '/')
	if i == 0 {
		return "/", path[1:]
	}
	return path[:max(i, 0)], path[i+1:]
}

// uuid returns a random UUID, as the layout writes it.
func (l Layout) uuid() string {
	u := uuid.NewV4()
	if l == Kazoo {
		return hex.EncodeToString(u[:])
	}
	return u.String()
}

// protect puts a UUID before name, for [base.createProtected].
func (l Layout) protect(name string) string {
	if l == Kazoo {
		return l.uuid() + name
	}
	return "_c_" + l.uuid() + "-" + name
}
