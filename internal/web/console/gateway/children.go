// SPDX-License-Identifier: Apache-2.0

package gateway

import (
	"errors"
	"slices"

	"paddock/internal/ops/subtree"
	"paddock/internal/ops/znode"
	"paddock/internal/web/console/api"
	"paddock/zk"
)

const defaultPage, maxPage = 100, 1000

type childJSON struct {
	Name string      `json:"name"`
	Stat *znode.Stat `json:"stat,omitempty"` // nil if the caller may not see it
}

type pageJSON struct {
	Path     string      `json:"path"`
	Stat     znode.Stat  `json:"stat"`
	Children []childJSON `json:"children"`
	Next     string      `json:"next,omitempty"`
}

// listChildren pages by name, so a child that lives through all pages is listed exactly once.
func (g *Gateway) listChildren(c *api.Call) error {
	limit, err := c.Int("limit", defaultPage, 1, maxPage)
	if err != nil {
		return err
	}
	client, path, err := g.target(c)
	if err != nil {
		return err
	}
	names, stat, err := client.ChildrenWithStat(c.Context(), path)
	if err != nil {
		return err
	}
	after := c.Query("after")
	names = slices.DeleteFunc(names, func(name string) bool { return name <= after })
	slices.Sort(names)
	page := pageJSON{Path: path, Stat: znode.StatOf(stat), Children: []childJSON{}}
	if len(names) > limit {
		names, page.Next = names[:limit], names[limit-1]
	}
	asked := make([]*zk.Future[zk.OpResult], len(names))
	for i, name := range names {
		asked[i] = client.Async(c.Context(), zk.ExistsOp(subtree.Join(path, name)))
	}
	for i, name := range names {
		switch result, err := asked[i].Wait(); {
		case errors.Is(err, zk.ErrNoAuth):
			page.Children = append(page.Children, childJSON{Name: name})
		case err != nil:
			return err
		case result.Exists:
			page.Children = append(page.Children, childJSON{name, new(znode.StatOf(result.Stat))})
		}
	}
	return c.JSON(page)
}
