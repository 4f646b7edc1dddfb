// SPDX-License-Identifier: Apache-2.0

package browse

import (
	"cmp"
	"context"
	"fmt"

	"paddock/internal/data/tree"
	"paddock/internal/ops/progress"
	"paddock/internal/ops/subtree"
	"paddock/internal/web/console/api"
	"paddock/proto"
)

// deleteBatch is the znodes in a transaction, as in the shell's deleteall.
const deleteBatch = 1000

type deletion struct {
	consent
	Path string `json:"path"`
}

func deleteSubtree(r request, b *deletion) error {
	switch {
	case b.Path == "/":
		return api.BadRequest("the root cannot be deleted")
	case tree.Contains(proto.ZookeeperPath, r.client.Chroot()+b.Path):
		return refusal(subtree.ErrReserved)
	}
	p, size, ephemerals := newReport(), 0, 0
	err := subtree.Walk(r.Context(), r.client, b.Path, subtree.Reading{}, func(n *subtree.Node) error {
		p.add(subtree.Change{Action: subtree.Delete, Path: n.Path})
		if size += int(n.Stat.DataLength); n.Stat.EphemeralOwner != 0 {
			ephemerals++
		}
		return n.Denied // nobody can say what the deletion would take
	})
	if err != nil {
		return err
	}
	if p.Summary = ", with " + count(size, "byte"); ephemerals > 0 {
		p.Warnings = append(p.Warnings, fmt.Sprintf("this takes %s from running clients, which may hold locks with them", count(ephemerals, "ephemeral znode")))
	}
	return r.carryOut(p, b.consent, func() error {
		var first error
		deleted, err := subtree.DeleteAll(r.steadily(), r.client, b.Path, deleteBatch, progress.None, func(e error) { first = cmp.Or(first, e) })
		if err = cmp.Or(first, err); err != nil && (deleted > 0 || subtree.InDoubt(err)) {
			return stopped("stopped after %d of %d znodes: %v", deleted, p.Total, err)
		}
		return err
	})
}

// steadily returns the context for a write of many transactions. A closed tab must not leave it half done.
func (r request) steadily() context.Context { return context.WithoutCancel(r.Context()) }
