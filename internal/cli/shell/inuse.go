// SPDX-License-Identifier: Apache-2.0

package shell

import (
	"context"
	"errors"

	"paddock/internal/ops/znodes/subtree"
	"paddock/internal/security/acl"
	"paddock/proto"
	"paddock/zk"
)

// maxCheckedZnodes bounds the requests of warnOfOtherSessions.
const maxCheckedZnodes = 10_000

// warnOfOtherSessions warns if list closes a znode that another application is using, as its ephemeral
// children show. That application may fail much later, when it next creates one.
// The command's own requests report any error.
func (s *shell) warnOfOtherSessions(ctx context.Context, path string, list []zk.ACL, recursive bool) {
	old, stat, err := s.c.GetACL(ctx, path)
	if err != nil || stat.NumChildren == 0 || stat.NumChildren > maxCheckedZnodes {
		return
	}
	reading := subtree.Reading{Levels: 2}
	if recursive { // a descendant may be open, whatever the ACL of path
		old, reading = zk.OpenACL, subtree.Reading{}
	}
	if acl.PermsOfEveryone(old)&^acl.PermsOfEveryone(list)&^zk.PermAdmin == 0 {
		return
	}
	var owned subtree.Some
	checked := 0
	subtree.Walk(ctx, s.c, path, reading, func(n *subtree.Node) error {
		owner := n.Stat.EphemeralOwner
		if n.Depth > 0 && proto.IsEphemeral(owner) && proto.SessionID(owner) != s.c.SessionID() {
			owned.Add(n.Path)
		}
		checked++
		if checked > maxCheckedZnodes {
			return errors.New("enough znodes were checked")
		}
		return nil
	})
	if owned.Count > 0 {
		s.warn("warning: other sessions own ephemeral znodes below %s: %s. If the new ACL denies "+
			"their applications, they may fail at their next restart or failover.", path, owned)
	}
}
