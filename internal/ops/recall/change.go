// SPDX-License-Identifier: Apache-2.0

package recall

import (
	"bytes"
	"context"
	"slices"

	"paddock/internal/data/change"
	"paddock/internal/ops/past"
	"paddock/proto"
	"paddock/zk"
)

// Change returns the data and the ACL of a znode before and after a transaction. A result is nil
// if the znode did not exist.
func (r *Reader) Change(ctx context.Context, path string, z proto.Zxid) (before, after *past.Znode, err error) {
	at, last := r.abs(path), lastACLs{}
	if err = r.archive.take(ctx); err != nil { // some files make it load a tree
		return nil, nil, err
	}
	before, _, err = r.files.Znode(ctx, past.AtZxid(z).Before(), at)
	if <-r.archive.turn; err != nil {
		return nil, nil, err
	}
	var lists [][]zk.ACL
	if before != nil {
		after, lists = new(*before), append(lists, before.ACL)
	}
	err = r.files.Changes(ctx, past.Query{Path: at, Since: past.AtZxid(z)}, func(c past.Change) error {
		if c.Path == at {
			if last.note(c); c.Zxid == z {
				after = apply(after, c)
			}
		}
		return nil
	}, func(past.Gap) error { return nil }) // Znode has found the transaction
	if err != nil {
		return nil, nil, err
	}
	if after != nil {
		lists = append(lists, after.ACL)
	}
	if err := r.check(ctx, last, z-1, at, lists...); err != nil {
		return nil, nil, err
	}
	return r.shown(before), r.shown(after), nil
}

func apply(z *past.Znode, c past.Change) *past.Znode {
	switch {
	case c.Op == change.Create:
		return &past.Znode{Path: c.Path, Data: bytes.Clone(c.Data), ACL: slices.Clone(c.ACL)}
	case c.Op == change.Delete || z == nil:
		return nil
	case c.Op == change.SetData:
		z.Data = bytes.Clone(c.Data)
	default:
		z.ACL = slices.Clone(c.ACL)
	}
	return z
}
