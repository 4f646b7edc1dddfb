// SPDX-License-Identifier: Apache-2.0

package browse

import (
	"cmp"
	"math"
	"path"
	"slices"
	"strings"

	"paddock/internal/ops/subtree"
	"paddock/internal/ops/value"
)

type childPage struct {
	Total    int     `json:"total"`
	Offset   int     `json:"offset"`
	Children []child `json:"children"`

	limit          int
	around, filter string
}

type child struct {
	Name        string `json:"name"`
	Label       string `json:"label"`
	Readable    bool   `json:"readable"`
	NumChildren int32  `json:"numChildren"`
	DataLength  int32  `json:"dataLength"`
	Ephemeral   bool   `json:"ephemeral"`
}

// A lister serves the pages of children.
type lister struct{ pager subtree.Pager }

func (l *lister) listChildren(r request, parent string) error {
	offset, err1 := r.Int("offset", 0, 0, math.MaxInt32)
	limit, err2 := r.Int("limit", 200, 1, 1000)
	if err := cmp.Or(err1, err2); err != nil {
		return err
	}
	page := childPage{Offset: offset, Children: []child{}, limit: limit, around: r.Query("around"), filter: strings.ToLower(r.Query("filter"))}
	var nodes []subtree.Node
	var err error
	if r.Query("at") != "" {
		nodes, err = r.pastChildren(parent, page.choose)
	} else {
		_, nodes, err = l.pager.Children(r.Context(), r.client, parent, page.choose)
	}
	if err != nil {
		return err
	}
	for _, n := range nodes {
		name := path.Base(n.Path)
		page.Children = append(page.Children,
			child{name, value.Label(name), n.Denied == nil, n.Stat.NumChildren, n.Stat.DataLength, n.Stat.EphemeralOwner != 0})
	}
	return r.JSON(page)
}

// choose returns the names on the page, and sets its offset and total.
func (p *childPage) choose(sorted []string) []string {
	if p.filter != "" {
		sorted = slices.DeleteFunc(slices.Clone(sorted), func(name string) bool { return !strings.Contains(strings.ToLower(value.Label(name)), p.filter) })
	}
	if p.Total = len(sorted); p.around != "" {
		i, _ := slices.BinarySearch(sorted, p.around)
		p.Offset = max(0, min(i, p.Total-1)) / p.limit * p.limit
	}
	sorted = sorted[min(p.Offset, p.Total):]
	return sorted[:min(p.limit, len(sorted))]
}

func (r request) pastChildren(parent string, choose func([]string) []string) ([]subtree.Node, error) {
	m, history, err := r.at()
	if err != nil {
		return nil, err
	}
	return history.Children(r.Context(), parent, m, choose)
}
