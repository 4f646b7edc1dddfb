// SPDX-License-Identifier: Apache-2.0

package browse

import (
	"context"
	"fmt"
	"strings"

	"paddock/internal/ops/znodes/subtree"
	"paddock/internal/sys/display"
	"paddock/internal/web/console/api"
)

type deletion struct {
	consent
	Path  string   `json:"path"`
	Paths []string `json:"paths"`
}

// maxRoots bounds the subtrees of one deletion. It is the longest page of children.
const maxRoots = 1000

// roots returns the subtrees to delete.
func (b *deletion) roots() ([]string, error) {
	roots := b.Paths
	switch {
	case roots == nil:
		roots = []string{b.Path}
	case b.Path != "":
		return nil, api.BadRequest("give either path or paths")
	case len(roots) == 0 || len(roots) > maxRoots:
		return nil, api.BadRequest("paths must name from 1 to %d znodes", maxRoots)
	}
	for i, root := range roots {
		if root == "/" {
			return nil, api.BadRequest("the root cannot be deleted")
		}
		for j, other := range roots {
			if i != j && strings.HasPrefix(other+"/", root+"/") {
				return nil, api.BadRequest(`the parameter "paths" includes %s, `+
					"which is already covered by deleting %s", other, root)
			}
		}
	}
	return roots, nil
}

func deleteSubtree(r request, b *deletion) error {
	roots, err := b.roots()
	if err != nil {
		return err
	}
	r.Subject = strings.Join(roots, ",")
	p, size, ephemerals := newReport(b.consent), 0, 0
	plan, err := subtree.NewDeletion(r.Context(), r.Site(r.client), roots, func(n *subtree.Node) {
		p.add(changeOf(subtree.Delete, n), nil, nil)
		if size += int(n.Stat.DataLength); n.Stat.EphemeralOwner != 0 {
			ephemerals++
		}
	})
	if err != nil {
		return refusal(err)
	}
	defer plan.Close()
	if p.Summary = ", with " + display.Count(size, "byte"); ephemerals > 0 {
		p.Warnings = append(p.Warnings, fmt.Sprintf("this deletes %s of running clients, which may lose their locks",
			display.Count(ephemerals, "ephemeral znode")))
	}
	return r.carryOut(p, func() error {
		return r.write(plan, "Start the deletion again to preview the remaining znodes.")
	})
}

// changeOf describes a write that takes any value of n.
func changeOf(action subtree.Action, n *subtree.Node) subtree.Change {
	seen := subtree.Versions{Czxid: n.Stat.Czxid, ACL: n.Stat.Aversion}
	return subtree.Change{Action: action, Path: n.Path, Seen: seen}
}

// steadily returns the context for a write of many transactions. A closed tab must not leave it half done.
func (r request) steadily() context.Context { return context.WithoutCancel(r.Context()) }
