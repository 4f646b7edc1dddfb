// SPDX-License-Identifier: Apache-2.0

package subtree

import (
	"context"
	"slices"
	"sync"
	"time"

	"paddock/proto"
	"paddock/zk"
)

const (
	manyChildren = 5000 // from here on a list costs more than a page
	keptLists    = 4
	keptTime     = time.Minute
)

// A Pager reads children in pages. A server can only send all names at once, so a Pager keeps the last
// long lists. The zero value is ready for concurrent use.
type Pager struct {
	Compare func(a, b string) int // orders the names; nil is by bytes

	mu    sync.Mutex
	lists []*keptList // the newest last
}

type keptList struct {
	edition
	names func() ([]string, error) // sorted; callers share one request
}

// An edition is all that decides a server's answer to a request for children.
type edition struct {
	c            *zk.Client
	parent       string
	czxid, pzxid proto.Zxid
	aversion     int32
}

// Children is like the function [Children], but choose must not change its argument.
func (p *Pager) Children(ctx context.Context, c *zk.Client, parent string, choose func([]string) []string) (zk.Stat, []Node, error) {
	stat, _, err := c.Exists(ctx, parent)
	if err != nil || stat.NumChildren < manyChildren {
		return Children(ctx, c, parent, func(names []string) []string { return choose(p.Sort(names)) })
	}
	list := p.find(edition{c, parent, stat.Czxid, stat.Pzxid, stat.Aversion})
	names, err := list.names()
	if err != nil {
		p.drop(list.edition)
		return stat, nil, err
	}
	nodes, err := describe(ctx, c, parent, choose(names), nil)
	return stat, nodes, err
}

// Sort puts names into the order of p, and returns them.
func (p *Pager) Sort(names []string) []string {
	if p.Compare == nil {
		slices.Sort(names)
	} else {
		slices.SortFunc(names, p.Compare)
	}
	return names
}

func (p *Pager) find(e edition) *keptList {
	p.mu.Lock()
	defer p.mu.Unlock()
	if i := slices.IndexFunc(p.lists, func(l *keptList) bool { return l.edition == e }); i >= 0 {
		return p.lists[i]
	}
	list := &keptList{e, sync.OnceValues(func() ([]string, error) {
		ctx, cancel := context.WithTimeout(context.Background(), keptTime) // the first caller may leave
		defer cancel()
		names, err := e.c.Children(ctx, e.parent)
		return p.Sort(names), err
	})}
	p.lists = slices.DeleteFunc(p.lists, func(l *keptList) bool { return l.c == e.c && l.parent == e.parent })
	if p.lists = append(p.lists, list); len(p.lists) > keptLists {
		p.lists = slices.Delete(p.lists, 0, 1)
	}
	time.AfterFunc(keptTime, func() { p.drop(e) })
	return list
}

func (p *Pager) drop(e edition) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.lists = slices.DeleteFunc(p.lists, func(l *keptList) bool { return l.edition == e })
}
