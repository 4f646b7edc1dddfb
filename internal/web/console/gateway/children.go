// SPDX-License-Identifier: Apache-2.0

package gateway

import (
	"path"
	"sort"

	"paddock/internal/ops/znodes/znode"
	"paddock/internal/web/console/api"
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
	client, parent, err := g.target(c)
	if err != nil {
		return err
	}
	page, after := pageJSON{Path: parent, Children: []childJSON{}}, c.Query("after")
	stat, nodes, err := g.pager.Children(c.Context(), client, parent, func(names []string) []string {
		names = names[sort.Search(len(names), func(i int) bool { return names[i] > after }):]
		if len(names) > limit {
			names, page.Next = names[:limit], names[limit-1]
		}
		return names
	})
	if err != nil {
		return err
	}
	page.Stat = znode.StatOf(stat)
	for _, n := range nodes {
		child := childJSON{Name: path.Base(n.Path)}
		if n.Denied == nil {
			child.Stat = new(znode.StatOf(n.Stat))
		}
		page.Children = append(page.Children, child)
	}
	return c.JSON(page)
}
