// SPDX-License-Identifier: Apache-2.0

package browse

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"paddock/internal/ops/progress"
	"paddock/internal/ops/znodes/subtree"
	"paddock/internal/sys/display"
	"paddock/internal/web/console/api"
	"paddock/zk"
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
		p.passing = p.Warnings
	}
	var job applier = plan
	if b.AcceptChanges {
		job = persistentDeletion{plan, r.Site(r.client), roots}
	}
	return r.carryOut(p, func() error {
		return r.write(job, "Start the deletion again to preview the remaining znodes.")
	})
}

// A persistentDeletion also deletes what other clients create meanwhile.
type persistentDeletion struct {
	*subtree.Copy
	site  *subtree.Site
	roots []string
}

// deletionRounds bounds the further plans. Each has only what is left, so it is quick.
const deletionRounds = 10

func (d persistentDeletion) Apply(ctx context.Context, line progress.Reporter) (int, error) {
	done, err := d.Copy.Apply(ctx, line)
	for round := 0; round < deletionRounds && subtree.Overtaken(err); round++ {
		err = nil
		for _, root := range d.roots {
			n, failure := d.deleteRest(ctx, root, line)
			done, err = done+n, cmp.Or(err, failure)
		}
	}
	return done, err
}

func (d persistentDeletion) deleteRest(ctx context.Context, root string, line progress.Reporter) (int, error) {
	rest, err := subtree.NewDeletion(ctx, d.site, []string{root}, func(*subtree.Node) {})
	if errors.Is(err, zk.ErrNoNode) {
		return 0, nil
	}
	if err != nil {
		return 0, err
	}
	defer rest.Close()
	return rest.Apply(ctx, line)
}

// changeOf describes a write that takes any value of n.
func changeOf(action subtree.Action, n *subtree.Node) subtree.Change {
	seen := subtree.Versions{Czxid: n.Stat.Czxid, ACL: n.Stat.Aversion}
	return subtree.Change{Action: action, Path: n.Path, Seen: seen}
}

// steadily returns the context for a write of many transactions. A closed tab must not leave it half done.
func (r request) steadily() context.Context { return context.WithoutCancel(r.Context()) }
