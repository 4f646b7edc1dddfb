// SPDX-License-Identifier: Apache-2.0

package browse

import (
	"context"
	"fmt"

	"paddock/internal/ops/subtree"
	"paddock/internal/web/console/api"
)

type deletion struct {
	consent
	Path string `json:"path"`
}

func deleteSubtree(r request, b *deletion) error {
	if b.Path == "/" {
		return api.BadRequest("the root cannot be deleted")
	}
	p, size, ephemerals := newReport(), 0, 0
	plan, err := subtree.NewDeletion(r.Context(), r.client, b.Path, func(n *subtree.Node) {
		p.add(subtree.Change{Action: subtree.Delete, Path: n.Path, Seen: subtree.Versions{Czxid: n.Stat.Czxid, ACL: n.Stat.Aversion}})
		if size += int(n.Stat.DataLength); n.Stat.EphemeralOwner != 0 {
			ephemerals++
		}
	})
	if err != nil {
		return refusal(err)
	}
	defer plan.Close()
	if p.Summary = ", with " + count(size, "byte"); ephemerals > 0 {
		p.Warnings = append(p.Warnings, fmt.Sprintf("this takes %s from running clients, which may hold locks with them", count(ephemerals, "ephemeral znode")))
	}
	return r.carryOut(p, b.consent, func() error { return r.write(plan, "Delete again to see what is left.") })
}

// steadily returns the context for a write of many transactions. A closed tab must not leave it half done.
func (r request) steadily() context.Context { return context.WithoutCancel(r.Context()) }
