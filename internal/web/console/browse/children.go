// SPDX-License-Identifier: Apache-2.0

package browse

import (
	"cmp"
	"errors"
	"math"
	"net/http"
	"path"
	"slices"
	"strings"

	"paddock/internal/ops/history/past"
	"paddock/internal/ops/znodes/subtree"
	"paddock/internal/ops/znodes/value"
	"paddock/internal/web/console/api"
	"paddock/zk"
)

const (
	maxSortedByStat = 2000     // children; such an order reads the Stat of each
	maxExcerpted    = 16 << 10 // bytes; a server cannot send only the start of a value
)

// statOrders are the orders that need more than the names.
var statOrders = map[string]func(zk.Stat) int64{
	"changed":  func(s zk.Stat) int64 { return int64(s.Mzxid) },
	"size":     func(s zk.Stat) int64 { return int64(s.DataLength) },
	"children": func(s zk.Stat) int64 { return int64(s.NumChildren) },
}

type childPage struct {
	Total    int     `json:"total"`
	Offset   int     `json:"offset"`
	Children []child `json:"children"`

	limit               int
	around, filter      string
	natural             bool                // the order of the names
	statKey             func(zk.Stat) int64 // nil if the names decide
	descending, details bool
}

type child struct {
	Name        string `json:"name"`
	Label       string `json:"label"`
	Readable    bool   `json:"readable"`
	NumChildren int32  `json:"numChildren"`
	DataLength  int32  `json:"dataLength"`
	Ephemeral   bool   `json:"ephemeral"`
	Changed     string `json:"changed,omitempty"`
	Excerpt     string `json:"excerpt,omitempty"`
}

// A lister serves the pages of children.
type lister struct{ byBytes, natural subtree.Pager }

func newLister() *lister { return &lister{natural: subtree.Pager{Compare: subtree.CompareNatural}} }

func (l *lister) listChildren(r request, parent string) error {
	page, err := r.childPage()
	if err != nil {
		return err
	}
	nodes, err := l.read(r, parent, page)
	if err != nil {
		return err
	}
	if page.statKey != nil {
		if nodes, err = page.chooseByStat(nodes); err != nil {
			return err
		}
	}
	for _, n := range nodes {
		name := path.Base(n.Path)
		c := child{Name: name, Label: value.Label(name), Readable: n.Denied == nil,
			NumChildren: n.Stat.NumChildren, DataLength: n.Stat.DataLength, Ephemeral: n.Stat.EphemeralOwner != 0}
		if page.details && n.Stat.Mtime > 0 {
			c.Changed = past.Stamp(n.Stat.Mtime)
		}
		page.Children = append(page.Children, c)
	}
	if page.details && r.Query("at") == "" {
		if err := r.addExcerpts(parent, page.Children); err != nil {
			return err
		}
	}
	return r.JSON(page)
}

// childPage returns the empty page that the parameters ask for.
func (r request) childPage() (*childPage, error) {
	offset, err1 := r.Int("offset", 0, 0, math.MaxInt32)
	limit, err2 := r.Int("limit", 200, 1, 1000)
	descending, err3 := r.Bool("descending")
	details, err4 := r.Bool("details")
	if err := cmp.Or(err1, err2, err3, err4); err != nil {
		return nil, err
	}
	order := cmp.Or(r.Query("order"), "bytes")
	p := &childPage{Offset: offset, Children: []child{}, limit: limit, around: r.Query("around"), filter: strings.ToLower(r.Query("filter")),
		natural: order != "bytes", statKey: statOrders[order], descending: descending, details: details}
	switch {
	case order != "bytes" && order != "natural" && p.statKey == nil:
		return nil, api.BadRequest("order must be one of bytes, natural, changed, size, children")
	case p.around != "" && (descending || p.statKey != nil):
		return nil, api.BadRequest(`the parameter "around" requires ascending order by name`)
	}
	return p, nil
}

// read returns the children that page chooses.
func (l *lister) read(r request, parent string, page *childPage) ([]subtree.Node, error) {
	pager := &l.byBytes
	if page.natural {
		pager = &l.natural
	}
	if r.Query("at") == "" {
		_, nodes, err := pager.Children(r.Context(), r.client, parent, page.choose)
		return nodes, err
	}
	m, history, err := r.at()
	if err != nil {
		return nil, err
	}
	return history.Children(r.Context(), parent, m, func(names []string) []string { return page.choose(pager.Sort(names)) })
}

// choose returns the names whose Stat the page needs, and sets its offset and total.
func (p *childPage) choose(sorted []string) []string {
	if p.filter != "" {
		sorted = slices.DeleteFunc(slices.Clone(sorted), func(name string) bool { return !strings.Contains(strings.ToLower(value.Label(name)), p.filter) })
	}
	p.Total = len(sorted)
	switch {
	case p.statKey != nil && p.Total > maxSortedByStat:
		return nil
	case p.statKey != nil:
		return sorted
	case p.around != "":
		compare := strings.Compare
		if p.natural {
			compare = subtree.CompareNatural
		}
		i, _ := slices.BinarySearchFunc(sorted, p.around, compare)
		p.Offset = max(0, min(i, p.Total-1)) / p.limit * p.limit
	}
	return onPage(p, sorted)
}

// chooseByStat returns those of all children that are on the page.
func (p *childPage) chooseByStat(nodes []subtree.Node) ([]subtree.Node, error) {
	if p.Total > maxSortedByStat {
		return nil, api.Errorf(http.StatusConflict, "Refused",
			"this sort order would read %d children, and the limit is %d", p.Total, maxSortedByStat).
			WithHint("Filter the children, or sort them by name.")
	}
	p.Total = len(nodes)
	slices.SortStableFunc(nodes, func(a, b subtree.Node) int { return cmp.Compare(p.statKey(a.Stat), p.statKey(b.Stat)) })
	return onPage(p, nodes), nil
}

// onPage does not change ascending, which other requests may share.
func onPage[T any](p *childPage, ascending []T) []T {
	start := min(p.Offset, len(ascending))
	end := min(start+p.limit, len(ascending))
	if !p.descending {
		return ascending[start:end]
	}
	items := slices.Clone(ascending[len(ascending)-end : len(ascending)-start])
	slices.Reverse(items)
	return items
}

func (r request) addExcerpts(parent string, children []child) error {
	return subtree.Each(len(children), func(i int) error {
		c := &children[i]
		if c.DataLength == 0 || c.DataLength > maxExcerpted {
			return nil
		}
		data, _, err := r.client.Get(r.Context(), subtree.Join(parent, c.Name))
		if errors.Is(err, zk.ErrNoNode) || errors.Is(err, zk.ErrNoAuth) { // since its Stat was read
			return nil
		}
		c.Excerpt = value.Open(data, value.View{}).Excerpt()
		return err
	})
}
