// SPDX-License-Identifier: Apache-2.0

package locks

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"paddock/internal/data/contender"
	"paddock/internal/ops/znodes/subtree"
	"paddock/proto"
	"paddock/zk"
)

// maxID bounds the bytes of a caller's id that are shown.
const maxID = 200

// reader reads the znodes of recipes.
type reader struct {
	ctx context.Context
	c   *zk.Client
}

// A group is the holders or the waiters of a lock, in their order.
type group struct {
	dir   string
	names []string
	id    func(name string, data []byte) string // returns what a caller calls itself; nil if the znodes do not say
}

func idInData(_ string, data []byte) string { return string(data) }

func isDenied(err error) bool { return errors.Is(err, zk.ErrNoAuth) }

// list returns the sorted children of dir. A missing dir has none.
func (r reader) list(dir string) ([]string, error) {
	names, err := r.c.Children(r.ctx, dir)
	if errors.Is(err, zk.ErrNoNode) {
		return nil, nil
	}
	slices.Sort(names)
	return names, err
}

func (r reader) fill(l *Lock, holders, waiters group) (err error) {
	if l.Holders, l.Holding, err = r.parties(holders); err == nil {
		l.Waiters, l.Waiting, err = r.parties(waiters)
	}
	slices.SortStableFunc(l.Holders, func(a, b Party) int { return cmp.Compare(a.created, b.created) }) // kazoo's leases have no number
	return err
}

// parties reads the first of a group, and counts all. It leaves out those that have just gone.
func (r reader) parties(g group) (list []Party, all int, err error) {
	list = make([]Party, min(len(g.names), Listed))
	err = subtree.Each(len(list), func(i int) (err error) {
		list[i], err = r.party(g, g.names[i])
		return err
	})
	unread := len(g.names) - len(list)
	list = slices.DeleteFunc(list, func(p Party) bool { return p.Path == "" })
	return list, len(list) + unread, err
}

// party returns the zero Party if the znode is gone.
func (r reader) party(g group, name string) (p Party, err error) {
	c, _ := contender.Parse(name)
	p = Party{Path: subtree.Join(g.dir, name), Shared: c.Marker.Shared}
	var id string
	var stat zk.Stat
	exists := true
	if g.id != nil {
		var data []byte
		data, stat, err = r.c.Get(r.ctx, p.Path)
		id = g.id(name, data)
	} else {
		stat, exists, err = r.c.Exists(r.ctx, p.Path)
	}
	switch {
	case isDenied(err):
		p.Unreadable = true
		return p, nil
	case errors.Is(err, zk.ErrNoNode), err == nil && !exists:
		return Party{}, nil
	}
	p.ID = strings.ToValidUTF8(id[:min(len(id), maxID)], "\uFFFD")
	if p.Since, p.created = time.UnixMilli(stat.Ctime).UTC(), stat.Czxid; stat.EphemeralOwner != 0 {
		p.Session = proto.SessionID(stat.EphemeralOwner).String()
	}
	return p, err
}
