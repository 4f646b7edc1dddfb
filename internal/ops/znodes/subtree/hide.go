// SPDX-License-Identifier: Apache-2.0

package subtree

import (
	"context"
	"slices"

	"paddock/internal/security/acl"
	"paddock/zk"
)

// withoutPublicRead returns an ACL for the time between old and final. It allows all the writes that old does, so the
// copy can go on, and the reads of final, so an interrupted copy can be repeated.
func withoutPublicRead(old, final []zk.ACL) []zk.ACL {
	list := slices.DeleteFunc(slices.Clone(old), masked) // without its hash, an entry admits nobody
	for i := range list {
		if list[i].Scheme == acl.World {
			list[i].Perms &^= zk.PermRead
		}
	}
	return append(list, final...)
}

// hideFirst keeps anonymous readers out of each public znode that gets closed data, because a plan sets the final ACLs
// only after the data.
func (p *Copy) hideFirst(ctx context.Context) error {
	hides := batcher[step]{maxItems: window, maxBytes: windowBytes}
	hides.send = func(steps []step) error {
		return Each(len(steps), func(i int) error {
			_, err := p.plan.Client.SetACL(ctx, steps[i].Path, steps[i].Unreadable, steps[i].Seen.ACL-1)
			return err
		})
	}
	err := p.writes.Each(func(s *step) error {
		if s.Unreadable == nil {
			return nil
		}
		return hides.add(*s, s.size())
	})
	if err != nil {
		return err
	}
	return hides.flush()
}
